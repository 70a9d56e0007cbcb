import RunbookTestSupport

@testable import RunbookCore

/// A command line, as the operator types it or copies it from a screen.
struct RewindCommand: Hashable, Sendable, CustomStringConvertible {
  private static let flags: Set = [
    "--adopt", "--rewind", "--original", "--yes", "--past-point-of-no-return",
  ]
  private static let options: Set = [
    "--rewind-to", "--rerun", "--accept", "--skip-rollback", "--approve", "--seen", "--input",
    "--override", "--without", "--limit", "--state", "--identity", "--known-hosts",
  ]

  /// Without `reprise`.
  let words: [String]

  /// - Throws: if it has an option that `SimulatedRewinds` would silently ignore.
  init(_ line: some StringProtocol) throws {
    words = line.split(separator: " ").map { String($0.filter { $0 != "'" }) }
    for word in words where word.hasPrefix("--") {
      guard Self.flags.contains(word) || Self.options.contains(word) else {
        throw TestFailure("`\(line)` has an option that the operator does not know")
      }
    }
  }

  var description: String { "reprise " + words.joined(separator: " ") }
  var verb: String { words[0] }
  var readsRunbook: Bool { has("--adopt") || has("--rewind") }
  var rewinds: Bool { has("--rewind") || has("--rewind-to") }
  var corrects: Bool { readsRunbook || rewinds }

  func has(_ option: String) -> Bool { words.contains(option) }

  func values(of option: String) -> [String] {
    zip(words, words.dropFirst()).filter { $0.0 == option }.map(\.1)
  }

  func hosts(of option: String) -> [String] {
    values(of: option).flatMap { $0.split(separator: ",").map(String.init) }
  }

  func adding(_ options: String) throws -> RewindCommand {
    try RewindCommand((words + [options]).joined(separator: " "))
  }

  func tasks(of option: String) -> [TaskName] { values(of: option).map { TaskName($0) } }

  func replacing(_ option: String, with other: String) throws -> RewindCommand {
    try RewindCommand(words.map { $0 == option ? other : $0 }.joined(separator: " "))
  }

  var inputs: [String: String] {
    let pairs = values(of: "--input").map { $0.split(separator: "=", maxSplits: 1) }
    return Dictionary(pairs.map { (String($0[0]), String($0[1])) }) { $1 }
  }
}
