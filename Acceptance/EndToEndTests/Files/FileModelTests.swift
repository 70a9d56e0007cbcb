import Foundation
import Testing

@testable import Harness

@Suite("Generated stories of file actions, on real files")
struct FileModelTests {
  @Test(arguments: Sample.of(UInt64(1)...300, 3, for: "files"))
  func noVersionIsLostAndARollbackRestoresTheOriginal(seed: UInt64) async throws {
    var story = try FileStory(seed: seed)
    try await story.tell()
  }
}

/// A runbook that changes two files, and an operator who resumes it, edits the files and at last rolls it back.
/// Checks fail, and the engine and the actions are killed.
private struct FileStory {
  private struct Change {
    var file: String
    var source: String
    var isTemporary: Bool
    var apply: ([String]) -> [String]
  }

  private static let original = ["k=0", "x=0"]
  private static let files = ["a", "b"]

  private let place: Workplace
  private var choices: SeededGenerator
  private var changes: [Change] = []
  private let isInterferedWith: Bool
  /// The versions that no step wrote.
  private var foreign: Set<String> = []
  private var log = ""

  init(seed: UInt64) throws {
    place = try Workplace()
    choices = SeededGenerator(seed: seed)
    isInterferedWith = seed.isMultiple(of: 2)
  }

