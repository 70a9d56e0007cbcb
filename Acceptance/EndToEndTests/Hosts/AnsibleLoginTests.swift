import Foundation
import Testing

@testable import Harness

@Suite struct AnsibleLoginTests {
  @Test(arguments: ["libssh2", "openssh"])
  func logsInAsTheInventorySays(_ transport: String) async throws {
    try await LoopbackSSHD.run { servers in
      let place = try Workplace()
      let variables = """
        {"ansible_ssh_host": "127.0.0.1", "ansible_ssh_port": \(servers[0].port),
         "ansible_ssh_private_key_file": "\(servers[0].identity)", "ansible_become_pass": "hidden99"}
        """
      try place.write(
        "runbooks/hosts.json", #"{"db": {"hosts": ["db(a)", "db(b)"], "vars": \#(variables)}}"#)
      try place.writeRunbook(
        "r",
        """
        inventory "hosts.json"
        hosts db where "db" in groups
        step s on db { run `env; seq 30; exit 3` no rollback "a test" }
        """)
      let ran = try await place.reprise(
        "run", "r", "--transport", transport, "--known-hosts", servers[0].knownHosts)
      let shown = try await place.reprise("show", "r")
      let suggested = try #require(
        shown.text.firstMatch(of: #/reprise (logs .*)/#), "\(ran.text)\(ran.errorText)")
      let log = try await place.shell("\"$reprise\" " + suggested.1)
      #expect(log.status == 0 && log.text.contains("host=db("), "\(log.text)")
      #expect(!log.text.contains("hidden99"))
    }
  }
}
