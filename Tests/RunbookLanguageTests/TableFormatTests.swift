import Testing

@testable import RunbookCore

@Suite struct TableFormatTests {
  @Test(
    arguments: [
      "\u{FEFF}name|address|role\r\na|127.0.0.1|db\r\n",
      "# our \"servers\nname|address|role\na|127.0.0.1|db\n#b|127.0.0.2|db\n",
      "role|name|address\n#db|c|127.0.0.3\ndb|a|127.0.0.1\ndb|#b|127.0.0.2\n",
      "Servers by name||\n||\nname|address|role\n||\na|127.0.0.1|db\n\n",
      "\"name\"|\"address\"|\"role\"\n\"a\"|\"127.0.0.1\"|\"db\"\n\"#b\"|\"::1\"|\"db\"",
      "name|address|role|Rack #|Зона|Порт\na|127.0.0.1/8|db\u{A0}|1|2|3\n",
      "# name|address|role\n#b|::1|db\na|127.0.0.1|db\n",
      "#|name|address|role\n1|a|127.0.0.1|db\n",
      "name|address|role\nb|::1|web\nname|address|role\na|127.0.0.1|db\n",
      "name|address|role\na|127.0.0.1|db|\n",
    ], ["\t", ",", ";"])
  func ordinaryTablesEqualTheCleanOne(_ table: String, _ separator: String) throws {
    let found = try HostSelection(
      table.replacing("|", with: separator).utf8, where: #"role != "web""#)
    #expect(found.names == ["a"] && found.logins == ["- 127.0.0.1 -"])
    #expect(found.diagnostics.isEmpty, "\(found.messages)")
  }

  @Test func dittoMarksInTSVSwallowNoRows() throws {
    #expect(try HostSelection("name\tnote\na\t\"\nb\t\"\n".utf8).names == ["a", "b"])
  }

  @Test func hostsAboveTheHeaderAreNotTakenForTitles() throws {
    #expect(try HostSelection("a,db\nname,role\nz,db\n".utf8).codes == [.inventoryHeader])
  }

  @Test func aValueThatLooksLikeACommentGetsAWarning() throws {
    let found = try HostSelection("rack,name\n#12,a\n\"#13\",b\n".utf8)
    #expect(found.names == ["b"] && found.codes == [.skippedRows])
  }

  @Test func aPortMayBeAWholeDecimal() throws {
    #expect(try HostSelection("name,port\na,2222.0\n".utf8).logins == ["- a 2222"])
    #expect(try HostSelection("name,port\na,22.5\n".utf8).codes == [.badPort])
  }

  @Test func readsHostLists() throws {
    let found = try HostSelection("# lab\nb # old\nada@a:2222\n[::1]:23\n::2\nc:1\nc:2\n".utf8)
    #expect(found.names == ["b", "a", "::1", "::2", "c:1", "c:2"])
    #expect(found.logins == ["- b -", "ada a 2222", "- ::1 23", "- ::2 -", "- c 1", "- c 2"])
    #expect(try HostSelection("hostname\na\n".utf8).codes == [.inventoryHeader])
  }

  @Test func aTokenFileIsNotQuoted() throws {
    let found = try HostSelection("hidden99\n".utf8, where: #"name == "hidden""#)
    #expect(found.codes == [.emptyGroup] && !found.messages.contains("hidden99"))
  }

  @Test(arguments: [
    (#"tags != "prod""#, "PROD", "letter case"), (#"not tags in "a prod""#, "Prod", "letter case"),
    (#"not "prod" in tags"#, "prod,eu", "commas"), (#"tags != "prod""#, "production", "you mean"),
  ])
  func warnsOfNearMisses(_ filter: String, _ cell: String, _ cause: String) throws {
    let table = "name\ttags\na\t\(cell)\n".utf8
    let inGroup = try HostSelection(table, where: filter)
    let inStep = try HostSelection(table, body: "step s on g where \(filter) { check `true` }")
    for found in [inGroup, inStep] {
      #expect(found.codes == [.nearMiss] && found.messages.contains(cause), "\(found.messages)")
    }
  }
}
