import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookLanguage
@testable import RunbookRehearsal

/// A small runbook over three hosts. Its code is understood by `SimulatedWorld` and says what comes
/// of it: `make s1` puts the mark `s1` on its host, `drop s1` takes it away, `has s1` asks for it. A step that
/// changes a file puts its mark there, too, and the same words into the file.
package struct GeneratedRunbook: Sendable {
  package enum OnFailure: String, Sendable, CaseIterable { case stop, rollback, `continue` }

  package enum Action: Sendable, CaseIterable { case run, write, upload }

  package struct Step: Sendable {
    package var name: String
    package var action = Action.run
    /// Its file is one that other steps change as well, and that was there before.
    package var sharesFile = false
    /// It applies its change by itself.
    package var isApplied = false
    package var isLocal = false
    /// Looks until its action has ended.
    package var slowness = 0
    /// So many starts on a host fail before one succeeds; `retry` allows as many.
    package var failures = 0
    /// Its action, or what applies its file, never succeeds on the second host.
    package var isHopeless = false
    package var hasCheck = false
    /// That check has to hold for some seconds.
    package var isHeld = false
    /// Nobody is asked after an interruption: it starts again.
    package var isRerun = false
    package var isKept = false
    /// Its rollback fails at first.
    package var isStubborn = false
    package var hasOutput = false
    package var isConfirm = false
    /// It runs in a `for` over two items. The first leaves the mark `NAME-first`, the last the mark `NAME`.
    package var isLooped = false
    /// Its question asks for a value, after a lasting discovery.
    package var asksForValue = false
    /// It is kept, and no rollback may pass it.
    package var isPointOfNoReturn = false
    /// The action of an extra step before this one.
    var prelude: String?
    var isVariant = false

    package init(
      name: String, action: Action = .run, sharesFile: Bool = false, isApplied: Bool = false,
      isLocal: Bool = false, slowness: Int = 0, failures: Int = 0, isHopeless: Bool = false,
      hasCheck: Bool = false, isRerun: Bool = false, isKept: Bool = false,
      hasOutput: Bool = false, isHeld: Bool = false
    ) {
      self.name = name
      self.action = action
      self.sharesFile = sharesFile
      self.isApplied = isApplied
      self.isLocal = isLocal
      self.slowness = slowness
      self.failures = failures
      self.isHopeless = isHopeless
      self.hasCheck = hasCheck
      self.isRerun = isRerun
      self.isKept = isKept
      self.hasOutput = hasOutput
      self.isHeld = isHeld
    }
  }

  package indirect enum Node: Sendable {
    case step(Step)
    /// - Parameter isApplied: it applies the files that its steps change.
    case phase(String, OnFailure, isApplied: Bool = false, [Node])
    case parallel([Node])
    /// - Parameter mayFail: hosts that may drop out before no other batch begins.
    case rolling(Int, mayFail: Int = 0, [Node])
    /// Phases, tried in order.
    case firstOf([Node])
  }

  package var onFailure = OnFailure.stop
  package var hasLock = false
  package var body: [Node]

  package init(onFailure: OnFailure = .stop, hasLock: Bool = false, _ body: [Node]) {
    self.onFailure = onFailure
    self.hasLock = hasLock
    self.body = body
  }
}

// MARK: - Drawing one

extension GeneratedRunbook {
  package init(seed: UInt64) {
    var source = Source(choices: Choices(seed: seed))
    onFailure = source.policy()
    hasLock = source.choices.chance(1, in: 5)
    source.canFail = source.choices.chance(1, in: 2)
    body = source.nodes(depth: 0)
  }

  private struct Source {
    var choices: Choices
    var count = 0
    var canFail = false
    var canShareFiles = true

    mutating func policy() -> OnFailure {
      OnFailure.allCases.randomElement(using: &choices) ?? .stop
    }

    mutating func name(_ letter: String) -> String {
      count += 1
      return "\(letter)\(count)"
    }

    mutating func nodes(depth: Int, isRolling: Bool = false) -> [Node] {
      (0..<Int.random(in: 1...(depth == 0 ? 4 : 3), using: &choices)).map { _ in
        node(depth: depth, isRolling: isRolling)
      }
    }

