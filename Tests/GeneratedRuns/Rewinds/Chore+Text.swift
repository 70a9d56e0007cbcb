/// The code of a chore is `VERB CHORE[/ITEM] WORD…`, which `DependentHosts` execute.
extension Chore {
  /// - Parameters:
  ///   - scope: tells the cells of one iteration from those of another: `/$item`.
  ///   - isPerHost: whether the condition can differ between hosts.
  func steps(scope: String, isPerHost: Bool) -> [String] {
    let (own, name, value) = ("\(id)\(scope)", name.code, value.code)
    let filter = condition.map { (isPerHost ? " where " : " when ") + $0.text } ?? ""
    let from = source.map { " \($0.isOnAllHosts ? "all" : "here") \($0.chore)" } ?? ""
    func step(_ title: String, on place: String? = nil, _ body: String) -> String {
      "step \(title)-\(id)\(place ?? (isLocal ? "" : " on g"))\(filter) { \(body) }"
    }
    func checking(_ code: String) -> String {
      check == 0 ? "" : " check `\(code)\(check > 1 ? " #\(check)" : "")`"
    }
    switch kind {
    case .deploy:
      let draining = step(
        "drain", on: drain == .delegated ? " on lb for g" : nil,
        "run `drain \(own)` rollback at end `undrain \(own)`")
      return (drain == .none ? [] : [draining]) + [
        step("stop", "run `stop \(own)` rollback `unstop \(own)`"),
        step("switch", "run `switch \(own) \(value)` rollback `unswitch \(own)`"),
        step("start", "run `start \(own)` rollback `unstart \(own)`"),
      ] + (check == 0 ? [] : [step("health", String(checking("healthy \(own)").dropFirst()))])
    case .migrate:
      return [
        step("backup", "run `backup \(own) \(name)` rollback `unbackup \(own)`"),
        step(
          "migrate",
          "run `migrate \(own) \(name) \(value)`\(checking("migrated \(own) \(name) \(value)"))"
            + " rollback `unmigrate \(own) \(name)`"),
      ]
    case .directory:
      return [
        step("mkdir", "run `mkdir \(own) \(name)` rollback `unmkdir \(own) \(name)`"),
        step("fill", "run `fill \(own) \(name) \(value)` rollback `unfill \(own) \(name)`"),
      ]
    case .put, .irreversible:
      let words = "\(own) \(name) \(value)\(from)"
      let undo = kind == .put ? "rollback `unput \(own) \(name)`" : #"no rollback "it is sent""#
      let unless = hasUnless ? "unless `has \(words)` " : ""
      return [step("put", "\(unless)run `put \(words)`\(checking("has \(words)")) \(undo)")]
    case .point:
      return [step("burn", "run `burn \(own) \(value)` point of no return \"it is burnt\"")]
    case .read: return [step("read", "output o\(id) = \"a\" from `show \(own) \(value)\(from)`")]
    case .list: return [step("list", "output o\(id): list = [] from `items \(own) \(value)`")]
    case .require: return [step("guard", "require `permits \(own) \(value) \(forbidden)`")]
    case .confirm:
      return [step("ask", "confirm \"Go on with \(self.value == .shell ? "it" : value)?\"")]
    }
  }
}

extension Chore.Word {
  var code: String {
    switch self {
    case .literal(let text): text
    case .input(let name): "$" + name
    case .shell: "$(chosen)"
    case .output(let id): "$o\(id)"
    case .zone: "$host_zone"
    case .group: "$g"
    }
  }
}

extension Chore.Condition {
  var text: String { "\(word == .zone ? "zone" : word.code.dropFirst()) != \"\(value)\"" }
}
