import ArgumentParser

/// `--limit`, as Ansible has it: hosts and groups, with commas or repeated.
struct LimitOption: ParsableArguments {
  @Option(
    name: .customLong("limit"),
    help: ArgumentHelp(
      "Limit to these hosts or groups, comma-separated; may be repeated.",
      valueName: "host|group"))
  var given: [String] = []

  func validate() throws {
    // `--limit "$UNSET"` must not mean all hosts.
    if given.contains(where: { $0.split(separator: ",").isEmpty }) {
      throw ValidationError("--limit names no host")
    }
  }

  var words: [String] { given.flatMap { $0.split(separator: ",").map(String.init) } }
}
