import Foundation

/// What a host makes of its supervisor's words before they reach the engine.
///
/// A real sshd and a real supervisor, whose standard output and standard error both pass through a
/// script of `sed`. So a lie is a change to what docs/supervisor.md describes, and everything around
/// it is true:
///
///     try await Site.run(hosts: 3) { site in
///       try await site.servers[1].lie(.endsOfOthers(["1.1", "3.1"]))
///       let result = try await site.reprise("run", "work")
///     }
package struct Lie: Sendable, CustomStringConvertible {
  package let description: String
  /// Commands of `sed`; every line of the supervisor begins with a random word.
  package let script: String

  package init(_ description: String, _ script: String) {
    self.description = description
    self.script = script
  }

  /// With the end of its own first attempt it announces that those have ended well.
  package static func endsOfOthers(_ keys: [String]) -> Lie {
    let lines = keys.map { #"\n\1 E "# + $0.replacing(".", with: "_") + " c 0 0 0 0 0 0 0 " }
    return Lie(
      "it speaks for other hosts", #"s/^\([^ ]*\) E [0-9]*_1 .*$/&"# + lines.joined() + "/")
  }

  /// In what it announces and in the records of its state directory.
  package static let negativeIndex = Lie(
    "a check with a negative number", #"s/ \([ac]\) 0 \([0-9]*\) 0 0 / k -1 \2 0 0 /"#)

  package static let hugeOffsets = Lie(
    "offsets near the largest integer",
    #"s/^\([^ ]* L [^ ]* [^ ]* . [01] [-01]\) [0-9]* [0-9]* [0-9]* /\1 \#(largest) \#(largest) 0 /"#
  )
  private static let largest = Int.max

  /// Bytes of output that it says are there, and never sends.
  package static let missingBytes = Lie(
    "bytes that never come",
    #"s/^\([^ ]* L .* [pta] [01] [-01] [0-9]* [0-9]* [0-9]*\) .*$/\1 9 0 0 9 0 0 /"#)

  /// One answer for ever.
  package static let flood = Lie("answers without end", "/^[^ ]* L /{:again\np;b again\n}")

  /// It greets, it answers pings, and that is all.
  package static let onlyPings = Lie("only pings are answered", "/^[^ ]* [GHCRP]/!d")

  /// Whatever becomes of an action, it says that it still runs.
  package static let neverOver = Lie(
    "an action that never ends",
    #"/^[^ ]* E /d"# + "\n"
      + #"s/^\([^ ]* L [^ ]* [^ ]* p\) [01] \([-01]\( [0-9-]*\)\{9\}\).*$/\1 1 \2 /"#)

  /// From the first end on it prints without end on standard error, and answers nothing.
  package static let noise = Lie(
    "noise for answers", "/^[^ ]* [LP] /d\n/^[^ ]* E /{\ns/.*/noise/\n:again\np;b again\n}")

  /// Says so of everything that it is to start: colours, a cleared screen, another title.
  package static let controlCharacters = Lie(
    "control characters",
    #"s/^\([^ ]*\) E \([^ ]*\) .*$/\1 E \2 n 0 - 0 0 0 0 0 \x1b[2J\x1b]0;mine\x07\x1b[31mred\xc2\x9b/"#
  )

  /// From now on it says the truth again.
  package static let none = Lie("the truth", "")
}

extension LoopbackSSHD {
  /// From the next connection on the host lies so.
  package func lie(_ lie: Lie) async throws {
    let script = "\(directory)/lie.sed"
    let program = "\(directory)/liar"
    // Without the attached files, the engine has to ask for the status report that most lies are about.
    try ("/^[^ ]* D /d\n" + lie.script).write(toFile: script, atomically: true, encoding: .utf8)
    guard !FileManager.default.fileExists(atPath: program) else { return }
    try """
    #!/bin/bash
    tell() { LC_ALL=C exec "$(command -v gsed || echo sed)" -u -f '\(script)'; }
    exec > >(tell) 2> >(tell >&2)
    eval "$SSH_ORIGINAL_COMMAND"
    """.write(toFile: program, atomically: true, encoding: .utf8)
    chmod(program, 0o700)
    try stop(appending: ["ForceCommand \(program)"])
    try await start()
  }
}
