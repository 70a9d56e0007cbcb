/// `STEP[@HOST[@DELEGATE]][#BATCH]` as an operator writes it: the step's name or its path.
package struct TaskName: Hashable, Sendable, CustomStringConvertible {
  package var step: String
  package var host: String?
  package var batch: [Int]?

  package init(_ text: String) {
    var rest = Substring(text)
    if let mark = rest.lastIndex(of: "#") {
      let numbers = rest[rest.index(after: mark)...].split(separator: ".").map { Int($0) }
      if !numbers.isEmpty, !numbers.contains(nil) {
        batch = numbers.compactMap { $0 }
        rest = rest[..<mark]
      }
    }
    if let mark = rest.firstIndex(of: "@") {
      host = String(rest[rest.index(after: mark)...])
      rest = rest[..<mark]
    }
    step = String(rest)
  }

  package func fits(_ id: TaskID) -> Bool {
    guard id.step == step || id.step.hasSuffix("/" + step) else { return false }
    if let host, id.host != host, id.target.label != host { return false }
    if let batch, id.batch != batch { return false }
    return true
  }

  /// Whether this name refers to the task. A step whose full path matches wins over steps in other scopes.
  package func means(_ id: TaskID, among steps: [StepPath]) -> Bool {
    fits(id) && (id.step == step || !steps.contains(step))
  }

  /// The tasks that this name refers to. A step whose full path matches wins over steps in other scopes.
  package func fitting(_ ids: some Sequence<TaskID>) -> [TaskID] {
    let all = ids.filter(fits)
    let exact = all.filter { $0.step == step }
    return exact.isEmpty ? all : exact
  }

  package var description: String {
    step + (host.map { "@" + $0 } ?? "")
      + (batch.map { "#" + $0.map(String.init).joined(separator: ".") } ?? "")
  }
}
