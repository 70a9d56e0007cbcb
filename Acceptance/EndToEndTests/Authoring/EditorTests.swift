import Foundation
import Testing

@testable import Harness

/// `reprise lsp` as an editor speaks with it: a real process, messages in both directions.
@Suite("An editor")
struct EditorTests {
  private typealias Message = Conversation.Message

  /// An editor with the directory's runbooks before it.
  private struct Editor {
    let place: Workplace
    let server: Conversation

    init(encodings: [String] = []) async throws {
      place = try Workplace()
      try FileManager.default.createDirectory(
        atPath: place.directory + "/runbooks/parts", withIntermediateDirectories: true)
      server = try Conversation(["lsp", "--stdio"], at: place, isFramed: true)
      let answer = try await server.ask(
        "initialize", ["capabilities": ["general": ["positionEncodings": encodings]]])
      let capabilities = answer["capabilities"] as? Message
      #expect(capabilities?["positionEncoding"] as? String == encodings.first ?? "utf-16")
      try await server.tell("initialized")
    }

    func address(_ file: String) -> String { "file://\(place.directory)/runbooks/\(file)" }

    func open(_ file: String, _ text: String) async throws {
      try await server.tell(
        "textDocument/didOpen",
        [
          "textDocument": [
            "uri": address(file), "languageId": "runbook", "version": 1, "text": text,
          ]
        ])
    }

    func change(_ file: String, _ text: String) async throws {
      try await server.tell(
        "textDocument/didChange",
        [
          "textDocument": ["uri": address(file), "version": 2],
          "contentChanges": [["text": text]],
        ])
    }

    /// The next mistakes that are told of a file which fulfil a condition.
    func mistakes(
      _ file: String, where isWanted: ([Message]) -> Bool = { _ in true }
    ) async throws -> [Message] {
      while true {
        let told = try await server.hearTold()
        guard let parameters = told["params"] as? Message,
          parameters["uri"] as? String == address(file),
          let found = parameters["diagnostics"] as? [Message], isWanted(found)
        else { continue }
        return found
      }
    }

    /// What a question about a place in a file needs: the place is where `|` stands.
    func at(_ file: String, _ text: String, _ more: Message = [:]) throws -> Message {
      let before = try #require(text.components(separatedBy: "|").first)
      let lines = before.components(separatedBy: "\n")
      let column = lines.last?.utf16.count ?? 0
      return [
        "textDocument": ["uri": address(file)],
        "position": ["line": lines.count - 1, "character": column],
      ].merging(more) { $1 }
    }
  }

  private static func start(_ found: Message) -> [Int?] {
    let start = (found["range"] as? Message)?["start"] as? Message
    return [start?["line"] as? Int, start?["character"] as? Int]
  }

  @Test func tellsMistakesOfWhatIsNotSaved() async throws {
    let editor = try await Editor()
    let runbook = "runbook a {\n  use look(path: \"/tmp\")\n}\n"
    try await editor.open("a.runbook", runbook)
    let missing = try #require(try await editor.mistakes("a.runbook").first)
    #expect((missing["message"] as? String)?.contains("unknown part `look`") ?? false)
    // The part exists in the editor alone.
    try await editor.open(
      "parts/look.runbook", "part look(path) {\n  step s { check `test -d \"$path\"` }\n}\n")
    #expect(try await editor.mistakes("a.runbook", where: \.isEmpty).isEmpty)
    try await editor.change(
      "parts/look.runbook", "part look(file) {\n  step s { check `test -d \"$file\"` }\n}\n")
    let renamed = try await editor.mistakes("a.runbook") { !$0.isEmpty }
    #expect((renamed.first?["message"] as? String)?.contains("`path`") ?? false, "\(renamed)")
  }

  /// é is two bytes and one unit, 🚀 four bytes and two units; a tab is one of both.
  @Test(arguments: [(["utf-8"], 26), ([], 23)])
  func countsColumnsAsTheEditorDoes(_ encodings: [String], _ column: Int) async throws {
    let editor = try await Editor(encodings: encodings)
    let line = "\tstep s { confirm \"é🚀 $nobody\" }"
    try await editor.open("a.runbook", "runbook a {\r\n\(line)\r\n}\r\n")
    let found = try await editor.mistakes("a.runbook")
    let units = try #require(line.components(separatedBy: "$").first)
    #expect(column == (encodings.isEmpty ? units.utf16.count : units.utf8.count))
    #expect(found.map(Self.start) == [[1, column]], "\(found)")
  }

