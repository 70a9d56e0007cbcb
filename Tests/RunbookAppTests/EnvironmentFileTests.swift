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

  @Test func agreesWithShAndDotenvOrSaysSo() async throws {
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
      } else if case .value(let value, let warning) = found {
        #expect(warning != nil && reading.contains(value), context)
      } else {
        #expect(found != .missing, context)
      }
    }
  }

  /// For each file, the value of `K` in sh and in python-dotenv.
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
          readings.append([shell[1:] if shell else None, dotenv.dotenv_values("case").get("K")])
      print(json.dumps(readings))
      """#)
    let result = try await place.shell("env -i LC_ALL=C.UTF-8 /usr/bin/python3 read.py")
    try #require(result.status == 0, "\(result.text)")
    return try JSONDecoder().decode([[String?]].self, from: Data(result.text.utf8))
  }

  @Test(arguments: [
    ("K=pa$word", "pa$word"), (#"K="pa\$word""#, "pa$word"), ("K=a&b c", "a&b c"),
    ("K='${B}'", "${B}"), ("K=old\nK = new", "new"), (#"K='a'\''b'"#, "a'b"),
    (#"K="a\nb""#, #"a\nb"#),
  ])
  func aDisputedValueStaysAsWritten(_ text: String, _ expected: String) {
    if case .value(expected, _?) = lookUp(text) { return }
    Issue.record("found \(lookUp(text))")
  }

  @Test(arguments: [
    "K=old\nK=\"open", "K=$(cat token)", "B=base\nK=$B", "K= # fill in", "K=\"open\nL=\"next\"",
    "K=aaaaaaaa\n" + String(repeating: "K=${K}${K}\n", count: 60),
  ])
  func refuses(_ text: String) {
    if case .refused = lookUp(text) { return }
    Issue.record("not refused")
  }
}