    mutating func node(depth: Int, isRolling: Bool) -> Node {
      guard depth < 3, choices.chance(2, in: 5) else { return .step(step(isRolling: isRolling)) }
      switch Int.random(in: 0..<4, using: &choices) {
      case 0:
        return .phase(
          name("p"), policy(), isApplied: choices.chance(1, in: 2),
          nodes(depth: depth + 1, isRolling: isRolling))
      case 1:
        // What else of a parallel begins after a failure depends on time, and who writes a file last.
        let outside = (canFail, canShareFiles)
        (canFail, canShareFiles) = (false, false)
        defer { (canFail, canShareFiles) = outside }
        return .parallel(
          (0..<2).map { _ in node(depth: depth + 1, isRolling: isRolling) })
      case 2 where !isRolling:
        return .rolling(
          Int.random(in: 1...2, using: &choices), mayFail: Int.random(in: 0...2, using: &choices),
          nodes(depth: depth + 1, isRolling: true))
      default:
        return .firstOf(
          (0..<2).map { _ in
            .phase(
              name("p"), .stop, isApplied: choices.chance(1, in: 4),
              nodes(depth: depth + 1, isRolling: isRolling))
          })
      }
    }

    mutating func step(isRolling: Bool) -> Step {
      var step = Step(name: name("s"))
      if !isRolling, choices.chance(1, in: 10) {
        step.isConfirm = true
        step.asksForValue = count.isMultiple(of: 2)
        return step
      }
      if choices.chance(1, in: 3) {
        step.action = choices.chance(1, in: 2) ? .write : .upload
        step.sharesFile = canShareFiles && choices.chance(1, in: 2)
        step.isApplied = choices.chance(1, in: 4)
      }
      step.isLocal = step.action == .run && !isRolling && choices.chance(1, in: 6)
      step.slowness = choices.chance(1, in: 3) ? Int.random(in: 1...4, using: &choices) : 0
      step.failures = choices.chance(1, in: 6) ? Int.random(in: 1...2, using: &choices) : 0
      step.isHopeless = canFail && !step.isLocal && choices.chance(1, in: 5)
      step.hasCheck = choices.chance(1, in: 2)
      // An interruption counts as an attempt, and more of them than `retry` allows end the step.
      step.isRerun = step.action == .run && step.failures == 0 && choices.chance(1, in: 5)
      step.isKept = step.action == .run && choices.chance(1, in: 5)
      step.isPointOfNoReturn = step.isKept && count.isMultiple(of: 2)
      step.isStubborn = !step.isKept && choices.chance(1, in: 8)
      step.hasOutput = choices.chance(1, in: 4)
      step.isHeld = step.hasCheck && choices.chance(1, in: 4)
      step.isLooped = step.action == .run && !step.isKept && count.isMultiple(of: 3)
      step.isVariant = step.action != .run && choices.chance(1, in: 3)
      // Not in `parallel`, where a reboot would kill the other branch.
      if canShareFiles, choices.chance(1, in: 6) {
        step.prelude = Step.preludes.randomElement(using: &choices)
      }
      return step
    }
  }
}

// MARK: - Its text

extension GeneratedRunbook {
  /// The part exports one group of a single host and one that is empty.
  private static let groupsOfAPart = """
      input version = 2
      use roles(tag: "v$version")
      step chosen on head { check `true` }
      step skipped on spare { check `true` }
    """
  /// Read-only steps with the forms that select hosts or compare their outputs.
  private static let selections = """
      step survey on db { output same = "" from `true` agreed output own = "" from `tell survey` check `true $own` }
      hosts surveyed optional in db where own != same
      step one-of on any surveyed { check `true` }
    """
  private static let roles = """
    part roles(tag) {
      hosts head single exported is "\(SimulatedWorld.hosts[0])"
      hosts spare optional exported where role == "spare"
      step tagged { check tag == "v2" }
    }
    """

  package var text: String {
    var lines = [
      "runbook generated {", "  inventory \"hosts.tsv\"", "  hosts db where role == \"db\"",
    ]
    if hasLock { lines.append("  lock \"cluster\" on db") }
    if onFailure != .stop { lines.append("  on failure \(onFailure.rawValue)") }
    Self.write(body, "  ", &lines)
    if body.count.isMultiple(of: 3) { lines.append(Self.groupsOfAPart) }
    if body.count.isMultiple(of: 2) { lines.append(Self.selections) }
    // A group that nobody uses is a mistake.
    if !lines.dropFirst(3).contains(where: { $0.contains(" db ") }) {
      lines.append("  step look on db { check `true` }")
    }
    return lines.joined(separator: "\n") + "\n}\n"
  }

