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

  @Test(arguments: [
    ("web[08-10,3].lan\ndb\n", "web08.lan web09.lan web10.lan web3.lan db"),
    ("web{8..010}", "web008 web009 web010"), ("web[1-2] db[1-2]", "web1 web2 db1 db2"),
    ("[web-1]:22", "web-1"), ("r{1..2}n[9-10]", "r1n9 r1n10 r2n9 r2n10"),
    ("ada@127.0.0.[1-2]:22\n", "127.0.0.1 127.0.0.2"),
    ("# lab\nweb[1-2]  db.lan\n", "web1 web2 db.lan"),
  ])
  func readsRangesAndHostsOnOneLine(_ list: String, _ names: String) throws {
    #expect(try HostSelection(list.utf8).names?.joined(separator: " ") == names)
  }

  @Test(arguments: [
    ("web1 db", "space-separated list"), ("web1 127.0.0.1", "space-separated list"),
    ("web1 rack1\nweb2 rack2", "space-separated list"), ("No hosts found.", "space"),
    ("name role\nweb1 db", "separated by spaces"), ("web[3-1]", "host range"),
    ("a[1-200]b[1-200]", "host range"),
    ("web[1-99999999999]", "host range"), ("web[01:03]", "web[01-03]"),
    ("name\nweb[1-3]", "range of hosts"), ("web1 rack1", "space-separated list"),
    ("web[1-2] rack1", "space-separated list"), ("web01.lan 22.04", "space-separated list"),
    ("127.0.0.[01-03]", "leading zero"), ("web[01-03],db1", "one range per line"),
    ("web[a-c]", "host range"), ("127.0.0.[08-10]", "host range"),
    ("ada@127.0.0.[255-256]:22", "host range"),
  ])
  func namesWhatItRefuses(_ text: String, _ cause: String) throws {
    let found = try HostSelection(text.utf8)
    #expect(found.binding == nil && found.messages.contains(cause), "\(found.messages)")
  }

  @Test(arguments: [
    ("name,IP Address\na,127.0.0.1", true), ("name,fqdn\na,a.lan", true),
    ("name,wg\na,127.0.0.1\nb,127.0.0.2/8", true),
    ("name,address,ip\na,a,127.0.0.1", false), ("name,gateway\na,127.0.0.1\nb,127.0.0.1", false),
    ("name,ip\n127.0.0.1,127.0.0.2", false), ("name,mac address\na,02:00:00:00:00:01", false),
    ("name,email address\na,ada@example.com", false), ("name,ip\na,", false),
    ("name,ilo_ip\na,127.0.0.1", false), ("name,dns\na,127.0.0.53\nb,127.0.0.53", false),
    ("name,PrivateIpAddress\na,127.0.0.1", true),
    ("name,host os\na,Ubuntu-22.04\nb,Debian-12.1", false), ("name,host name\na,a.lan", true),
    ("name,IP Address,port\na,127.0.0.1,2201\nb,127.0.0.1,2202", true),
  ])
  func warnsOfAnUnusedAddress(_ table: String, _ warns: Bool) throws {
    let found = try HostSelection(table.utf8)
    #expect(found.codes == (warns ? [.unusedAddress] : []), "\(found.messages)")
    // Only a guess from the values lets the run start.
    #expect((found.binding == nil) == (warns && !table.contains("wg")))
  }

  @Test(arguments: [("host_type", "t3.micro", "m5.large"), ("kernel", "5.15.0.91", "5.15.0.92")])
  func theColumnThatIsNamedLikeAnAddressGetsTheWarning(_ other: String, _ a: String, _ b: String)
    throws
  {
    let found = try HostSelection(
      "name,\(other),ip\na,\(a),127.0.0.2\nb,\(b),127.0.0.3".utf8,
      body: "step s on g { check `echo \"$host_\(other)\"` }")
    #expect(found.messages.contains("the column `ip` is not used"), "\(found.messages)")
  }

  @Test(
    arguments: ["ip", "private_ip", "ssh_host", "IP:Port"],
    ["127.0.0.2:22", "[::1]:2222", "a.lan:22"])
  func anAddressWithAPortMustBeSplit(_ heading: String, _ cell: String) throws {
    let found = try HostSelection("name,\(heading)\na,\(cell)".utf8)
    #expect(found.codes == [.unusedAddress], "\(found.messages)")
    #expect(found.messages.contains("move their ports to a column `port`"), "\(found.messages)")
    #expect(try HostSelection("name,listen_address\na,\(cell)".utf8).codes == [])
  }

  @Test func anAddressThatTheRunbookReadsIsUsed() throws {
    #expect(
      try HostSelection(
        "name,ip\na,127.0.0.1".utf8, body: "step s on g { check `echo \"$host_ip\"` }"
      ).codes == [])
  }

  @Test(arguments: [("c", "c++"), ("db-11", "db-1-1"), ("db", "lb")])
  func differentValuesAreNoNearMisses(_ text: String, _ other: String) throws {
    #expect(
      try HostSelection("name,role\na,\(text)\nb,\(other)".utf8, where: "role == \"\(text)\"").codes
        == [])
  }

  @Test func aTokenFileIsNotQuoted() throws {
    let found = try HostSelection("hidden99\n".utf8, where: #"name == "hidden""#)
    #expect(found.codes == [.emptyGroup] && !found.messages.contains("hidden99"))
  }

  @Test(arguments: [
    (#"tags != "prod""#, "PROD", "letter case"), (#"not tags in "a prod""#, "Prod", "letter case"),
    (#"not "prod" in tags"#, "prod,eu", "commas"), (#"tags != "prod""#, "production", "you mean"),
    (#"tags != "web""#, "web.", "punctuation"), (#"not "web" in tags"#, "eu “web”", "punctuation"),
    (#"not tags in ["web", "db"]"#, "web.", "punctuation"),
    (#"tags != "db-main""#, "db main", "spacing"), (#"tags != "web""#, "w\u{200B}eb", "invisible"),
  ])
  func warnsOfNearMisses(_ filter: String, _ cell: String, _ cause: String) throws {
    let table = "name\ttags\na\t\(cell)\n".utf8
    let inGroup = try HostSelection(table, where: filter)
    let inStep = try HostSelection(table, body: "step s on g where \(filter) { check `true` }")
    for found in [inGroup, inStep] {
      #expect(found.codes == [.nearMiss] && found.messages.contains(cause), "\(found.messages)")
      #expect((found.binding != nil) == (cause == "you mean"))
    }
  }

  @Test func aFilterMayNameBothSpellings() throws {
    let table = "name,role\na,Primary\nb,primary\nc,replica".utf8
    let found = try HostSelection(table, where: #"not role in ["primary", "Primary"]"#)
    #expect(found.names == ["c"] && found.codes == [])
  }
}
