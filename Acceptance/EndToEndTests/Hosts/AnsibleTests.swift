import Foundation
import Testing

@testable import Harness

/// Inventories, compared with what the real Ansible makes of them.
@Suite struct AnsibleTests {
  private struct Group: Decodable {
    struct Member: Decodable { let name: String }
    let group: String
    let hosts: [Member]
  }

  private static let inventory = """
    lone
    [db]
    standby-2
    standby-10 env=test
    primary ansible_become_password=hidden99 licence=hidden98
    [web]
    web[2:3]
    primary
    standby-2
    [site]
    web3
    [site:children]
    web
    db
    [site:vars]
    env=staging
    [db:vars]
    env=prod
    [all:vars]
    env=none
    """

  private func workplace(_ filters: [String]) throws -> Workplace {
    let place = try Workplace()
    try place.write("runbooks/hosts", Self.inventory)
    let groups = filters.enumerated().map {
      "hosts g\($0) where \($1)\nstep s\($0) { check `test -n \"$g\($0)\"` }\n"
    }
    try place.writeRunbook("r", "inventory \"hosts\"\n" + groups.joined())
    return place
  }

  private func groups(_ result: RepriseProcess.Result) throws -> [[String]] {
    #expect(result.status == 0 && result.errorText == "", "\(result.errorText)")
    return try result.output.split(separator: 10)
      .map { try JSONDecoder().decode(Group.self, from: Data($0)) }
      .sorted { $0.group < $1.group }.map { $0.hosts.map(\.name) }
  }