  private static func write(_ nodes: [Node], _ indent: String, _ lines: inout [String]) {
    for node in nodes {
      let body: [Node]
      switch node {
      case .step(let step):
        if let action = step.prelude {
          lines.append(indent + "step before-\(step.name) on db { \(action) }")
        }
        let text = text(of: step)
        lines.append(
          indent + (step.isLooped ? #"for pass in ["first", "last"] { \#(text) }"# : text))
        continue
      case .phase(let name, let onFailure, let isApplied, let nodes):
        lines.append(indent + "phase \(name) {")
        if onFailure != .stop { lines.append(indent + "  on failure \(onFailure.rawValue)") }
        write(nodes, indent + "  ", &lines)
        if isApplied, steps(in: nodes).contains(where: \.changesFile) {
          lines.append(indent + "  apply `load`")
        }
        body = []
      case .parallel(let nodes):
        lines.append(indent + "parallel {")
        body = nodes
      case .rolling(let size, let mayFail, let nodes):
        let sizes = size == 2 && mayFail != 1 ? ["1, 2", "67%"][nodes.count % 2] : "\(size)"
        // What else starts after a failure depends on time, and a point of no return protects other batches.
        let isOrdered = steps(in: nodes).contains { $0.isHopeless || $0.isPointOfNoReturn }
        let width = isOrdered ? "" : [" in parallel up to 2", " in parallel", ""][nodes.count % 3]
        lines.append(indent + "rolling db by \(sizes)\(width) {")
        let threshold = size == 1 ? "\(mayFail)" : "\(34 * mayFail)%"
        if mayFail > 0 { lines.append(indent + "  on failure continue up to \(threshold)") }
        body = nodes
      case .firstOf(let nodes):
        lines.append(indent + "first of {")
        body = nodes
      }
      write(body, indent + "  ", &lines)
      lines.append(indent + "}")
    }
  }

  private static func text(of step: Step) -> String {
    let name = step.name
    if step.isConfirm, step.asksForValue {
      return "step find-\(name) { output l_\(name) from `tell \(name)` lasting } "
        + "step \(name) { ask a_\(name): int \"How many?\" }"
    }
    if step.isConfirm { return "step \(name) { confirm \"Go on?\" timeout 1000h }" }
    var words = ["step \(name)" + (step.isLocal ? "" : " on db") + " {"]
    let verb = step.isHopeless ? "spoil" : "make"
    let undoFailures = step.isStubborn ? 1 : 0
    let order = "\(verb) \(name) \(step.slowness) \(step.failures) \(undoFailures)"
    switch step.action {
    case .run: words.append("run `\(order)`")
    case _ where step.isVariant: words.append(step.variant(order))
    case .write: words.append("write \"\(step.path)\" { content \"\(order)\" }")
    case .upload: words.append("upload \"\(order)\" to \"\(step.path)\"")
    }
    if step.isApplied { words.append("apply `load`") }
    if step.hasCheck {
      words.append("check `has \(name)`\(step.isHeld ? " for 3s" : "") within 10s")
    }
    if step.hasOutput { words.append("output o_\(name) from `tell \(name)`") }
    if step.hasOutput, step.action == .run, !step.isRerun {
      words.append("output p_\(name) = \"default\"")
      if step.hasCheck { words.append("check `true $p_\(name)`") }
    }
    if step.isKept {
      words.append(
        (step.isPointOfNoReturn ? "point of no return" : "no rollback") + " \"it stays\"")
    }
    if step.action == .run, !step.isKept {
      words.append("rollback `drop \(name) 0 \(undoFailures)`")
    }
    if step.failures > 0 { words.append("retry \(step.failures + 1) every 1s") }
    if step.isRerun { words.append("if interrupted rerun") }
    return words.joined(separator: " ") + " }"
  }

  package struct Mistakes: Error, CustomStringConvertible {
    package var description: String
  }

  package func compile() throws(Mistakes) -> (plan: Plan, binding: Binding) {
    let source = SourceFile(name: "generated.runbook", text: text)
    let result = Compiler.compile(
      file: source, parts: { _ in SourceFile(name: "parts/roles.runbook", text: Self.roles) })
    let table = SourceFile(
      name: "hosts.tsv",
      text: "name\taddress\trole\n" + SimulatedWorld.hosts.map { "\($0)\t127.0.0.1\tdb\n" }.joined()
    )
    guard let plan = result.plan, let declaration = plan.inventory else {
      throw Mistakes(description: DiagnosticRenderer.render(result.diagnostics) + text)
    }
    let (inventory, found) = Inventory.parse(table, declaration: declaration)
    let bound = Binder.bind(plan, inventory: inventory, inputs: [:], sources: [source])
    guard let binding = bound.binding else {
      throw Mistakes(description: DiagnosticRenderer.render(found + bound.diagnostics) + text)
    }
    return (plan, binding)
  }
}

// MARK: - What follows from it

extension GeneratedRunbook.Step {
  /// There before the run.
  package static let sharedPath = "/etc/shared"
  package var path: String { sharesFile ? Self.sharedPath : "/etc/\(name)" }
  package var changesFile: Bool { action != .run && !isConfirm }
}

extension GeneratedRunbook {
  package var steps: [Step] { Self.steps(in: body) }

  package static func steps(in nodes: [Node]) -> [Step] {
    nodes.flatMap { node -> [Step] in
      switch node {
      case .step(let step): [step]
      case .phase(_, _, _, let nodes), .parallel(let nodes), .rolling(_, _, let nodes),
        .firstOf(let nodes):
        steps(in: nodes)
      }
    }
  }

  /// For each step that changes a file who applies that: phases, by their names, and the step by its own.
  package var appliers: [String: Set<String>] {
    var result: [String: Set<String>] = [:]
    for step in steps where step.changesFile && step.isApplied { result[step.name] = [step.name] }
    Self.collectAppliers(body, &result)
    return result
  }

  private static func collectAppliers(_ nodes: [Node], _ result: inout [String: Set<String>]) {
    for node in nodes {
      switch node {
      case .step: break
      case .phase(let name, _, let isApplied, let nodes):
        for step in steps(in: nodes) where isApplied && step.changesFile {
          result[step.name, default: []].insert(name)
        }
        collectAppliers(nodes, &result)
      case .parallel(let nodes), .rolling(_, _, let nodes), .firstOf(let nodes):
        collectAppliers(nodes, &result)
      }
    }
  }

  /// For each step those whose marks must be there when it starts: on all hosts, or, within the same
  /// batch, on its own.
  package struct Needs: Sendable {
    package var everywhere: Set<String> = []
    package var here: Set<String> = []
    /// The steps of each earlier phase that stops at a failure. A host has the marks of all, or of none.
    package var allOrNone: [Set<String>] = []
  }

  /// - Parameter blocked: the steps whose preceding reboot has failed. They count like hopeless ones.
  package func needs(blocked: Set<String> = []) -> [String: Needs] {
    var result: [String: Needs] = [:]
    Self.collect(Self.spoiling(blocked, in: body), Needs(), isRolling: false, &result)
    return result
  }

  private static func spoiling(_ names: Set<String>, in nodes: [Node]) -> [Node] {
    nodes.map { node in
      switch node {
      case .step(var step):
        if names.contains(step.name) { step.isHopeless = true }
        return .step(step)
      case .phase(let name, let policy, let isApplied, let nodes):
        return .phase(name, policy, isApplied: isApplied, spoiling(names, in: nodes))
      case .parallel(let nodes): return .parallel(spoiling(names, in: nodes))
      case .rolling(let size, let mayFail, let nodes):
        return .rolling(size, mayFail: mayFail, spoiling(names, in: nodes))
      case .firstOf(let nodes): return .firstOf(spoiling(names, in: nodes))
      }
    }
  }

  private static func collect(
    _ nodes: [Node], _ needs: Needs, isRolling: Bool, _ result: inout [String: Needs]
  ) {
    var needs = needs
    for node in nodes {
      switch node {
      case .step(let step): result[step.name] = needs
      case .phase(_, _, _, let nodes): collect(nodes, needs, isRolling: isRolling, &result)
      case .parallel(let nodes):
        for node in nodes { collect([node], needs, isRolling: isRolling, &result) }
      case .rolling(_, _, let nodes): collect(nodes, needs, isRolling: true, &result)
      case .firstOf(let nodes):
        for node in nodes { collect([node], needs, isRolling: isRolling, &result) }
      }
      if case .phase(_, .stop, _, let nodes) = node {
        var names: Set<String> = []
        for case .step(let step) in nodes where !step.isLocal && !step.isConfirm { names.insert(step.name) }
        needs.allOrNone.append(names)
      }
      let certain = steps(surelyDoneBy: node)
      if isRolling { needs.here.formUnion(certain) } else { needs.everywhere.formUnion(certain) }
    }
  }

  /// Steps that have succeeded where what follows this node begins.
  private static func steps(surelyDoneBy node: Node) -> [String] {
    guard !steps(in: [node]).contains(where: \.isHopeless) else { return [] }
    switch node {
    case .step(let step): return step.isConfirm ? [] : [step.name]
    case .phase(_, _, _, let nodes), .parallel(let nodes), .rolling(_, _, let nodes):
      return nodes.flatMap { steps(surelyDoneBy: $0) }
    case .firstOf(let nodes): return nodes.first.map { steps(surelyDoneBy: $0) } ?? []
    }
  }

  /// Marks that a run which succeeded should have left and has not.
  package func missing(in world: [String: Set<String>]) -> [String] {
    Self.missing(body, world, SimulatedWorld.hosts)
  }

  private static func missing(
    _ nodes: [Node], _ world: [String: Set<String>], _ hosts: [String]
  ) -> [String] {
    nodes.flatMap { node -> [String] in
      switch node {
      case .step(let step):
        if step.isConfirm { return [] }
        return (step.isLocal ? ["local"] : hosts)
          .filter { !(world[$0]?.contains(step.name) ?? false) }.map { "\(step.name)@\($0)" }
      case .phase(_, _, _, let nodes), .parallel(let nodes): return missing(nodes, world, hosts)
      // Batches may take different alternatives.
      case .rolling(_, _, let nodes): return hosts.flatMap { missing(nodes, world, [$0]) }
      case .firstOf(let nodes):
        let lacks = nodes.map { missing([$0], world, hosts) }
        return lacks.contains([]) ? [] : lacks[0]
      }
    }
  }
}

// MARK: - Smaller ones

extension GeneratedRunbook {
  /// Runbooks with one thing less.
  package var smaller: [GeneratedRunbook] {
    var result = Self.smaller(body).filter { !$0.isEmpty }.map {
      GeneratedRunbook(onFailure: onFailure, hasLock: hasLock, $0)
    }
    if onFailure != .stop { result.append(GeneratedRunbook(hasLock: hasLock, body)) }
    if hasLock { result.append(GeneratedRunbook(onFailure: onFailure, body)) }
    return result
  }

  private static func smaller(_ nodes: [Node]) -> [[Node]] {
    nodes.indices.flatMap { index -> [[Node]] in
      func with(_ replacement: [Node]) -> [Node] {
        Array(nodes[..<index]) + replacement + Array(nodes[(index + 1)...])
      }
      var result = [with([])]
      switch nodes[index] {
      case .step(let step):
        result += simpler(step).map { with([.step($0)]) }
      case .phase(let name, let onFailure, let isApplied, let inner):
        result.append(with(inner))
        if onFailure != .stop {
          result.append(with([.phase(name, .stop, isApplied: isApplied, inner)]))
        }
        if isApplied { result.append(with([.phase(name, onFailure, inner)])) }
        result += smaller(inner).filter { !$0.isEmpty }
          .map { with([.phase(name, onFailure, isApplied: isApplied, $0)]) }
      case .parallel(let inner):
        result.append(with(inner))
        result += smaller(inner).filter { $0.count > 1 }.map { with([.parallel($0)]) }
      case .rolling(let size, let mayFail, let inner):
        result.append(with(inner))
        if mayFail > 0 { result.append(with([.rolling(size, inner)])) }
        result += smaller(inner).filter { !$0.isEmpty }
          .map { with([.rolling(size, mayFail: mayFail, $0)]) }
      case .firstOf(let inner):
        result += inner.map { with([$0]) }
        result += inner.indices.flatMap { position -> [[Node]] in
          guard case .phase(let name, let onFailure, let isApplied, let nodes) = inner[position]
          else { return [] }
          return smaller(nodes).filter { !$0.isEmpty }.map { nodes in
            var phases = inner
            phases[position] = .phase(name, onFailure, isApplied: isApplied, nodes)
            return with([.firstOf(phases)])
          }
        }
      }
      return result
    }
  }

  private static func simpler(_ step: Step) -> [Step] {
    var result: [Step] = []
    func without(_ change: (inout Step) -> Void) {
      var other = step
      change(&other)
      result.append(other)
    }
    if step.action != .run {
      without { ($0.action, $0.sharesFile, $0.isApplied) = (.run, false, false) }
    }
    if step.action == .upload { without { $0.action = .write } }
    if step.isVariant { without { $0.isVariant = false } }
    if step.prelude != nil { without { $0.prelude = nil } }
    if step.sharesFile { without { $0.sharesFile = false } }
    if step.isApplied { without { $0.isApplied = false } }
    if step.slowness > 0 { without { $0.slowness = 0 } }
    if step.failures > 0 { without { $0.failures = 0 } }
    if step.isHopeless { without { $0.isHopeless = false } }
    if step.hasCheck { without { ($0.hasCheck, $0.isHeld) = (false, false) } }
    if step.isHeld { without { $0.isHeld = false } }
    if step.isRerun { without { $0.isRerun = false } }
    if step.isKept { without { $0.isKept = false } }
    if step.isStubborn { without { $0.isStubborn = false } }
    if step.hasOutput { without { $0.hasOutput = false } }
    if step.isConfirm { without { $0.isConfirm = false } }
    return result
  }
}
