@testable import RunbookCore
@testable import RunbookRehearsal

/// Generates runbooks for `ForecastTrial`, rich in guards, conditions and values found on hosts.
struct ConditionalRunbook {
  private var choices: Choices
  private var count = 0
  /// The outputs and groups that the next statement may use.
  private var outputs: [String] = []
  private var groups = ["db"]

  static func text(seed: UInt64) -> String {
    var generator = ConditionalRunbook(choices: Choices(seed: seed))
    return generator.block(depth: 0, isParallel: false)
  }

  private mutating func pick(_ options: String...) -> String { pick(options) }

  private mutating func pick(_ options: [String]) -> String {
    options.randomElement(using: &choices) ?? ""
  }

  private mutating func name(_ prefix: String) -> String {
    count += 1
    return "\(prefix)\(count)"
  }

  private mutating func block(depth: Int, isParallel: Bool) -> String {
    let visible = (outputs, groups)
    defer { (outputs, groups) = visible }
    var lines = [pick("", "", "", "on failure continue", "on failure rollback")]
    for _ in 0..<Int.random(in: depth == 0 ? 3...5 : 1...2, using: &choices) {
      lines.append(statement(depth: depth + 1, isParallel: isParallel))
    }
    return lines.joined(separator: "\n")
  }

  private mutating func statement(depth: Int, isParallel: Bool) -> String {
    switch Int.random(in: 0..<(depth > 2 ? 6 : 10), using: &choices) {
    case 0, 1:
      let output = name("n")
      defer { outputs.append(output) }
      let source = pick("count a", "count c", "count c", "echo 1", "echo 0", "echo abc")
      return "step \(name("s")) \(when()) { output \(output): int = 0 from `\(source)` }"
    case 2 where depth == 1:
      let (output, group) = (name("leader"), name("g"))
      groups.append(group)
      return """
        step \(name("s")) on db { output \(output) = "db1" from `who \(pick("a", "b", "c"))` }
        hosts \(group) in db from output \(output)
        step \(name("s")) on \(group) { \(stepBody(isParallel: isParallel)) }
        """
    case 6: return phase(depth: depth, isParallel: isParallel)
    case 7:
      let alternatives = (0..<2).map { _ in phase(depth: depth, isParallel: isParallel) }
      return "first of {\n\(alternatives.joined(separator: "\n"))\n}"
    case 8:
      let last = name("s")
      return """
        parallel {
        step \(name("s")) on db \(pick("", "after \(last)")) { \(stepBody(isParallel: true)) }
        \(phase(depth: depth, isParallel: true))
        step \(last) on db { \(stepBody(isParallel: true)) }
        }
        """
    case 9 where depth == 1:
      return "rolling db by 1 {\n\(block(depth: depth, isParallel: isParallel))\n}"
    default:
      let hosts = pick("", "on db", "on " + pick(groups), #"on db where name == "db1""#)
      return "step \(name("s")) \(hosts) \(when()) { \(stepBody(isParallel: isParallel)) }"
    }
  }

  private mutating func phase(depth: Int, isParallel: Bool) -> String {
    "phase \(name("p")) \(when()) {\n\(block(depth: depth, isParallel: isParallel))\n}"
  }

  private mutating func when() -> String { outputs.isEmpty ? "" : pick("", "when " + expression()) }

  private mutating func expression() -> String {
    outputs.isEmpty ? "`true`" : "\(pick(outputs)) == \(pick("0", "1"))"
  }

  private mutating func stepBody(isParallel: Bool) -> String {
    let mark = pick("a", "b", "c")
    // A check that races with the action that would make it hold is reported as failing.
    let check = pick(
      "`true`", "`true`", "`on db1`", isParallel ? "`true`" : "`has a`", expression())
    let action = "run `\(pick("make", "drop")) \(pick("a", "b", "c"))` rollback `drop \(mark)`"
    return pick(
      action, "unless `has \(mark)` \(action)", "unless \(expression()) \(action)",
      "require \(check) \(action)", "check \(check)", "check \(check) on failure continue",
      "check `has a` within 2s", #"confirm "Continue?""#, "rollback `make \(mark)`")
  }
}
