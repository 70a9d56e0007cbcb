/// What a machine did, or a person said. The engine has no part in reporting it.
package enum Observation: Sendable {
  case began(Execution)
  case ended(token: String)
  /// A machine printed the value of a step's output.
  case told(step: Int, value: String)
  /// A person said yes to this text.
  case approved(String)

  /// Reads a line of a real machine's log: `KIND;NAME=VALUE;…`.
  package init?(line: some StringProtocol) {
    let fields = Self.fields(of: String(line))
    guard let kind = line.split(separator: ";").first else { return nil }
    switch kind {
    case "act", "undo": self = .began(Execution(isUndo: kind == "undo", fields))
    case "end": self = .ended(token: fields["token"] ?? "")
    case "tell": self = .told(step: Int(fields["step"] ?? "") ?? 0, value: fields["value"] ?? "")
    default: return nil
    }
  }

  static func fields(of text: String) -> [String: String] {
    var fields: [String: String] = [:]
    for field in text.split(separator: ";") {
      let halves = field.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
      if halves.count == 2 { fields[String(halves[0])] = String(halves[1]) }
    }
    return fields
  }
}

/// One start of an action or a rollback, as its script saw it.
package struct Execution: Sendable, CustomStringConvertible {
  var isUndo: Bool
  /// Unique in the run.
  var token: String
  var step: Int
  var version: Int
  var machine: Machine
  var succeeds: Bool
  /// `$host`.
  var host: String?
  var item: String?
  /// `$db`: inside a `rolling`, the batch.
  var batch: [String]
  /// The outputs and the input that the script mentions; empty where they were not set.
  var values: [String: String]

  init(isUndo: Bool, _ fields: [String: String]) {
    var rest = fields
    func take(_ name: String) -> String? {
      rest.removeValue(forKey: name).flatMap { $0.isEmpty ? nil : $0 }
    }
    self.isUndo = isUndo
    token = take("token") ?? ""
    step = take("step").flatMap(Int.init) ?? 0
    version = take("version").flatMap(Int.init) ?? 0
    machine = Machine(take("machine") ?? "")
    succeeds = take("status") == "0"
    host = take("host")
    item = take("item")
    batch = take("db")?.split(separator: " ").map(String.init) ?? []
    values = rest
  }

  package var description: String {
    let words =
      [isUndo ? "undo" : "act", "\(step)", "on \(machine)"]
      + [host.map { "as \($0)" }, item.map { "for \($0)" }].compactMap { $0 }
      + (host == nil ? ["db=\(batch.joined(separator: ","))"] : [])
      + values.map { "\($0)=\($1)" }.sorted() + (succeeds ? [] : ["(fails)"])
    return words.joined(separator: " ")
  }
}
