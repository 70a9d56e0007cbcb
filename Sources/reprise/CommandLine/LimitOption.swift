import ArgumentParser
import RunbookApp
import RunbookLanguage

/// `--limit`, as Ansible has it: hosts and groups, with commas or repeated.
struct LimitOption: ParsableArguments {
  @Option(
    name: .customLong("limit"),
    help: ArgumentHelp(
      "Hosts, groups or Ansible patterns, such as 'web-*,!web-2' or @FILE; may be repeated.",
      valueName: "host|group"))
  var given: [String] = []

  func validate() throws {
    // `--limit "$UNSET"` must not mean all hosts.
    if given.contains(where: { $0.split(separator: ",").isEmpty }) {
      throw ValidationError("--limit names no host")
    }
  }

  var words: [String] { get throws(CommandError) { try Self.words(of: given) } }

  /// Splits patterns at their commas, and replaces `@FILE` by its lines.
  static func words(of patterns: [String]) throws(CommandError) -> [String] {
    var words: [String] = []
    for word in patterns.flatMap({ $0.split(separator: ",").map(String.init) }) {
      let lines = try ArgumentFile.read(word)?.bytes.split(separator: 0x0A).map { SavedText.trimmed(String(decoding: $0, as: UTF8.self)) }
      let listed = lines?.filter { !$0.isEmpty && !$0.hasPrefix("#") } ?? [word]
      if listed.isEmpty { throw .usage("\(word) names no host", help: "list one host or pattern per line") }
      words += listed
    }
    return words
  }
}
