import Testing

@testable import Harness

@Suite("What depends on a repeated answer at second hand")
struct ChainedAnswerTests {
  private static let question = #"input db = "one" step q { ask n: int "Days in $db?" } "#
  private static let again = "resume --adopt --yes --input db=two --rerun q"

  private func phase(when condition: String) -> String {
    """
    phase p when \(condition) {
      step prepare { run `touch HERE/prepared` no rollback "a test" }
      step go { confirm "Go on?" }
      step finish { run `touch HERE/finished` no rollback "a test" }
    }
    """
  }

  @Test func aSecondQuestionsNewAnswerIsUsedThroughout() async throws {
    try await Workplace().expect(
      Self.question + #"""
        step second { ask m: int "How many of $n?" }
        step derive { output cut from `echo "$m"` }
        step go { confirm "Go on?" }
        step act { run `echo "$n $m $cut" > HERE/used` no rollback "a test" }
        """#,
      #"""
      ends 75 run work --answer n=3 --answer m=1; ends 75 \#(Self.again) --answer n=30
      ends 75 resume --approve go; "$reprise" resume --answer m=20 < /dev/null || ends 0 resume --approve go
      has used '30 20 20\n'
      """#)
  }

  @Test(arguments: [(4, 75), (0, 1)])
  func aPhaseStopsOnlyForTheAnswer(answer: Int, status: Int) async throws {
    try await Workplace().expect(
      Self.question
        + "step look { output broken: bool from `test -e HERE/prepared && echo false || echo true` lasting }"
        + phase(when: "n > 0 and broken"),
      "ends 75 run work --answer n=3; ends \(status) \(Self.again) --answer n=\(answer) --approve p/go"
        + (status == 75 ? "; ends 0 resume --approve p/go; [ -e finished ]" : "")
    )
  }

  @Test func aLastingOutputThatThePhaseHasChangedIsNotBlamedOnTheAnswer() async throws {
    try await Workplace().expect(
      Self.question
        + #"step look { output todo: bool from `[ "$n" -gt 0 -a ! -e HERE/prepared ] && echo true || echo false` lasting }"#
        + phase(when: "todo"),
      """
      ends 75 run work --answer n=3; ends 75 \(Self.again) --answer n=4 --approve p/go
      ends 0 resume --approve p/go; [ -e finished ]
      """
    )
  }

  @Test func aLastingOutputPassesOnTheNewAnswer() async throws {
    try await Workplace().expect(
      Self.question
        + #"step look { output wanted: bool from `[ "$n" -gt 0 ] && echo true || echo false` lasting }"#
        + phase(when: "wanted"),
      "ends 75 run work --answer n=3; ends 1 \(Self.again) --answer n=0 --approve p/go; [ ! -e finished ]"
    )
  }
}
