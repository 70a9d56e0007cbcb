@testable import RunbookCore
@testable import RunbookRehearsal

/// Reads the scripts that a `SimulatedFleet` is sent, as a shell would.
extension DependentHosts {
  func run(_ call: SimulatedFleet.Call) -> SimulatedFleet.Result {
    // What a script calls follows its libraries.
    let lines = call.script.utf8.suffix(400).split(separator: UInt8(ascii: "\n")).map {
      String(decoding: $0, as: UTF8.self)
    }
    if let path = call.values["reprise_path"] { return changeFile(path, lines, call) }
    let host = call.host == "lb" ? call.values["host"] ?? "" : call.host
    // The engine also reads the clocks of hosts.
    guard lines.last?.hasPrefix("world ") == true else { return .init() }
    return run(Self.words(of: lines, call), on: host)
  }

  /// The arguments of `world`, with commas between the names of a list.
  private static func words(of lines: [String], _ call: SimulatedFleet.Call) -> [String] {
    func expanded(_ word: Substring) -> String {
      if word == "$(chosen)", let definition = lines.last(where: { $0.hasPrefix("chosen()") }) {
        return expanded(definition.split(separator: " ")[3])
      }
      guard word.utf8.contains(UInt8(ascii: "$")) else { return String(word) }
      return word.filter { $0 != "\"" }.split(separator: "/").map { part in
        guard part.hasPrefix("$") else { return String(part) }
        let value = call.value(of: String(part.dropFirst())) ?? "UNSET"
        return value.split(whereSeparator: \.isWhitespace).joined(separator: ",")
      }.joined(separator: "/")
    }
    return (lines.last ?? "").split(separator: " ").dropFirst().filter { !$0.hasPrefix("#") }
      .map(expanded)
  }

  /// Does what `write.sh`, `upload.sh`, `undo.sh` and `reprise_apply` do.
  private func changeFile(_ path: String, _ lines: [String], _ call: SimulatedFleet.Call)
    -> SimulatedFleet.Result
  {
    // Nobody else changes the files, and every upload is wanted.
    guard call.probe == nil else { return .init() }
    let fileName = path.split(separator: "/").last ?? ""
    guard let place = HostCells.Key(fileName: fileName)?.place else { return .init(status: 1) }
    func calls(_ name: String) -> Bool { lines.last == name || lines.contains("(\(name))") }
    let words = [String(fileName.split(separator: ",")[2]), call.values["reprise_key"] ?? ""]
    let content =
      calls("reprise_write")
      ? call.values["reprise_content"] : call.input.map { String(decoding: $0, as: UTF8.self) }
    return world.withLock { world in
      let before = world.cells.values
      var result = SimulatedFleet.Result()
      if calls("reprise_undo_write") {
        result = world.perform("unwrite", words, at: place)
      } else if calls("reprise_write") || calls("reprise_upload") {
        result = content.map { world.perform("write", words + [$0], at: place) } ?? .init(status: 1)
      }
      var hasActed = world.cells.values != before
      if hasActed, call.values["reprise_owed"] != nil { world.owed.insert(place) }
      guard result.status == 0, !result.isCutShort else { return result }
      if calls("reprise_apply"), world.owed.contains(place) || call.values["reprise_due"] != nil {
        hasActed = true
        if lines.contains(where: { $0.hasPrefix("world reload") }) {
          result = world.perform("reload", [], at: place)
        }
        if result.status == 0 { world.owed.remove(place) }
      }
      if !hasActed, let unchanged = call.values["reprise_unchanged"].flatMap(Int.init) {
        result.status = unchanged
      }
      return result
    }
  }
}
