/// The code of a chore is `world VERB CHORE[/ITEM] WORD…`, which `DependentHosts` execute.
extension Chore {
  /// - Parameters:
  ///   - scope: tells the cells of one iteration from those of another: `/$item`.
  ///   - isPerHost: whether the condition can differ between hosts.
  ///   - directory: where file actions write.
  func steps(scope: String, isPerHost: Bool, directory: String) -> [String] {
    let (own, name, value) = ("\(id)\(scope)", name.code, value.code)
    let filter = condition.map { (isPerHost ? " where " : " when ") + $0.text } ?? ""
    let from = source.map { " \($0.isOnAllHosts ? "all" : "here") \($0.chore)" } ?? ""
    func step(_ title: String, on place: String? = nil, _ body: String) -> String {
      "step \(stepName(title))\(place ?? (isLocal ? "" : " on g"))\(filter) { \(body) }"
    }
    func checking(_ code: String) -> String {
      check == 0 ? "" : " check `world \(code)\(check > 1 ? " #\(check)" : "")`"
    }
    switch kind {
    case .deploy:
      let draining = step(
        "drain", on: drain == .delegated ? " on lb for g" : nil,
        "run `world drain \(own)` rollback at end `world undrain \(own)`")
      return (drain == .none ? [] : [draining]) + [
        step("stop", "run `world stop \(own)` rollback `world unstop \(own)`"),
        step("switch", "run `world switch \(own) \(value)` rollback `world unswitch \(own)`"),
        step("start", "run `world start \(own)` rollback `world unstart \(own)`"),
      ] + (check == 0 ? [] : [step("health", String(checking("healthy \(own)").dropFirst()))])
    case .migrate:
      return [
        step("backup", "run `world backup \(own) \(name)` rollback `world unbackup \(own)`"),
        step(
          "migrate",
          "run `world migrate \(own) \(name) \(value)`\(checking("migrated \(own) \(name) \(value)"))"
            + " rollback `world unmigrate \(own) \(name)`"),
      ]
    case .directory:
      return [
        step("mkdir", "run `world mkdir \(own) \(name)` rollback `world unmkdir \(own) \(name)`"),
        step(
          "fill", "run `world fill \(own) \(name) \(value)` rollback `world unfill \(own) \(name)`"),
      ]
    case .put, .irreversible:
      let words = "\(own) \(name) \(value)\(from)"
      let undo =
        kind == .put ? "rollback `world unput \(own) \(name)`" : #"no rollback "it is sent""#
      let unless = hasUnless ? "unless `world already \(words)` " : ""
      return [step("put", "\(unless)run `world put \(words)`\(checking("has \(words)")) \(undo)")]
    case .point:
      return [step("burn", "run `world burn \(own) \(value)` point of no return \"it is burnt\"")]
    case .read:
      return [step("read", "output o\(id) = \"a\" from `world show \(own) \(value)\(from)`")]
    case .list: return [step("list", "output o\(id): list = [] from `world items \(own) \(value)`")]
    case .require: return [step("guard", "require `world permits \(own) \(value) \(forbidden)`")]
    case .confirm:
      return [step("ask", "confirm \"Go on with \(self.value.template)?\"")]
    case .write, .upload:
      let path = "\(directory)/\(id),$host,\(self.name.template)" + scope.replacing("/", with: ",")
      let action =
        kind == .write
        ? "write \"\(path)\" { content \"\(self.value.template)\" }"
        : "upload \"\(RewindRunbook.payloadName)\" to \"\(path)\""
      return [step("write", action + (hasApply ? " apply `world reload \(own)`" : ""))]
    }
  }

  func stepName(_ title: String) -> String { "\(isRenamed ? "new" : "")\(title)-\(id)" }
}

extension Chore.Word {
  var code: String {
    switch self {
    case .literal(let text): text
    case .input(let name): "$" + name
    case .shell: "$(chosen)"
    case .output(let id): "$o\(id)"
    case .zone: "$host_zone"
    case .group: "\"$g\""
    }
  }

  /// A string can't call a function.
  var template: String { self == .shell ? "it" : code }
}

extension Chore.Condition {
  var text: String { "\(word == .zone ? "zone" : word.code.dropFirst()) != \"\(value)\"" }
}
