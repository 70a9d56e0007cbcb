import Testing

@testable import RunbookPlan

@Suite struct JSONReaderTests {
  @Test(
    arguments: [
      ("0", .int(0)), ("-7", .int(-7)), ("999999999999999999", .int(999_999_999_999_999_999)),
      ("9223372036854775807", .int(.max)), ("9223372036854775808", .number("9223372036854775808")),
      ("1.5e3", .number("1.5e3")), (#""""#, ""), (#""é\n\u0041""#, "é\nA"),
      (#" [[], {}, [1, {"a": [null]}], true] "#, [[], [:], [1, ["a": [.null]]], true]),
    ] as [(String, JSON)])
  func readsValues(_ text: String, _ expected: JSON) throws {
    #expect(try JSONReader.parse(text.utf8) == expected)
  }

  @Test(arguments: [
    ("\"", 1, "unterminated string"), ("\"a\tb\"", 2, "unescaped control character"),
    ("{1:2}", 1, "expected a string"), ("[1-]", 1, "expected a value"),
    ("1 2", 2, "more than one value"),
  ])
  func namesTheFirstError(_ text: String, _ offset: Int, _ reason: String) {
    #expect(throws: JSONSyntaxError(offset: offset, reason: reason)) {
      try JSONReader.parse(text.utf8)
    }
  }

  @Test func findsAMemberByItsMeaningAndOnlyAtItsOwnLevel() throws {
    let text = #"{"a": {"key": 1, "deep": [{"key": 2}]}, "b": "key", "k\u0065y": 3, "key": 4}"#
    let found = try Array(text.utf8).withUnsafeBytes { bytes in
      try JSONReader.read(bytes) { json in
        [json.member("key")?.int, json.member("a")?.member("key")?.int, json.member("deep")?.int]
      }
    }
    #expect(found == [3, 1, nil])
  }
}
