import Foundation
import RunbookApp
import RunbookCore
import RunbookTransport
import Testing

@testable import RunbookTrial

@Suite("Snapshots of real files")
struct SurveyTests {
  /// BusyBox's tools, in place of the machine's.
  static let busyBox =
    "for tool in find stat sha256sum awk tr; do eval \"$tool() { busybox $tool \\\"\\$@\\\"; }\"; done"

  /// Runs `before` and `after` in a new directory, with a snapshot between them.
  private func changes(tools: String = "", _ before: String, _ after: String) async throws
    -> [String]
  {
    let directory = NSTemporaryDirectory() + "/survey-" + UUID().uuidString
    let dialer = LocalDialer()
    let shell = ChannelShell(dialer, to: .local)
    _ = try await shell.run(
      "\(tools)\n\(Survey.prelude)\numask 022; mkdir \(directory) && cd \(directory) && { \(before); }"
    )
    let survey = Survey(
      "h", shell: shell, image: nil, places: [directory],
      excuses: Excuses(ignoring: [], places: [directory]))
    #expect(try await survey.look().isEmpty)
    _ = try await shell.run(after)
    let found = try await survey.look().filter { !$0.item.isActivity }.sorted { $0.item < $1.item }
    _ = try await shell.run("cd /; rm -rf \(directory)")
    await shell.close()
    await dialer.shutDown()
    return found.flatMap(\.lines).map { $0.replacing(directory + "/", with: "") }
  }

  @Test(arguments: ["", busyBox])
  func eachKindOfDifferenceIsShown(tools: String) async throws {
    let found = try await changes(
      tools: tools, "printf 'a=1\\nb=2\\n' >text; touch gone mode kind; ln -s one link",
      "printf 'a=1\\nb=3\\n' >text; rm gone kind; mkdir kind; chmod 600 mode; ln -sfn two link; touch new"
    )
    #expect(
      found == [
        "gone  is missing", "kind  file → directory", "link  link one → two",
        "mode  mode 644 → 600", "new  is new",
        "text  has other content", "  - b=2", "  + b=3",
      ])
  }

  @Test(arguments: ["", busyBox])
  func timesNeitherMakeNorHideADifference(tools: String) async throws {
    let found = try await changes(
      tools: tools, "echo 1 >same; echo 1 >other; touch -t 200101010000 same other",
      "rm same; echo 1 >same; echo 2 >other; touch -t 200101010000 other")
    #expect(found == ["other  has other content", "  - 1", "  + 2"])
  }

  @Test func oddNamesAreReadAsText() async throws {
    let each =
      #"for name in "it's \$(x) *" 'back\slash' "$(printf 'two\nlines')" é; do echo 1 >"$name"; done"#
    #expect(try await changes(each, "rm ./*; " + each).isEmpty)
    #expect(try await changes(each, each.replacing("echo 1", with: "echo 2")).count == 12)
  }

  @Test func aPrivateFileGetsNoDiff() async throws {
    #expect(
      try await changes("echo old >key; chmod 640 key", "echo new >key") == [
        "key  has other content"
      ])
  }

  @Test func listeningPortsAreReadWithoutRandomOnes() {
    let tcp =
      "0: 0100007F:0050 00000000:0000 0A 0\n1: 00000000:9C40 00000000:0000 0A 0\n2: 00000000:0016 00000000:0000 07 0"
    let tcp6 = "0: 00000000000000000000000001000000:0050 00000000000000000000000000000000:0000 0A 0"
    let text =
      "|sockets,tcp,\(tcp)\n|sockets,tcp6,\(tcp6)\n|ephemeral,32768\t60999\n|units,nginx.service loaded active\n"
    let reply = SurveyReply(
      Array(text.replacing("|", with: "\u{1}").replacing(",", with: "\u{2}").utf8))
    #expect(
      reply.activity.mapValues(\.content) == ["port:tcp/80": "127.0.0.1 ::1", "service:nginx": ""])
  }
}
