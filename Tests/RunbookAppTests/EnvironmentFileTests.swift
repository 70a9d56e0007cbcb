import Foundation
import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookRehearsal
import Testing

@testable import Harness

@Suite struct EnvironmentFileTests {
  private func lookUp(_ text: String) -> EnvironmentFile.Lookup {
    EnvironmentFile.lookUp("K", in: Array(text.utf8)) { _ in nil }
  }

  @Test func readsWhatShAndDotenvAgreeOnAndNeverGuesses() async throws {
    let pieces = [
      "q", "n", "é", " ", "\t", "#", " #", "=", "'", "\"", "\\", "\\\\", "\\\"", "\n", "$", "$B",
      "${B}", "${U:-q}", ";", "%", "qq",
    ]
    var choices = Choices(seed: Sample.isWhole ? Sample.seed : 1)
    func pick(_ options: [String]) -> String { options.randomElement(using: &choices) ?? "" }
    let files = (0..<(Sample.isWhole ? 5_000 : 500)).map { index in
      let quote = pick(["", "'", "\""])
      let value = (0...index % 5).map { _ in pick(pieces) }.joined()
      let start = pick(["K=", "K=", "K=", "export K=", " K=", "K = ", "K= "])
      return "B=base\n\(start)\(quote)\(value)\(quote)\(pick(["", "", " ", " # it's"]))\n"
    }
    let readings = try await referenceReadings(of: files)
    #expect(readings.count { $0[0] != nil && $0[0] == $0[1] } > files.count / 4)
    for (file, reading) in zip(files, readings) {
      let found = lookUp(file)
      let context: Comment = "\(file.debugDescription): \(reading)"
      if let value = reading[0], value == reading[1] {
        #expect(found == .value(value), context)
      } else if case .value(let value) = found {
        // With a space beside the `=`, sh has no reading, and python-dotenv may miss the end of `'a\'`.
        #expect(reading.contains(value) || file.contains(/K ?= '(?s:.*)\\'/), context)
        let isEvident = Self.unmeantByAuthors.contains { file.contains($0) }
        #expect(reading[1] == nil || reading[2] == nil || isEvident, context)
      } else {
        #expect(found != .missing, context)
      }
    }
  }

  /// Where sh has a value of its own that nobody means, so that the value of python-dotenv is taken.
  private static var unmeantByAuthors: [Regex<Substring>] {
    [
      // A backslash before a letter, and the shell's own variables.
      /\\[qné]|\$[#$]/,
      // A space after the `=`, and further words that `export` takes for names.
      /K=[ \t]|export K=[^'"\n][^\n]*[ \t][^\s#]/,
      // A quote that happens to have a partner in a comment or on another line.
      /\\'(?s:.*)# it's|K=[^'"\n][^\n]*['"][^\n]*\n(?s:.*)['"]/,
    ]
  }

  /// For each file, the value of `K` in sh and in python-dotenv. A third value is that of sh if it differs, and sh met no
  /// error or unset variable.
  private func referenceReadings(of files: [String]) async throws -> [[String?]] {
    let place = try Workplace()
    try place.write("files.json", String(decoding: JSONEncoder().encode(files), as: UTF8.self))
    try place.write(
      "read.py",
      #"""
      import dotenv, json, logging, pathlib, subprocess
      logging.disable()
      script = """trap 'printf %s "${K+=}$K"' EXIT; . ./case"""
      readings = []
      for text in json.load(open("files.json")):
          pathlib.Path("case").write_text(text)
          shell = subprocess.run(
              ["/bin/dash", "-c", script], env={"PATH": "/nonexistent"}, capture_output=True
          ).stdout.decode()
          pair = [shell[1:] if shell else None, dotenv.dotenv_values("case").get("K")]
          is_clean = None not in pair and pair[0] != pair[1] and not subprocess.run(
              ["/bin/dash", "-eu", "case"], env={"PATH": "/nonexistent"}, capture_output=True
          ).returncode
          readings.append([*pair, pair[0] if is_clean else None])
      print(json.dumps(readings))
      """#)
    let result = try await place.shell("env -i LC_ALL=C.UTF-8 /usr/bin/python3 read.py")
    try #require(result.status == 0, "\(result.text)")
    return try JSONDecoder().decode([[String?]].self, from: Data(result.text.utf8))
  }

  @Test(arguments: [
    ("K=pa$word", "pa$word"), ("K=a&b c", "a&b c"), ("K=$2b$12$abc", "$2b$12$abc"),
    ("K='${B}'", "${B}"), ("K=old\nK = new", "new"), (#"K='a'\''b'"#, "a'b"),
    (#"K='a'"'"'b'"#, "a'b"), (#"K='it\'s'"#, "it's"), (#"K=DOMAIN\user"#, #"DOMAIN\user"#),
    (#"K={"a":"b"}"#, #"{"a":"b"}"#), ("K=https://h/?a=1&b=2#c", "https://h/?a=1&b=2#c"),
    ("set -a\nA=$(date)\nB=\"open\nK=1\nexport K", "1"),
    ("A='\nK=inner\n'\nK=${A:-x}!", "\nK=inner\n!"),
    ("readonly K=\"a\";", "a"), ("\u{200B}K='\u{301}a'\u{A0}", "\u{301}a"),
  ])
  func anEvidentValueIsRead(_ text: String, _ expected: String) {
    #expect(lookUp(text) == .value(expected))
  }

  @Test(arguments: [
    "K=old\nK=\"open", "K=$(cat token)", "B=base\nK=$B", "K= # fill in", "K=\"open\nL=\"next\"",
    "K=aaaaaaaa\n" + String(repeating: "K=${K}${K}\n", count: 60), "K=${UNSET}",
    "B=$(date)\nK=${B:-x}", "B=\nK=${B:-x}",
  ])
  func refuses(_ text: String) {
    if case .refused = lookUp(text) { return }
    Issue.record("not refused")
  }

  @Test(arguments: [
    (#"K="hidden\nb""#, "backslash"), (#"K="hidden\$b""#, "backslash"),
    (#"K=hidden\ b"#, "backslash"),
    (#"K='hidden\\b'"#, "backslash"), ("K=hidden$WORD", "variable"),
    ("K='hidden${B}'", "single quotes"),
    ("K=hidden L=b", "several"), ("export L=b K=hidden", "several"), ("unset K", "several"),
    ("K+=hidden", "several"), ("K=~/hidden", "`~`"), (#"K=a"hidden""#, "quotes"),
    (#"K=a"hidden #1""#, "comment"), ("K=“hidden”", "typographic"),
  ])
  func anAmbiguousValueIsRefusedWithItsLine(_ text: String, _ cause: String) {
    guard case .refused(let reason, let remedy) = lookUp("B='a\nb'\nK=old\n\(text)\n") else {
      Issue.record("not refused")
      return
    }
    #expect(reason.hasPrefix("K in line 4 ") && reason.contains(cause))
    #expect(!(reason + remedy).contains("hidden"))
  }
}
