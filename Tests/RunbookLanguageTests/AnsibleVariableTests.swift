import Testing

@testable import RunbookCore
@testable import RunbookLanguage

@Suite struct AnsibleVariableTests {
  private func inventory(_ variables: String) -> String.UTF8View {
    #"{"db": ["a", "b"], "_meta": {"hostvars": {"a": {\#(variables)}, "b": {"env": "test"}}}}"#.utf8
  }

  @Test(arguments: [
    #"{"__ansible_unsafe": "prod"}"#, #"["eu", "prod"]"#, #""{{ stage }}", "stage": "prod""#,
  ])
  func productionIsExcluded(_ value: String) throws {
    let found = try HostSelection(inventory(#""env": "# + value), where: #"not "prod" in env"#)
    #expect(found.names == ["b"] && found.codes == [])
  }

  @Test(arguments: [
    #""{{ stage | lower }}""#, #""{{ env }}{{ env }}""#, #""{% if x %}prod{% endif %}""#,
    #"{"__ansible_vault": "3132"}"#, #"{"name": "prod"}"#, #"["not prod"]"#,
  ])
  func unknownValuesAreErrorsOnlyWhereTheyAreUsed(_ value: String) throws {
    let file = inventory(#""env": "# + value)
    let step = #"step s on g where env != "prod" { check `true` }"#
    #expect(try HostSelection(file, where: #"env != "prod""#).codes == [.unusableVariable])
    #expect(try HostSelection(file, body: step).codes == [.unusableVariable])
    #expect(try HostSelection(file, where: #"name == "b""#, body: step).codes == [])
    #expect(try HostSelection(file).codes == [])
    #expect(try HostSelection(inventory(#""ansible_host": "# + value)).binding == nil)
  }

  @Test func variablesThatShareAColumnAreErrorsOnlyWhereTheyAreUsed() throws {
    let file = inventory(#""Zone": "east", "ZONE": "west""#)
    #expect(try HostSelection(file).codes == [])
    #expect(try HostSelection(file, where: #"zone != "east""#).binding == nil)
  }

  @Test(arguments: [
    ("zone", #"name != """#, false), ("zone", #"zone != "a""#, true),
    ("zone", #"alias != "a""#, true), ("own", #"own == "c""#, false),
    ("ansible_user", #"name != """#, true), ("ansible_connection", #"name != """#, true),
    ("ansible_private_key_file", #"name != """#, true),
  ])
  func aContestedVariableOfAnExportCannotBeUsed(name: String, filter: String, isRefused: Bool)
    throws
  {
    let export = """
      {"all": {"children": ["ungrouped", "db"], "vars": {"\(name)": "a"}},
       "db": {"hosts": ["h"], "vars": {"\(name)": "b", "alias": "{{ zone }}"}},
       "_meta": {"hostvars": {"h": {"own": "c"}}}}
      """
    let found = try HostSelection(export.utf8, where: filter)
    #expect((found.binding == nil) == isRefused)
    #expect(found.messages.contains("--export") == isRefused)
  }

  @Test func theSSHVariablesWin() throws {
    let variables = """
      "ansible_host": "other", "ansible_ssh_host": "{{inventory_hostname}}.test",
      "ansible_ssh_user": "ada", "ansible_ssh_port": 2222
      """
    #expect(try HostSelection(inventory(variables)).logins == ["ada a.test 2222", "- b -"])
  }

  @Test func passwordsAreNotBound() throws {
    let file = inventory(
      """
      "ansible_ssh_pass": "hidden1", "ansible_become_password": "{{ word }}", "word": "hidden2",
      "db_password": "hidden3", "url": "db://{{ db_password }}", "rack": 4
      """)
    let body = "step s on g { check `echo $host_rack` }"
    let host = try HostSelection(file, body: body).binding?.hosts.first
    #expect(host?.columns == ["name": "a", "groups": "db", "rack": "4"])
    let reading = try HostSelection(file, body: "step s on g { check `echo $host_word` }")
    #expect(reading.binding == nil && reading.codes == [.unusableVariable])
  }

  @Test func anUnknownGroupGetsAWarning() throws {
    let found = try HostSelection(inventory(""), where: #"not "dbs" in groups"#)
    #expect(found.codes == [.nearMiss] && found.messages.contains("no group `dbs`"))
  }

  /// The messages of ansible-core 2.19; the end-to-end tests run the installed version.
  @Test(arguments: ["", "[ERROR]: "]) func onlyTheScriptsOwnErrorIsTakenFromAnsibles(_ lead: String)
  {
    let failure = ScriptFailure(
      ansibleErrors: """
        [WARNING]: Failed to parse inventory with 'script' plugin: Inventory script returned non-zero exit code 3.

        Inventory script returned non-zero exit code 3.
        Origin: <inventory plugin 'script' with source '/inv/cloud.sh'>

        Standard error from inventory script:
        \(lead)token
          expired

        [WARNING]: Failed to parse inventory with 'ini' plugin: Expected key=value host variable assignment, got: hidden99
        """)
    #expect(failure?.path == "/inv/cloud.sh" && failure?.message == lead + "token expired")
  }

  @Test func aPathThatOlderAnsibleHasWrappedStaysWhole() {
    let failure = ScriptFailure(
      ansibleErrors:
        "Inventory script (/srv/site-\nfiles/cloud.sh) had an execution\nerror: token expired")
    #expect(failure?.path == "/srv/site-files/cloud.sh" && failure?.message == "token expired")
  }

  @Test(arguments: ["[db]\na\n", "a ansible_host=::1\n", "web[01:03]\n", "all:\n  hosts:\n"])
  func recognizesWhatOnlyAnsibleReads(_ text: String) throws {
    #expect(try HostSelection(text.utf8).codes == [.ansibleSource])
  }
}
