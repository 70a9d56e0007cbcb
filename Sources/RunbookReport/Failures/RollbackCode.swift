import RunbookCore

/// The code that the next pass of a task's rollback would run, for a person who has to decide about it.
package struct RollbackCode {
  private static let mostLines: Int = 20

  /// The code, and then the values that it reads. Secrets and the host's columns are not among them.
  package private(set) var lines: [String] = []

  package init(of id: TaskID, in state: RunState) {
    guard let pass = UndoPlan(of: id, in: state).passes.first,
      case .code(let code, _) = pass.step.rollback
    else { return }
    let all = code.shownText.split(separator: "\n").map { Printable.text(String($0)) }
    lines = Array(all.prefix(Self.mostLines))
    if all.count > lines.count { lines.append("… (the rest is at \(code.origin.place))") }
    let (words, columns) = (
      SecretFlow.words(of: code.text), id.host.flatMap(state.binding.host)?.variables ?? [:]
    )
    let values = state.asSeen(by: id, in: pass)
      .environmentValues(for: id, environment: pass.step.environment, attempt: 1)
      .filter { words.contains($0.key) && columns[$0.key] == nil }
    lines += values.sorted { $0.key < $1.key }.prefix(Self.mostLines).map { name, value in
      "where $\(name) is \"\(Printable.head(of: Printable.text(value), width: 200))\""
    }
  }
}