  mutating func tell() async throws {
    try await prepare()
    try #require(try await reprise("run work") == 75, "\(log)")
    var status = try await drive("resume --approve go")
    for _ in 0..<Int.random(in: 1...6, using: &choices) where status != 0 {
      if isInterferedWith, Bool.random(using: &choices) { try edit() }
      _ = try await place.shell("rm -f $(ls bad.* | head -n 1)")
      status = try await drive(status == 75 ? decision : "resume")
    }
    if status == 0, !isInterferedWith { try expectPermanentChanges() }
    if isInterferedWith { try edit() }
    status = try await drive("rollback work --yes")
    for _ in 0..<30 where try await !place.reprise("runs").text.contains("rolled back") {
      status = try await drive(status == 75 ? decision : "rollback work --yes")
    }
    for file in Self.files { #expect(try lines(of: file) == Self.original, "\(file): \(log)") }
    #expect(try await place.shell("ls -A live").text == "a\nb\n", "\(log)")
  }

  /// The command that the last output offers for replacing the changed files.
  private var decision: String {
    log.split(separator: "$ reprise").last?.firstMatch(
      of: /resume \w+ --rerun [-\w ]+?(?= --state|  |\n)/
    ).map { String($0.0) }
      ?? "resume --approve go"
  }

  private mutating func prepare() async throws {
    for file in Self.files {
      try place.write("live/" + file, Self.original.map { $0 + "\n" }.joined())
    }
    for number in 0..<Int.random(in: 3...6, using: &choices) { changes.append(try change(number)) }
    let firsts = Self.files.map {
      #"step first-\#($0) { write "HERE/live/\#($0)" { content "k=0\nx=0\nfirst\n" } }"#
    }
    var steps = firsts + [#"step go { confirm "Go on?" }"#]
    for (number, change) in changes.enumerated() {
      let end = change.isTemporary ? "rollback at end" : ""
      steps.append(
        "step s\(number) { \(change.source) check `test ! -e HERE/bad.\(number)` \(end) }")
      if Int.random(in: 0..<3, using: &choices) == 0 { try place.write("bad.\(number)", "") }
    }
    try place.writeRunbook(
      "work", steps.joined(separator: "\n").replacing("HERE", with: place.directory))
    // When the fuse has burnt down, the next of these commands kills its action.
    try place.write(
      "bin/fuse",
      """
      #!/bin/sh
      if read -r left < \(place.directory)/fuse; then
        if [ "$left" -eq 0 ]; then : > \(place.directory)/fuse; kill -9 0; fi
        echo $((left - 1)) > \(place.directory)/fuse
      fi
      PATH=${PATH#*:} exec "${0##*/}" "$@"
      """)
    _ = try await place.shell(
      "touch fuse; cd bin; chmod +x fuse; for name in cp mv sync; do ln -s fuse $name; done")
  }

  private mutating func change(_ number: Int) throws -> Change {
    let file = Self.files[Int.random(in: 0..<3, using: &choices) / 2]
    let value = "k=\(Int.random(in: 1...2, using: &choices))"
    let write = "write \"HERE/live/\(file)\""
    let isTemporary = Int.random(in: 0..<3, using: &choices) == 0
    func change(_ source: String, _ apply: @escaping ([String]) -> [String]) -> Change {
      Change(file: file, source: source, isTemporary: isTemporary, apply: apply)
    }
    try place.write("new\(number)/\(file)", value + "\n")
    // A directory upload shares no history with other steps, so it would have to ask.
    switch Int.random(in: 0..<(isInterferedWith ? 6 : 5), using: &choices) {
    case 0: return change("\(write) { content \"\(value)\\n\" }") { _ in [value] }
    case 1:
      return change("upload \"../new\(number)/\(file)\" to \"HERE/live/\(file)\"") { _ in [value] }
    case 2:
      return change("\(write) { line \"\(value)\" matching \"^k=\" }") {
        $0.map { $0.hasPrefix("k=") ? value : $0 }
      }
    case 3: return change("\(write) { line \"y\" }") { $0.contains("y") ? $0 : $0 + ["y"] }
    case 4:
      return change("\(write) { no line matching \"^[xy]\" }") {
        $0.filter { !["x=0", "y"].contains($0) }
      }
    default: return change("upload \"../new\(number)/\" to \"HERE/live/\"") { _ in [value] }
    }
  }

  private func lines(of file: String) throws -> [String] {
    try String(contentsOfFile: "\(place.directory)/live/\(file)", encoding: .utf8).split(
      separator: "\n"
    ).map(String.init)
  }

  private mutating func edit() throws {
    let file = Self.files[Int.random(in: 0..<3, using: &choices) / 2]
    let old = try lines(of: file).map { $0 + "\n" }.joined()
    // The operator's own overwriting is no loss that Reprise could prevent.
    foreign.remove(old)
    let text = old + "mine \(log.utf8.count) \(choices.next())\n"
    try place.write("live/" + file, text)
    foreign.insert(text)
    log += "$ edit \(file)\n"
  }

  private func expectPermanentChanges() throws {
    for file in Self.files {
      let permanent = changes.filter { $0.file == file && !$0.isTemporary }
      #expect(
        try lines(of: file) == permanent.reduce(Self.original + ["first"]) { $1.apply($0) },
        "\(file): \(log)")
    }
  }

  /// Runs the command, perhaps with a kill, and checks the versions afterwards.
  private mutating func drive(_ words: String) async throws -> Int {
    let accident = Int.random(in: 0..<4, using: &choices)
    try place.write("fuse", accident == 0 ? "\(Int.random(in: 0..<14, using: &choices))\n" : "")
    let crash =
      accident == 1 ? "REPRISE_CRASH_AFTER_EVENT=\(Int.random(in: 15..<70, using: &choices))" : ""
    var status = try await reprise(words, variables: crash)
    // Let the action that outlived its engine end.
    if status == 137 { status = try await reprise("resume") }
    #expect(
      isInterferedWith || status != 75 || !decision.contains("--rerun"),
      "it asked for no reason: \(log)")
    let found = try await place.shell(
      "find live home -type f \\( -name a -o -name b \\) -exec sh -c 'cat \"$1\"; echo ==' . {} \\;"
    )
    let versions = Set(found.text.components(separatedBy: "==\n"))
    #expect(foreign.subtracting(versions).isEmpty, "lost: \(log)")
    return status
  }

  private mutating func reprise(_ words: String, variables: String = "") async throws -> Int {
    let result = try await place.shell(
      "PATH=$PWD/bin:$PATH XDG_STATE_HOME=$PWD/home \(variables) \"$reprise\" \(words) < /dev/null 2>&1"
    )
    log += "$ reprise \(words) \(variables)\n\(result.text)"
    return result.status
  }
}
