import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookReport

/// The tree has no arrows: what waits for what stands in words.
@Suite struct GraphTests {
  @Test func theTreeSaysWhatABranchWaitsForAndWhatOnlyRollsBack() throws {
    let plan = try TestRunbook(
      """
      parallel {
        step first on db { run `first` no rollback "a test" }
        step second on db after first { run `second` no rollback "a test" }
        step third after first, second { rollback `undo` }
      }
      step last { check `last` }
      """
    ).plan
    let text = PlanGraph(plan).tree.golden
    #expect(
      text == """
        test
          parallel
            first                     on db
            second                    on db · after first
            third                     rollback only · after first, second
          last                        read-only
        """)
  }
}
