import Foundation
import HostFuzzing
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookTransport

@Suite("The wire between engine and supervisor")
struct WireTests {
  @Test("names of any kind survive the way to a file name and back")
  func names() {
    let all = [
      "a", "1.2", "-x", "a/b", "..", ".", "a b", "é", "a=b", "_", "a_b", "A-9", "%*?[", "\n",
    ]
    let encoded = all.compactMap(StateName.encode)
    #expect(encoded.count == all.count)
    #expect(Set(encoded).count == all.count)
    #expect(encoded.map(StateName.decode) == all)
    for name in encoded {
      #expect(!name.hasPrefix("-") && !name.hasPrefix("."))
      #expect(
        name.utf8.allSatisfy {
          ShellWord.isDigit($0) || ShellWord.isLetter($0) || "=_-".utf8.contains($0)
        })
    }
    #expect(StateName.encode("") == nil)
    #expect(StateName.encode(String(repeating: "é", count: 100)) == nil)
    #expect(StateName.decode("=zz") == nil)
    #expect(StateName.decode("=4") == nil)
  }

  /// A shell reads byte by byte, while the whole line is written at once.
  @Test(
    "a status that is written while it is read is read whole, or not yet", .timeLimit(.minutes(1)))
  func statusWrittenWhileRead() throws {
    let directory = try LoopbackSSHD.makeDirectory()
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let program = String(decoding: Resource.supervisor, as: UTF8.self)
    let load = try #require(program.firstMatch(of: #/(?s)\n_load\(\) \{.*?\n\}\n/#)).0
    let ended = try SpawnedProcess.shell(
      load + """

        mkfifo go
        (while read -r line; do printf '%-240.240s' 'E c 0 - 0 0 0 0 273' 1<>file; done) < go &
        exec 9> go
        count=0
        while [ "$count" -lt 1000 ]; do
          printf '%-240s\\n%s\\n' '' 'someone .' > file
          echo >&9
          _status=
          until [ "$_status" ]; do
            _load file
            case $_status in
              '' | 'E c 0 - 0 0 0 0 273') ;;
              *) echo "read: $_status"; exit 1 ;;
            esac
          done
          count=$((count + 1))
        done
        """, in: directory)
    #expect(ended.status == 0, "\(ended.text)")
  }

  @Test("frames are single lines, and only what changed is sent again")
  func frames() throws {
    var encoder = SupervisorEncoder()
    func text(_ frame: HostFrame) throws -> String {
      String(decoding: try encoder.encode(frame), as: UTF8.self)
    }
    let exchange = Exchange(
      key: "1.1", items: [.run("echo 'a'\necho b", timeout: 5000)],
      environment: ["x": "1", "y": "2"])
    let first = try text(.exchange(exchange))
    #expect(
      first
        == #"export x='1' y='2';_t 1 'echo '\''a'\'''"$_n"'echo b';_r 1_1 1 ''&&_a 5000 1&&_e"#
        + "\n")
    var next = exchange
    next.key = "2.1"
    next.environment = ["x": "3"]
    next.items.insert(.ask(.require, "true", says: "."), at: 0)
    #expect(
      try text(.exchange(next))
        == "unset y;export x='3';_t 2 'true';_r 2_1 '' ''&&_w&&_q r 0 20000 0 "
        + #"'set -- "  $1  " '\''.'\'';case $1 in *"$2"*);;*)false;esac' 2&&_a 5000 1&&_e"# + "\n"
    )
    #expect(
      try text(
        .requestStatus(
          StatusRequest(
            key: "a", outputOffset: 1, errorOffset: 2, logOffset: 3, limit: 4, asksAlive: true)))
        == "_l a 1 2 3 4 1 0\n")
    #expect(try text(.requestStatus(StatusRequest(key: "1.1", limit: 4))) == "_l 1_1 0 0 0 4 0 1\n")
    encoder.note(
      .ended(key: "1.1", ExchangeEnd(verdict: .complete), hasOutput: false, hasLog: false))
    #expect(try text(.requestStatus(StatusRequest(key: "1.1", limit: 4))) == "_l 1_1 0 0 0 4 0 0\n")
    // Only the loop has had the values of the last one.
    next.key = "3.1"
    #expect(try text(.exchange(next)).hasPrefix("unset y;export x='3';_r 3_1 1 ''&&"))
    #expect(try text(.cancel(key: "a", graceSeconds: 9)) == "_c a 9\n")
    #expect(try text(.discard(keys: ["a", "b.c"])) == "_d a b_c\n")
    #expect(try text(.discard(keys: [])) == "")
    #expect(try text(.punch(key: "a", stream: .error, offset: 7)) == "_h a.e 7\n")
    #expect(try text(.cleanUp(mark: "1")) == "_b 1\n")
    #expect(try text(.ping(3)) == "_p 3\n")
  }

  @Test("values of an exchange behind sudo travel in one line to its standard input")
  func behindSudo() throws {
    var encoder = SupervisorEncoder()
    let exchange = Exchange(
      key: "k", items: [.run("id")], environment: ["x": "1"], user: "postgres")
    let line = String(decoding: try encoder.encode(.exchange(exchange)), as: UTF8.self)
    #expect(line.hasPrefix("_r k 1 'postgres'&&_yo='"))
    #expect(line.hasSuffix("'&&_a 0 0&&_e\n"))
    #expect(line.filter { $0 == "\n" }.count == 1)
    #expect(!line.contains("_t "))
  }

  @Test("answers may come in any pieces", arguments: [1, 2, 3, 7, 64, 100_000])
  func pieces(_ size: Int) {
    var stream = Array(
      "Welcome\nN H not ours\r\nprompt> \nN G\nN H boot dir 2\nN C 1_1\nN R\nN P -4\n".utf8)
    stream += "N L k boot p 1 0 5 0 0 8 3 40 3 3 0 E a 0 7 0 1 8 3 0 \n".utf8
    stream += [1, 10, 78]
    stream += "\nN.\n".utf8
    stream += "abc".utf8
    stream += "\nN.\n".utf8
    stream += "N X k the state directory is gone\nN S 0000000000000000007\nN Q\n".utf8
    var decoder = Self.reader(
      .ping(-4), .requestStatus(StatusRequest(key: "k", outputOffset: 5)),
      .exchange(Self.exchange("k")))
    var messages: [SupervisorDecoder.Message] = []
    for start in stride(from: 0, to: stream.count, by: size) {
      messages += decoder.takeOutput(Array(stream[start..<min(start + size, stream.count)]))
    }
    var statusReport = StatusReport(key: "k", bootID: "boot", claim: .present)
    statusReport.wrapperIsAlive = true
    statusReport.actionIsAlive = false
    statusReport.outputSize = 8
    statusReport.errorSize = 3
    statusReport.logSize = 0
    statusReport.output = [1, 10, 78]
    statusReport.error = Array("abc".utf8)
    statusReport.end = ExchangeEnd(
      verdict: .actionFailed, status: 7, cancelled: true, outputSize: 8, errorSize: 3)
    statusReport.actionStatus = 7
    #expect(
      messages == [
        .ready(HostFacts(bootID: "boot", directoryID: "dir", freeBytes: 2048, claims: ["1.1"])),
        .report(.pong(-4)), .report(.status(statusReport)),
        .report(.notStarted(key: "k", "the state directory is gone")),
        .report(.stale(knownEpoch: 7)), .goodbye,
      ])
    #expect(decoder.lastWords.contains("prompt>"))
  }

  private static func exchange(_ key: String) -> Exchange {
    Exchange(key: key, items: [], environment: [:])
  }

  private static func reader(_ frames: HostFrame...) -> SupervisorDecoder {
    var reader = SupervisorDecoder(nonce: "N")
    for frame in frames { reader.expect(frame) }
    return reader
  }

  @Test("announcements stand between the words of shells")
  func announcements() {
    var decoder = Self.reader(
      .exchange(Self.exchange("1.1")), .exchange(Self.exchange("b")),
      .exchange(Self.exchange("u")))
    let text =
      "sh: 1: Killed\nN E 1_1 c 0 0 0 0 10 0 5 \nN E 1_1 a 0 1 0 0 10 0 5 \nM E 1_1 c 0 0 0 0 0 0 0 \nN E b n 0 - 0 0 0 0 0 no space\nN E u n 0 - 0 0 - - - x\n"
    let messages = decoder.takeErrors(Array(text.utf8))
    #expect(
      messages == [
        .report(
          .ended(
            key: "1.1", ExchangeEnd(verdict: .complete, status: 0, outputSize: 10, logSize: 5),
            hasOutput: true, hasLog: true)),
        .report(
          .ended(
            key: "b", ExchangeEnd(verdict: .notStarted("no space")), hasOutput: false, hasLog: false
          )),
        .report(
          .ended(
            key: "u", ExchangeEnd(verdict: .notStarted("x")), hasOutput: true, hasLog: true)),
      ])
    #expect(decoder.lastWords.contains("Killed"))
  }

  /// Each of them after an honest greeting, on a link that was asked for 1.1 alone.
  @Test(
    "the first thing that no supervisor says ends the conversation",
    arguments: [
      "N E 2_1 c 0 0 0 0 0 0 0 ", "N E 1_1 k -1 0 0 0 0 0 0 ", "N E bad",
      "N E 1_1 c 0 256 0 0 0 0 0 ",
      "N E 1_1 c 0 0 0 0 9223372036854775807 0 0 ", "N L 2_1 boot a 0 - 0 0 0 0 0 0 0 0 0 ",
      "N L 1_1 boot p 0 - 1 0 0 0 0 0 0 0 0 ", "N L 1_1 boot p 0 - 0 0 0 9 0 0 65 0 0 ",
      "N L 1_1 boot p 0 - 0 0 0 9223372036854775807 0 0 0 0 0 ",
      "N L 1_1 boot p 0 - 0 0 0 0 0 0 0 0 0 E k -1 0 0 0 0 0 0",
      "N L 1_1 boot p 0 - 0 0 0 0 0 0 0 0 0 E y 0 - 0 0 0 0 0",
      "N P 1", "N X 2_1 no space", "N H boot dir 2", "hello", "N",
    ])
  func violations(_ line: String) {
    var reader = Self.reader(
      .exchange(Self.exchange("1.1")), .requestStatus(StatusRequest(key: "1.1", limit: 64)))
    #expect(reader.takeOutput(Array("N G\nN H boot dir 2\nN R\n".utf8)).count == 1)
    let isAnnouncement = line.hasPrefix("N E")
    let bytes = Array((line + "\n").utf8)
    let messages = isAnnouncement ? reader.takeErrors(bytes) : reader.takeOutput(bytes)
    guard case .violation? = messages.first, messages.count == 1 else {
      Issue.record("taken: \(messages)")
      return
    }
    #expect(reader.takeErrors(Array("N E 1_1 c 0 0 0 0 0 0 0 \n".utf8)).isEmpty)
  }

  @Test("what waits for its end is bounded")
  func bounds() {
    func isViolation(_ messages: [SupervisorDecoder.Message]) -> Bool {
      if case .violation? = messages.last { true } else { false }
    }
    var banner = Self.reader()
    #expect((0..<70_000).contains { _ in isViolation(banner.takeOutput([10])) })
    var line = Self.reader()
    _ = line.takeOutput(Array("N G\n".utf8))
    #expect((0..<9000).contains { _ in isViolation(line.takeOutput([78])) })
    var part = Self.reader(.requestStatus(StatusRequest(key: "k", limit: 64)))
    let head = "N G\nN H boot dir 2\nN R\nN L k boot p 0 - 0 0 0 64 0 0 64 0 0 \n"
    #expect(!isViolation(part.takeOutput(Array(head.utf8))))
    #expect((0..<70).contains { _ in isViolation(part.takeOutput([78])) })
    var errors = Self.reader()
    for _ in 0..<1000 { _ = errors.takeErrors([UInt8](repeating: 65, count: 1000)) }
    #expect(errors.noise.count < 20_000)
  }

  /// `make soak` tries ten million.
  @Test("nothing that a host says passes its reader and harms the engine", arguments: 1...4)
  func conversations(_ seed: Int) throws {
    for number in Sample.of(0..<5000, 1000, for: "conversations \(seed)") {
      try HostConversation(seed: UInt64(seed * 1_000_003 + number)).check()
    }
  }

  @Test("a torn record in the log is passed over, an incomplete one waits")
  func log() {
    let whole = Array("=R c 1 h 0 0 2 1 0 30 \nabX\n.\n".utf8)
    let answer = ProbeAnswer(
      stage: .check, index: 1, answer: .holds, status: 0, text: [97, 98], errorText: [88],
      duration: 30)
    #expect(AnswerLog.read(whole).answers == [answer])
    #expect(AnswerLog.read(whole + whole).length == whole.count * 2)
    #expect(AnswerLog.read(whole + whole).ends == [whole.count, whole.count * 2])
    for count in 0..<whole.count {
      let (answers, _, length) = AnswerLog.read(whole + whole.prefix(count))
      #expect(answers == [answer] && length == whole.count)
      if count > 0 {
        let torn = Array(whole.prefix(count)) + [10] + whole
        let after = AnswerLog.read(torn)
        #expect(after.answers.last == answer && after.length == torn.count, "\(count)")
      }
    }
  }

  @Test("the program is what shellcheck and the tests read, without comments and indentation")
  func program() {
    let text = String(decoding: SupervisorProgram.text, as: UTF8.self)
    #expect(
      text.split(separator: "\n").allSatisfy {
        !$0.hasPrefix(" ") && !$0.hasPrefix("#") && $0 != "."
      })
    #expect(text.utf8.count < 26_300)
    #expect(!SupervisorProgram.command().contains("\n"))
  }

  @Test(
    "shellcheck has nothing to say",
    .enabled(if: FileManager.default.isExecutableFile(atPath: "/usr/bin/shellcheck")))
  func shellcheck() async throws {
    let directory = try LoopbackSSHD.makeDirectory()
    defer { try? FileManager.default.removeItem(atPath: directory) }
    for program in [
      Resource.supervisor, Resource.places, Resource.sudo,
      Resource.bring,
    ] {
      let path = directory + "/program.sh"
      try Data(program).write(to: URL(fileURLWithPath: path))
      try await SpawnedProcess.run("/usr/bin/shellcheck", ["-s", "sh", path], log: "/dev/null")
    }
    // What is sent is still a program: stripping must not have broken a word.
    let sent = directory + "/sent.sh"
    try Data(SupervisorProgram.text).write(to: URL(fileURLWithPath: sent))
    for flavour in Flavour.allCases {
      let words = flavour.shell.split(separator: " ").map(String.init)
      try await SpawnedProcess.run(words[0], words.dropFirst() + ["-n", sent], log: "/dev/null")
    }
  }
}
