import RunbookPlan
import Testing

@Suite("Items of --json and of the API")
struct JSONRecordTests {
  private enum Shape: Encodable {
    case dot
    case box(sides: [[Int]])
  }

  private struct Sample: JSONRecord {
    var zebra = "a\"b"
    var absent: Int?
    var shapes = [Shape.box(sides: [[1, 2], []]), .dot]
    var holes = [nil, true]
    var apple = -1
  }

  @Test func fieldsKeepTheirOrderAndNesting() {
    #expect(
      Sample().json
        == #"{"zebra":"a\"b","shapes":[{"box":{"sides":[[1,2],[]]}},{"dot":{}}],"holes":[null,true],"apple":-1}"#
    )
  }
}