  @Test func findsNamesInAllFiles() async throws {
    let editor = try await Editor()
    try editor.place.write("runbooks/hosts.tsv", "name\trole\nh1\tdb\nh2\tweb\n")
    try editor.place.write(
      "runbooks/site.runbook",
      "inventory \"hosts.tsv\"\n/// Where it all lies.\ninput base = \"/srv\"\nhosts db where role == \"db\"\n"
    )
    try editor.place.write(
      "runbooks/b.runbook", "runbook b {\n  step s { check `test -d \"${base}/b$((base))\"` }\n}\n")
    let text = "runbook a {\n  step s on db { check `test -d \"$ba|se\"` }\n}\n"
    try await editor.open("a.runbook", text.replacingOccurrences(of: "|", with: ""))
    let here = try editor.at("a.runbook", text)

    let hover = try await editor.server.ask("textDocument/hover", here)
    let shown = try #require((hover["contents"] as? Message)?["value"] as? String)
    #expect(shown.contains("input base = \"/srv\"") && shown.contains("Where it all lies."))
    let group = try editor.at("a.runbook", "runbook a {\n  step s on d|b")
    let hosts = try await editor.server.ask("textDocument/hover", group)
    #expect("\(hosts)".contains("h1") && !"\(hosts)".contains("h2"), "\(hosts)")

    let places = try await editor.server.ask("textDocument/definition", here, [Message].self)
    #expect(places.map { $0["uri"] as? String } == [editor.address("site.runbook")])
    #expect(places.map(Self.start) == [[2, 6]])

    let renamed = try await editor.server.ask(
      "textDocument/rename", here.merging(["newName": "root"]) { $1 })
    let changes = try #require(renamed["changes"] as? [String: [Message]])
    #expect(
      Set(changes.keys) == Set(["site.runbook", "a.runbook", "b.runbook"].map(editor.address)))
    #expect(changes[editor.address("b.runbook")]?.map(Self.start) == [[1, 29], [1, 39]])
    for (name, reason) in [("db", "already"), ("host", "built-in"), ("No", "can't be")] {
      let refused = try await editor.server.answer(
        "textDocument/rename", here.merging(["newName": name]) { $1 })
      let message = (refused["error"] as? Message)?["message"] as? String
      #expect(message?.contains(reason) ?? false, "\(refused)")
    }
  }

  /// A word of another language may be a key of something else.
  @Test(arguments: [
    (#"grep size "$size" /etc/environment"#, 2), (#"awk 'BEGIN { exit ENVIRON["size"] }'"#, 2),
    (#"python3 -c 'from os import environ as e; d = {}; print(e["size"], d["size"])'"#, nil),
  ])
  func renamesWhatIsSurelyRead(_ code: String, _ places: Int?) async throws {
    let editor = try await Editor()
    let text = "runbook a {\n  input si|ze = \"1\"\n  step s { check `\(code)` }\n}\n"
    try await editor.open("a.runbook", text.replacingOccurrences(of: "|", with: ""))
    let answer = try await editor.server.answer(
      "textDocument/rename", editor.at("a.runbook", text, ["newName": "count"]))
    let changes = (answer["result"] as? Message)?["changes"] as? [String: [Message]]
    #expect(changes?[editor.address("a.runbook")]?.count == places, "\(answer)")
    #expect("\(answer)".contains("by hand") == (places == nil))
  }

  @Test func completesAndFormats() async throws {
    let editor = try await Editor()
    try editor.place.write("runbooks/hosts.tsv", "name\trole\nh1\tdb\n")
    let lines = [
      "runbook a {", "  inventory \"hosts.tsv\"", "  input port = 1",
      "  hosts db where role == \"db\"",
      "  step s on db {", "    ch", "    check `echo \"$p\"`", "  }", "}",
    ]
    try await editor.open("a.runbook", lines.joined(separator: "\n"))
    func names(_ line: Int, _ column: Int) async throws -> [String] {
      let items = try await editor.server.ask(
        "textDocument/completion",
        [
          "textDocument": ["uri": editor.address("a.runbook")],
          "position": ["line": line, "character": column],
        ], [Message].self)
      return items.compactMap { $0["label"] as? String }
    }
    let forms = try await names(5, 6)
    #expect(forms.contains("check") && forms.contains("rollback") && !forms.contains("phase"))
    let values = try await names(6, 18)
    #expect(values.contains("port") && values.contains("host_role") && values.contains("db"))
    #expect(try await names(4, 13) == ["db", "any"])
    #expect(try await names(3, 17).first == "name")
    for (typed, first) in [
      ("step t on any ", "db"), ("step t { output o from `x` not ", "secret"),
      ("rolling db by 1 in parallel up to ", "port"),
    ] {
      try await editor.change("a.runbook", (lines[..<4] + [typed, "}"]).joined(separator: "\n"))
      #expect(try await names(4, typed.count).first == first, "\(typed)")
    }

    let formatting = ["textDocument": ["uri": editor.address("a.runbook")]]
    try await editor.change("a.runbook", "runbook a {\n  step s {\n  check `true` }\n}\n")
    let edits = try await editor.server.ask(
      "textDocument/formatting", formatting, [Message].self)
    #expect(edits.map(Self.start) == [[2, 0]])
    #expect(edits.map { $0["newText"] as? String } == ["    check `true`\n  }\n"])
    try await editor.change("a.runbook", "runbook a {\n  step s { check `true` }\n}\n")
    #expect(
      try await editor.server.ask("textDocument/formatting", formatting, [Message].self).isEmpty)
  }

  @Test func livesOnAfterWhatIsNoMessage() async throws {
    let editor = try await Editor()
    for broken in [
      "Content-Length: 3\r\n\r\n{{{", "Content-Length: -5\r\n\r\n", "nonsense\r\n\r\n",
      "Content-Length: 2\r\n\r\n[]", "Content-Length: 8\r\n\r\n{\"id\":1}",
      "Content-Length: 300\r\n\r\n" + String(repeating: "[", count: 300),
    ] {
      try await editor.server.write(broken)
    }
    let unknown = try await editor.server.answer("textDocument/nonsense")
    #expect((unknown["error"] as? Message)?["code"] as? Int == -32601)
    let closed = try await editor.server.answer(
      "textDocument/hover", ["textDocument": ["uri": "file:///nowhere"], "position": "here"])
    #expect((closed["error"] as? Message)?["code"] as? Int == -32602)
    _ = try await editor.server.answer("shutdown")
    #expect(try await editor.server.end().status == 0)
  }

  /// A pipe in a stranger's checkout holds nobody up, and a place behind everything is its end.
  @Test func answersWhereAFileOrAPlaceIsNone() async throws {
    let editor = try await Editor(encodings: ["utf-8"])
    #expect(try await editor.place.shell("mkfifo runbooks/hosts").status == 0)
    let text = "runbook a {\n  inventory \"hosts\"\n  hosts db where role == \"d|b\"\n}\n"
    try await editor.open("a.runbook", text.replacingOccurrences(of: "|", with: ""))
    let behind: Message = ["position": ["line": 1, "character": Int.max]]
    for more in [[:], behind] {
      let answer = try await editor.server.answer(
        "textDocument/completion", editor.at("a.runbook", text, more))
      #expect(answer["error"] == nil, "\(answer)")
    }
  }

  /// Of a program without optimization, which takes many times as long as a release.
  @Test func keepsUpWithTypingInALongRunbook() async throws {
    let editor = try await Editor()
    let steps = (0..<2_000).map { "  step s\($0) { check `test -d \"$base\"` within 10s }\n" }
    let text = "runbook long {\n  input base = \"/srv\"\n\(steps.joined())}\n"
    try await editor.open("long.runbook", text)
    #expect(try await editor.mistakes("long.runbook").isEmpty)
    var times: [Duration] = []
    for _ in 0..<Sample.timings {
      let start = editor.server.processorTime
      try await editor.change(
        "long.runbook", text.replacingOccurrences(of: "s1999 {", with: "s1998 {"))
      _ = try await editor.mistakes("long.runbook") { !$0.isEmpty }
      times.append(editor.server.processorTime - start)
      try await editor.change("long.runbook", text)
      _ = try await editor.mistakes("long.runbook", where: \.isEmpty)
    }
    if Sample.isWhole { #expect(try #require(times.min()) < .seconds(2), "\(times)") }
  }

  /// Four times the steps take about four times as long, on whatever machine: sixteen times would be a loop in a loop.
  @Test(.timeLimit(.minutes(3))) func answersTakeTimeByTheLengthOfTheRunbook() async throws {
    let editor = try await Editor()
    var times: [String: [Int: [Duration]]] = [:]
    // The lengths alternate, so that a busy moment can't slow every sample of one.
    for count in repeatElement([500, 2_000], count: Sample.timings).joined() {
      let steps = (0..<count).map { "  step s\($0) { check `test -d \"$base\"` }\n" }
      let text = "runbook long {\n  input base = \"/srv\"\n\(steps.joined())}\n"
      // Opening would start the background review, whose CPU time would count towards a request.
      try await editor.change("long.runbook", text)
      _ = try await editor.mistakes("long.runbook")
      let place = try editor.at("long.runbook", "runbook long {\n  input ba|se")
      for (method, more) in [
        ("completion", [:]), ("hover", [:]), ("definition", [:]), ("references", [:]),
        ("rename", ["newName": "root"]), ("formatting", [:]),
      ] {
        let start = editor.server.processorTime
        let answer = try await editor.server.answer(
          "textDocument/\(method)", place.merging(more) { $1 })
        #expect(answer["error"] == nil, "\(method)")
        times[method, default: [:]][count, default: []].append(editor.server.processorTime - start)
      }
    }
    guard Sample.isWhole else { return }
    for (method, times) in times {
      let (short, long) = (try #require(times[500]?.min()), try #require(times[2_000]?.min()))
      #expect(long < short * 8 + .milliseconds(100), "\(method): \(times)")
    }
  }
}
