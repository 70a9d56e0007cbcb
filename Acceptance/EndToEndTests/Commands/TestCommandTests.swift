import Foundation
import Testing

@testable import Harness

/// `reprise test`, as a person and a CI call it.
@Suite("reprise test")
struct TestCommandTests {
  @Test func endsWithWhatBecameOfTheTests() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work",
      """
        step make { run `touch made` check `test -e made` rollback { run `rm made` check not `test -e made` } }
        step tell { check `true` output size: int from `wc -c made` }
      """)
    let bare = try await place.reprise("test")
    #expect(bare.status == 0 && bare.text.hasSuffix("--image IMAGE\n"), "\(bare.text)")

    try FileManager.default.createDirectory(
      atPath: place.directory + "/runbooks/tests", withIntermediateDirectories: true)
    let all = "test all-well \"All < well\" { step tell { output size = 3 } }\n"
    try place.write("runbooks/tests/work.test", all)
    let passed = try await place.reprise("test", "work", "--junit", "out.xml")
    #expect(passed.status == 0, "\(passed.text) \(passed.errorText)")

    try place.write(
      "runbooks/tests/work.test",
      all + "test fails { step make { run fails with 3 } step tell { output size = 3 } }\n")
    let failed = try await place.reprise("test", "--junit", "out.xml")
    #expect(failed.status == 1)
    let why = "the run ends failed instead of done: make, the action failed with exit status 3"
    #expect(failed.text.contains(why), "\(failed.text)")
    let document = try String(contentsOfFile: place.directory + "/out.xml", encoding: .utf8)
    #expect(document.contains("tests=\"2\" failures=\"1\" errors=\"0\""), "\(document)")
    #expect(document.contains("<failure message=\"\(why)\">"))
    let read = try await place.shell(
      "python3 -c 'import xml.dom.minidom as d; d.parse(\"out.xml\")'")
    #expect(read.status == 0, "\(read.text)")

    try place.write("runbooks/tests/work.test", "test typo { step maek { run fails } }\n")
    let mistaken = try await place.reprise("test")
    #expect(mistaken.status == 65)
    #expect(mistaken.errorText.contains("did you mean `make`?"), "\(mistaken.errorText)")
    #expect(try await place.reprise("test", "wrok").status == 64)
  }

  @Test func changesThisMachineOnlyWhereSomebodySaysSo() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "step make { run `touch made` rollback `rm made` }")
    let refused = try await place.reprise("test", "--on", "servers.tsv")
    #expect(refused.status == 64)
    let what = "work changes this machine too, several times: make"
    #expect(refused.errorText.contains(what), "\(refused.errorText)")
    let tried = try await place.reprise(
      "test", "--on", "servers.tsv", "--kills", "0", "--yes")
    #expect(tried.status == 0, "\(tried.text) \(tried.errorText)")
    #expect(tried.errorText.contains("reprise rollback work --state /"), "\(tried.errorText)")
  }

  struct Fault: Sendable {
    /// What stands beside the action, which writes a line to a file.
    var forms: String
    var found: String?
    var status = 0
  }

  /// Only real hosts show these: none of this code looks wrong.
  private static let faults = [
    Fault(forms: #"rollback `rm -f "$marks/b"`"#, found: "after its rollback", status: 1),
    Fault(
      forms: #"check `test -d "$marks"` rollback `rm -f "$marks/a"`"#,
      found: "already passes before the action"),
    Fault(
      forms: #"rollback `rm -f "$marks/a"` if interrupted rerun"#, found: "a second run changes",
      status: 1),
    Fault(forms: #"check `test -e "$marks/a"` rollback `rm -f "$marks/a"`"#),
  ]

  @Test(.timeLimit(.minutes(5)), arguments: faults)
  func findsFaultsOnRealHosts(_ fault: Fault) async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
          step ask { confirm "Go on?" by another }
          step make on all { run `echo one >>"$marks/a"` \(fault.forms) }
        """)
      let result = try await site.start([
        "test", "work", "--runbooks", "runbooks", "--on", "runbooks/servers.tsv", "--compare",
        "\(site.directory)/marks", "--kills", "1", "--identity", site.servers[0].identity,
        "--known-hosts", "\(site.directory)/known_hosts",
        // The host shares this machine's ports and services with all other tests.
        "--ignore", "port:*", "--ignore", "service:*",
      ]).wait(.seconds(200))
      #expect(result.status == fault.status, "\(result.text) \(result.errorText)")
      if let found = fault.found {
        #expect(result.text.contains(found), "\(result.text) \(result.errorText)")
      } else {
        #expect(!result.text.contains("make:"), "\(result.text)")
      }
    }
  }
}
