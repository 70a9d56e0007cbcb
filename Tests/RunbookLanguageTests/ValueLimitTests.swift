import Testing

@testable import RunbookCore

@Suite struct ValueLimitTests {
  @Test(arguments: [0, 1])
  func aLongInputIsRefusedBeforeTheRun(_ excess: Int) throws {
    let found = try HostSelection(
      "a".utf8, body: "input x: string step s on g { check `test -n \"$x\"` }",
      inputs: ["x": String(repeating: "x", count: 96 * 1024 + excess)])
    #expect(found.codes == (excess == 0 ? [] : [.tooLarge]))
  }

  @Test func aLargeGroupIsRefusedOnlyWhereItIsReadWhole() throws {
    let table =
      "name\n" + (1...1_000).map { String(repeating: "h", count: 100) + "\($0)\n" }.joined()
    let step = "step s on g { check `echo $g` }"
    #expect(try HostSelection(table.utf8, body: step).codes == [.tooLarge])
    #expect(try HostSelection(table.utf8, body: "rolling g by 9 { \(step) }").codes == [])
    #expect(try HostSelection(table.utf8).codes == [])
  }

  @Test func longChainsOfGroupsAreRefused() throws {
    let children = (0..<5_000).map { #""g\#($0)": {"hosts": ["h"], "children": ["g\#($0 + 1)"]}"# }
    #expect(
      try HostSelection("{\(children.joined(separator: ","))}".utf8).codes == [.inventoryFormat])
    let chain = (0..<100).map { "hosts g\($0 + 1) in g\($0) from output o\n" }.joined()
    let body = """
      step a { output o from `echo h` }
      hosts g0 in g from output o
      \(chain) step s on g100 { check `true` }
      """
    #expect(try HostSelection("h".utf8, body: body).codes == [.tooLarge])
  }
}
