import Testing

@testable import Harness

@Suite("Results that are read again at each stop")
struct FreshResultTests {
  private static let look =
    "step look { output state from `cat HERE/mark 2> /dev/null || echo untouched` fresh result } "

  @Test(arguments: [("true", 0), ("false", 1)])
  func describesTheEnd(_ ending: String, status: Int) async throws {
    try await Workplace().expect(
      Self.look + "step act { run `echo changed > HERE/mark; \(ending)` no rollback \"a test\" }",
      """
      ends \(status) run work; grep -x changed said; if grep 'Before\\|untouched' said; then exit 1; fi
      ends 0 show; [ "$(head -n 1 said)" = changed ]
      """)
  }

  @Test func describesAQuestionAndARollback() async throws {
    try await Workplace().expect(
      Self.look + """
        step act { run `echo changed > HERE/mark` rollback `echo undone > HERE/mark` }
        step go { confirm "The step saw $state." }
        """,
      """
      ends 75 run work; grep -x changed said; grep 'The step saw untouched' said
      ends 0 rollback work --yes; grep -x undone said; if grep Before said; then exit 1; fi
      """)
  }

  @Test func oneThatCanNotBeReadAgainIsNotShown() async throws {
    try await Workplace().expect(
      """
      step look { output state from `test ! -e HERE/broken && echo fine` fresh result }
      step act { run `touch HERE/broken` no rollback "a test" }
      """, "ends 0 run work; if grep fine said; then exit 1; fi")
  }

  @Test(arguments: [
    (
      #"run `touch HERE/broken` no rollback "a test""#,
      "unknown (the default: state could not be read again)"
    ), ("check `true`", "fine"),
  ])
  func itsDefaultStandsForOneThatCanNotBeReadAgain(_ act: String, shown: String) async throws {
    try await Workplace().expect(
      """
      step look { output state = "unknown" from `test ! -e HERE/broken && echo fine` fresh result }
      step act { \(act) }
      """, "ends 0 run work; ends 0 show; [ \"$(head -n 1 said)\" = '\(shown)' ]")
  }

  @Test(arguments: [
    ("state", "check `true`", 0, 2), ("state", #"check state == """#, 1, 3), ("state", "", 0, 3),
    ("other", "check `true`", 0, 3), ("state", "check `true` } step more { check `true`", 0, 3),
  ])
  func aSuccessShowsWhatItsLastStepChecked(
    _ name: String, check: String, status: Int, shown: Int
  ) async throws {
    let place = try Workplace()
    let count = "echo >> \(place.directory)/looks; echo look $(wc -l < \(place.directory)/looks)"
    try await place.expect(
      "step look { output state from `\(count)` fresh result } use outer",
      """
      mkdir -p runbooks/parts; echo 'part outer { use inner }' > runbooks/parts/outer.runbook
      echo 'part inner { step judge { output \(name) from `\(count)` result \(check) } }' \\
        > runbooks/parts/inner.runbook
      ends \(status) run work; grep -x 'look \(shown)' said; [ "$(wc -l < looks)" = \(shown) ]
      if grep -x 'look 1' said; then exit 1; fi
      """)
  }

  @Test func needsAReadOnlyStep() async throws {
    try await Workplace().expect(
      #"step act { run `true` output state from `true` fresh no rollback "a test" }"#,
      "ends 65 check work; grep 'a `fresh` output needs a read-only step' said")
  }

  @Test func aQuestionKeepsItsLines() async throws {
    try await Workplace().expect(
      #"step look { output loss from `printf 'a\nb'` } step go { confirm "Go on?\n$loss" }"#,
      #"""
      ends 75 run work; grep -A 2 'go: Go on?$' said | tail -n 2 > lines; has lines '    a\n    b\n'
      ends 0 plan work; grep -A 2 'would ask: Go on?$' said | tail -n 2 > lines; has lines '      a\n      b\n'
      """#)
  }

  @Test func aLongPlanFitsAScreen() async throws {
    let steps = (1...15).map { #"step s\#($0) { run `true` no rollback "a test" }"# }
    try await Workplace().expect(
      #"step go { confirm "Go on?" } "# + steps.joined(separator: "\n")
        + #" step last { run `true` point of no return "gone" }"#,
      """
      ends 0 plan work; [ "$(wc -l < said)" -lt 12 ]; grep 'would ask: Go on' said
      grep 'then: 15 steps, from s1 to s15' said; grep 'point of no return: gone' said
      ends 0 plan work --full; [ "$(grep -c 'would run$' said)" -ge 16 ]
      """)
  }
}