  @Test func hostsComeInAnsiblesOrder() async throws {
    let cases = [
      ("all", #"name != """#), ("site", #""site" in groups"#),
      ("db:web", #""db" in groups or "web" in groups"#),
      ("db:&web", #""db" in groups and "web" in groups"#),
    ]
    let place = try workplace(cases.map(\.1))
    var expected: [[String]] = []
    for (pattern, _) in cases {
      let listed = try await place.shell("ansible -i runbooks/hosts --list-hosts '\(pattern)'")
      expected.append(
        listed.text.split(whereSeparator: \.isWhitespace).dropFirst(2).map(String.init))
    }
    #expect(try groups(await place.reprise("hosts", "r", "--json")) == expected)
  }

  @Test func anExportIsRefusedWhereGroupsContestAVariable() async throws {
    let place = try workplace(["prod", "staging", "none", "test"].map { "env == \"\($0)\"" })
    _ = try await place.shell("ansible-inventory -i runbooks/hosts --list --export > hosts.json")
    let merged = try groups(await place.reprise("hosts", "r", "--json"))
    #expect(merged.map(\.count) == [2, 2, 1, 1])
    let exported = try await place.reprise("hosts", "r", "--json", "--inventory", "hosts.json")
    #expect(exported.status == 65)
    #expect(exported.errorText.contains("`--export` drops the precedence"))
  }

  @Test func rollingKeepsTheOrderAndStoresNoPassword() async throws {
    let place = try workplace([])
    try place.writeRunbook(
      "r",
      """
      inventory "hosts"
      hosts db where "db" in groups
      rolling db by 1 { step s { run `echo "$db" >> '\(place.directory)/out'` no rollback "a test" } }
      """)
    let ran = try await place.reprise("run", "r")
    #expect(ran.status == 0, "\(ran.errorText)")
    #expect(try await place.shell("cat out").text == "standby-2\nstandby-10\nprimary\n")
    #expect(try await place.shell("grep -ra hidden9 state supervisor").status == 1)
  }

  @Test func checkAndAssistantsExecuteNothing() async throws {
    let place = try workplace([#""db" in groups"#])
    try place.write(
      "runbooks/hosts", "#!/bin/sh\ntouch ran\n" + #"echo '{"db":["a"],"_meta":{"hostvars":{}}}'"#)
    _ = try await place.shell("chmod +x runbooks/hosts")
    let checked = try await place.reprise("check", "r")
    #expect(
      checked.status == 0 && checked.text.contains("ansible-inventory -i runbooks/hosts --list"))
    #expect(try await place.reprise("plan", "r", "--only-allowed").status == 64)
    #expect(try await place.shell("test -e ran").status == 1)
    #expect(try groups(await place.reprise("hosts", "r", "--json")) == [["a"]])
    #expect(try await place.shell("test -e ran").status == 0)
  }

  /// After a script has failed, Ansible tries it as an INI file, in which a command of one word is a host.
  @Test(arguments: ["inv", "inv/cloud.sh"], [false, true])
  func aFailingScriptIsNeverReadAsAListOfHosts(_ source: String, isValidINI: Bool) async throws {
    let place = try Workplace()
    try place.write("runbooks/inv/hosts", "[web]\nh1 ansible_host=127.0.0.1\n")
    try place.write(
      "bin/export-hosts",
      "#!/bin/sh\necho '[WARNING]: slow' >&2; echo '[ERROR]: expired' >&2; exit 1\n")
    try place.write(
      "runbooks/inv/cloud.sh", "#!/bin/sh\nexport-hosts\(isValidINI ? "" : " hidden99")\n")
    try place.writeRunbook(
      "r", #"inventory "\#(source)" hosts g where name != "" step a on g { check `true` }"#)
    let failed = try await place.shell(
      #"chmod +x bin/* runbooks/inv/cloud.sh; PATH=$PWD/bin:$PATH "$reprise" hosts r"#)
    #expect(failed.status == 65 && !failed.text.contains("hidden99"), "\(failed.text)")
    #expect(
      failed.text.contains("its script failed: [WARNING]: slow [ERROR]: expired\n"),
      "\(failed.text)")
  }

  @Test func theAdvisedExportOfAFailingScriptFailsToo() async throws {
    let place = try Workplace()
    try place.write("runbooks/cloud.sh", "#!/bin/sh\nfalse\n")
    try place.writeRunbook(
      "r", #"inventory "cloud.sh" hosts g where name != "" step a on g { check `true` }"#)
    let checked = try await place.shell(#"chmod +x runbooks/cloud.sh; "$reprise" check r"#)
    let advice = try #require(checked.text.firstMatch(of: /export it with `(.*?)`/))
    #expect(try await place.shell(String(advice.1)).status == 1)
  }

  @Test func aFailingScriptShowsItsErrorAndFailsTheAdvisedExport() async throws {
    let place = try Workplace()
    try place.write("runbooks/inv/hosts", "[web]\nh1 ansible_host=127.0.0.1\n")
    try place.write(
      "runbooks/inv/cloud.sh", "#!/bin/sh\n: hidden99\necho 'token expired' >&2; exit 1\n")
    try place.writeRunbook(
      "r", #"inventory "inv" hosts g where "web" in groups step a on g { check `true` }"#)
    let failed = try await place.shell(#"chmod +x runbooks/inv/cloud.sh; "$reprise" hosts r"#)
    #expect(
      failed.status == 65 && failed.text.contains("its script failed: token expired\n"),
      "\(failed.text)")
    #expect(failed.text.contains("inv/cloud.sh --list") && !failed.text.contains("hidden99"))
    let advice = try #require(
      try await place.reprise("check", "r").text.firstMatch(of: /export it with `(.*?)`/))
    #expect(try await place.shell(String(advice.1)).status == 1)
  }

  @Test func aMissingOrFailingAnsibleGivesTheCommand() async throws {
    let place = try workplace([#""db" in groups"#])
    let missing = try await place.shell(#"ln -s /usr/bin/env . && PATH=$PWD "$reprise" run r"#)
    #expect(missing.status == 65 && missing.text.contains("is not installed"), "\(missing.text)")
    try place.write("runbooks/hosts", "[db]\na\nb hidden99\n")
    let broken = try await place.reprise("hosts", "r")
    #expect(broken.status == 65 && broken.errorText.contains("ansible-inventory -i"))
    #expect(!broken.errorText.contains("hidden99"))
  }
}
