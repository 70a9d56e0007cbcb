import Foundation
import Testing

@testable import Harness

/// `shell is`, with the shells of this machine.
@Suite("The shell that runs the code")
struct ShellSettingTests {
  private func workplace(site: String, profile: String = "", _ body: String) throws -> Workplace {
    let place: Workplace = try Workplace()
    try place.write("runbooks/site.runbook", site)
    try place.write("home/.bash_profile", profile)
    try place.write("runbooks/data", "rows\n")
    try place.writeRunbook("work", body.replacing("HERE", with: place.directory + "/runbooks"))
    return place
  }

  private func run(_ place: Workplace) async throws -> (status: Int, text: String) {
    try await place.shell(#"HOME=$PWD/home "$reprise" run work --yes"#)
  }

  private func read(_ name: String, _ place: Workplace) -> String? {
    try? String(contentsOfFile: "\(place.directory)/runbooks/\(name)", encoding: .utf8)
  }

  private let drop: String = #" step drop { run `rm data` no rollback "a test" }"#

  @Test(
    arguments: [#"shell is "bash""#, #"shell is "bash" login"#],
    [
      "run `false | gzip > backup` rollback `true`",
      "run `size=$(false; echo 0)` rollback `true`",
      #"write "HERE/a" { content `false | head -n 1` }"#,
      #"write "HERE/a" { content "" validate `false "$1" | cat` }"#,
      #"write "HERE/a" { content "" } apply `false | cat`"#,
      "output size from `false | wc -c`",
    ])
  func aFailureAnywhereKeepsTheData(_ site: String, _ forms: String) async throws {
    let place: Workplace = try workplace(site: site, "step backup { \(forms) }" + drop)
    let result = try await run(place)
    #expect(result.status == 1 && !result.text.contains("warning"), "\(result.text)")
    #expect(read("data", place) == "rows\n")
  }

  @Test func aProfileGivesItsSettingsAndDisturbsNothing() async throws {
    let place: Workplace = try workplace(
      site: #"shell is "bash" login"#,
      profile: """
        echo "Welcome $unset_name"; false; cd /; set -- other
        export TOOL=tool version=theirs; IFS=:
        greet() { echo hello; }
        exec true
        """,
      #"""
      input version = "it's ours"
      step look { output seen from `words="$TOOL  $version"; echo "$(greet)" $words` }
      step save { write "HERE/a" { content `echo "$seen"; cat data` validate `cp "$1" HERE/b` } }
      step own {
        run ```
          #!/bin/sh
          echo "${TOOL:-none}" > c
        ```
        no rollback "a test"
      }
      """#)
    let result = try await run(place)
    #expect(result.status == 0, "\(result.text)")
    #expect(read("a", place) == "hello tool it's ours\nrows\n")
    #expect(read("b", place) == read("a", place))
    #expect(read("c", place) == "none\n")
  }

  @Test func aProfileThatExitsFailsTheStep() async throws {
    let place: Workplace = try workplace(site: #"shell is "bash" login"#, profile: "exit 0", drop)
    let result = try await run(place)
    #expect(result.status == 1 && result.text.contains("a login profile ended"), "\(result.text)")
    #expect(read("data", place) == "rows\n")
  }

  @Test(.enabled(if: geteuid() == 0, "needs root: another user"))
  func anotherUserOnAHostHasTheShell() async throws {
    try await Site.run(hosts: 1) { site in
      try site.writeRunbook(
        "work",
        """
        shell is "bash" login
        step good on all { as "nobody" check `[[ $(id -un) = nobody && $host = h1 ]]` }
        step mark on all { run `touch "$marks/good"` no rollback "a test" }
        step bad on all { as "nobody" run `false | cat` no rollback "a test" }
        step after on all { run `touch "$marks/bad"` no rollback "a test" }
        """)
      let result = try await site.reprise("run", "work")
      #expect(try site.shell("ls marks") == "good\n", "\(result.bothStreams)")
    }
  }

  @Test func eachRunbookIsParsedByItsOwnShell() async throws {
    let place: Workplace = try workplace(site: #"shell is "bash""#, "use arrays")
    try place.write(
      "runbooks/parts/arrays.runbook", #"part arrays { step a { check `a=(1); test "${a[0]}"` } }"#)
    try place.writeRunbook("plain", #"shell is "sh" use arrays"#)
    let result = try await place.reprise("check")
    #expect(result.text.contains("work.runbook: no errors"), "\(result.text)")
    #expect(result.text.contains("error[R342]"), "\(result.text)")
  }

  @Test func aStoppedRunKeepsItsShellUntilAnotherIsAdopted() async throws {
    let place: Workplace = try workplace(
      site: #"shell is "bash""#,
      "step backup { run `test -z \"${BASH-}\"` no rollback \"a test\" }" + drop)
    #expect(try await place.reprise("run", "work").status == 1)
    try place.write("runbooks/site.runbook", "")
    #expect(try await place.reprise("resume", "work", "--original").status == 1)
    #expect(read("data", place) == "rows\n")
    let adopted = try await place.reprise("resume", "work", "--adopt", "--yes")
    #expect(adopted.bothStreams.contains("shell is"), "\(adopted.bothStreams)")
    #expect(read("data", place) == nil)
  }
}
