/// What happened in one trial, and what the oracles say of it.
package struct Story: Sendable, CustomStringConvertible {
  enum Entry: Sendable {
    case runbook(RunbookModel)
    case edit(String, RunbookModel)
    case change(WorldChange)
    case command(Command)
    case observation(Observation)
    case reply(Reply)
  }

  var entries: [Entry]
  package var findings: [Finding]

  /// The number of actions and rollbacks that the machines have started.
  package var executionCount: Int {
    entries.count { if case .observation(.began) = $0 { true } else { false } }
  }

  package var description: String {
    var shown = ""
    let lines = entries.compactMap { entry -> String? in
      switch entry {
      case .runbook(let model):
        shown = model.text()
        return shown + "hosts: " + model.members.map(\.name).joined(separator: " ")
      case .edit(let summary, let model):
        return "edit: \(summary)" + (model.text() == shown ? "" : "\n" + model.text().dropLast())
      case .change(let change): return "world: \(change)"
      case .command(let command): return "$ reprise \(command)"
      case .observation(.began(let execution)): return "    \(execution)"
      case .observation(.told(let step, let value)): return "    o\(step) is \(value)"
      case .observation(.approved(let text)): return "    yes to “\(text)”"
      case .observation(.ended): return nil
      case .reply(let reply): return "    → " + "\(reply)".replacing("Runbook.", with: "")
      }
    }
    return (lines + findings.map(\.description)).joined(separator: "\n")
  }
}
