import Foundation
import Testing

@testable import RunbookCore

@Suite struct InventoryLoginTests {
  private func select(_ variables: [String: String]) throws -> HostSelection {
    try HostSelection(JSONEncoder().encode(["_meta": ["hostvars": ["db": variables]]]))
  }

  @Test(arguments: [
    ("-o ProxyJump=me@gate:2222", ["proxyjump=me@gate:2222"]),
    ("-CJ a,b", ["compression=yes", "proxyjump=a,b"]),
    ("-o 'ProxyJump {{ gate }}'", ["proxyjump=bastion"]),
    (#"-o ProxyCommand="ssh -W %h:%p -q me@gate""#, ["proxycommand=ssh -W %h:%p -q me@gate"]),
    ("-oStrictHostKeyChecking=no -o UserKnownHostsFile=/dev/null", ["stricthostkeychecking=no"]),
    ("-o ControlMaster=auto -o ControlPersist=60s", []),
  ])
  func ordinaryArgumentsApply(_ text: String, _ options: [String]) throws {
    let selection = try select(["ansible_ssh_common_args": text, "gate": "bastion"])
    #expect(selection.binding?.hosts.map { $0.sshOptions ?? [] } == [options])
    #expect(selection.codes == [])
  }

  @Test(arguments: [
    "-F ssh.cfg", "-o HostName=other", "-o LocalCommand=true", "other", "-J", "-J 'a", "-J a;b",
    "-J {{ hostvars.gate.ip }}", "-o 'ProxyCommand=sshpass -p made-up ssh -W %h:%p gate'",
    "-o 'ProxyCommand=ssh -W %h:%p gate;true'",
    "-o 'ProxyCommand=ssh -W %h:%p -oProxyCommand=true gate'",
  ])
  func otherArgumentsAreRefusedUnlessReplaced(_ text: String) throws {
    let selection = try select(["ansible_ssh_extra_args": text])
    #expect(selection.binding == nil)
    #expect(selection.codes == [.unusableVariable])
    #expect(!selection.messages.contains("made-up"))
    let replaced = try select(["ansible_ssh_extra_args": text, "reprise_ssh_args": ""])
    #expect(replaced.names == ["db"])
    #expect(replaced.binding?.hosts.first?.columns["ansible_ssh_extra_args"] == nil)
  }

  @Test(arguments: [("ansible_ssh_args", "me db 1"), ("ansible_ssh_common_args", "me db 2")])
  func userAndPortHaveAnsiblesPrecedence(_ variable: String, _ login: String) throws {
    #expect(try select([variable: "-l me -p 1", "ansible_port": "2"]).logins == [login])
  }

  @Test(arguments: ["Password", "Password (root)", "db_pass", "Mot de passe", "API token"])
  func aPasswordColumnIsNeitherStoredNorQuoted(_ heading: String) throws {
    let table = "name,port,\(heading)\ndb,22,made-up\nb,x,made-up\nc,22,made-up,x\nd,2,\"made-up\"x"
    let sound = table.split(separator: "\n").prefix(3).joined(separator: "\n")
    let selection = try HostSelection(sound.utf8, where: #"name == "db""#)
    #expect(selection.binding?.hosts.map(\.columns) == [["name": "db", "port": "22"]])
    let all = try HostSelection(table.utf8)
    #expect(all.codes.count == 3)
    #expect(!all.messages.contains("made-up"))
  }

  @Test(arguments: [
    ("password", "$host_password", true), ("db_pass", "${host_db_pass:-}", true),
    ("Password (root)", "$host_password__root_", true),
    ("password_age", "$host_password_age", false),
  ])
  func aPasswordColumnCannotBeRead(heading: String, read: String, isRefused: Bool) throws {
    let selection = try HostSelection(
      "name,\(heading)\ndb,made-up\n".utf8, body: "step s on g { check `test \(read)` }")
    #expect((selection.binding == nil) == isRefused)
    #expect(selection.codes == (isRefused ? [.unusableVariable] : []))
    #expect(!selection.messages.contains("made-up"))
  }

  @Test(arguments: [("community.general.lxd", true), ("chroot", true), ("network_cli", false)])
  func aPluginThatLeadsElsewhereIsRefused(plugin: String, isRefused: Bool) throws {
    let table = "name,ansible_connection,reprise_connection\ndb,\(plugin),"
    #expect(try (HostSelection(table.utf8).binding == nil) == isRefused)
    #expect(try HostSelection((table + "ssh").utf8).codes == [])
  }
}
