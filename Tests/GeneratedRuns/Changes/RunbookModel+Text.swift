@testable import RunbookCore
@testable import RunbookLanguage

/// The parts of a generated site that depend on where it runs.
package struct Setting: Sendable {
  /// Defines the functions `act`, `undo` and `tell`. Simulated hosts need none.
  var shell: String?
  var lock = "cluster"
  /// The address and the port of a machine.
  var endpoint: @Sendable (Machine) -> (String, Int) = { ($0.description, 22) }

  init() {}

  package init(shell: String, lock: String, port: @escaping @Sendable (Machine) -> Int) {
    self.shell = shell
    self.lock = lock
    endpoint = { ("127.0.0.1", port($0)) }
  }
}

/// The model as files. Its code is `act|undo STEP VERSION FAILS-AT SLOW "NAME=VALUE"…` or
/// `tell STEP leader|machine`.
extension RunbookModel {
  package static let name = "changing"

  /// The texts by their file names.
  package func files(_ setting: Setting) -> [String: String] {
    [
      "\(Self.name).runbook": text(setting), "site.runbook": Self.site(setting),
      "hosts.tsv": inventory(setting),
    ]
  }

  package var inputs: [String: String] { readsInput ? ["tag": input] : [:] }

  /// - Parameter limit: the hosts of `run --limit`; empty for all.
  func compile(_ setting: Setting, limit: [String], text: String? = nil) throws -> Compiled {
    let compiled = Compiler.compile(
      file: SourceFile(name: "\(Self.name).runbook", text: text ?? self.text(setting)),
      site: SourceFile(name: "site.runbook", text: Self.site(setting)))
    guard let plan = compiled.plan else { throw Invalid(diagnostics: compiled.diagnostics) }
    let table = plan.inventory.flatMap {
      Inventory.parse(SourceFile(name: "hosts.tsv", text: inventory(setting)), declaration: $0)
        .inventory
    }
    let bound = Binder.bind(plan, inventory: table, inputs: inputs, sources: compiled.sources)
    guard let binding = bound.binding else { throw Invalid(diagnostics: bound.diagnostics) }
    if limit.isEmpty { return Compiled(plan: plan, binding: binding) }
    let only = try RunState(plan: plan, binding: binding).hosts(named: limit)
    return Compiled(plan: plan, binding: binding.limited(to: only))
  }

  struct Compiled: Sendable {
    var plan: Plan
    var binding: Binding
  }

  struct Invalid: Error, CustomStringConvertible {
    var diagnostics: [Diagnostic]
    var description: String { DiagnosticRenderer.render(diagnostics) }
  }

  func text(_ setting: Setting = Setting()) -> String {
    var lines = ["runbook \(Self.name) {"]
    var open: [Block] = []
    func add(_ line: String) { lines.append(String(repeating: "  ", count: open.count + 1) + line) }
    func close(toFit blocks: [Block]) {
      while !blocks.starts(with: open) {
        open.removeLast()
        add("}")
      }
    }
    if policy != .stop { add("on failure \(policy)") }
    if hasLock { add("lock \"\(setting.lock)\" on db") }
    for step in steps {
      close(toFit: step.blocks)
      for block in step.blocks.dropFirst(open.count) {
        add(block.header + " {")
        open.append(block)
        if block.policy != .stop { add("on failure \(block.policy)") }
      }
      add("\(step.header) { \(step.body) }")
      for group in Set(steps.filter { $0.finder == step.id }.map(\.leaderGroup)).sorted() {
        let selection = step.id.isMultiple(of: 2) ? "where host ==" : "from output"
        add("hosts \(group) in db \(selection) o\(step.id)")
      }
    }
    close(toFit: [])
    return lines.joined(separator: "\n") + "\n}\n"
  }

  private static func site(_ setting: Setting) -> String {
    """
    inventory "hosts.tsv"
    input tag = "x"
    hosts db where zone != ""
    hosts head is "\(head)"
    \(setting.shell.map { "shell ```\n\($0)\n```" } ?? "")

    """
  }

  private func inventory(_ setting: Setting) -> String {
    members.reduce("name\taddress\tport\tzone\n") { text, member in
      let (address, port) = setting.endpoint(member.machine)
      return text + "\(member.name)\t\(address)\t\(port)\t\(member.zone)\n"
    }
  }
}

extension RunbookModel.Condition {
  fileprivate var clause: String {
    switch self {
    case .input(let value): " when tag == \"\(value)\""
    case .output(let step, let value): " when o\(step) == \"\(value)\""
    }
  }
}

extension RunbookModel.Block {
  var header: String {
    switch kind {
    case .phase(let when): "phase p\(id)\(when?.clause ?? "")"
    case .rolling(let size):
      "rolling db by \(size)" + (id.isMultiple(of: 3) ? " in parallel up to 1" : "")
    case .items: "for item in \(RunbookModel.items)"
    }
  }
}

extension RunbookModel.Step {
  /// A group that is first used outside a `rolling` would give its hosts the step in every batch.
  fileprivate var leaderGroup: String {
    (isInRolling ? "batch_leader" : "leader") + "\(finder ?? 0)"
  }

  /// A drain or guard has to say that it is meant for some batches only.
  private var protects: Bool {
    switch work {
    case .action(let undo, _, _): undo == .atEnd
    case .output: false
    case .question: true
    }
  }

  fileprivate var header: String {
    let hosts =
      switch place {
      case .local: ""
      case .all(nil): " on db"
      case .all(let zone?): " on db where zone == \"\(zone)\""
      case .head: " on head"
      case .leader where isInRolling && protects: " on db where host in \(leaderGroup)"
      case .leader: " on \(leaderGroup)"
      }
    return "step \(name)\(hosts)\(condition?.clause ?? "")"
  }

  fileprivate var body: String {
    let values = (reads.map { "o\($0)" } + (readsInput ? ["tag"] : [])).map { "\($0)=$\($0)" }
    switch work {
    case .action(let undo, let failsAt, let isSlow):
      let rest = ([isSlow ? "1" : "0"] + values.map { "\"\($0)\"" }).joined(separator: " ")
      let rollback =
        switch undo {
        case .never: "no rollback \"a test\""
        case .onRollback: "rollback anytime `undo \(id) 0 0 \(rest)`"
        case .atEnd: "rollback at end anytime `undo \(id) 0 0 \(rest)`"
        }
      return "run `act \(id) \(version) \(failsAt) \(rest)` \(rollback)"
    case .output(let hasDefault, let isLasting):
      let fallback = hasDefault ? " = \"\(RunbookModel.defaultValue)\"" : ""
      let source = isLasting ? "`tell \(id) leader` lasting" : "`tell \(id) machine`"
      return "output o\(id)\(fallback) from \(source)"
    case .question:
      let loops = (itemLoop == nil ? [] : ["item=$item"]) + (isInRolling ? ["db=$db"] : [])
      return "confirm \"\((["step=\(id)"] + loops + values).joined(separator: ";"))\""
    }
  }
}
