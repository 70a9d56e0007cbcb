import Foundation
import Testing

@testable import Harness

/// `check` has shell code parsed by the shells of this machine.
@Suite("What shells say of a runbook's code")
struct ShellReviewTests {
  private func check(_ body: String) async throws -> RepriseProcess.Result {
    let place = try Workplace()
    try place.writeRunbook("work", body)
    return try await place.reprise("check")
  }

  @Test func aTypingErrorInARollbackIsFoundWhereItStands() async throws {
    let steps = (0..<40).map {
      "step s\($0) { run `echo \($0)` rollback `if true; then echo undo \($0); fi` }\n"
    }.joined()
    let checked = try await check(
      steps + """
        step broken {
          run `echo it; # a comment`
          rollback ```
            # undoes it
            if true; then
              echo undone
            done
          ```
        }
        step bash {
          check ```
            #!/bin/bash
            a=(1 2 3); test "${a[0]}" = 1
          ```
        }
        """)
    #expect(checked.status == 65, "\(checked.text)")
    #expect(checked.text.matches(of: /error\[/).count == 1, "\(checked.text)")
    #expect(checked.text.contains("error[R316]: `sh` can't parse this code: "), "\(checked.text)")
    #expect(checked.text.contains("runbooks/work.runbook:48:"), "\(checked.text)")
    #expect(checked.text.contains("| " + "    done\n"), "\(checked.text)")
  }

  @Test(.enabled(if: FileManager.default.fileExists(atPath: "/usr/bin/shellcheck")))
  func whatShellcheckCannotParseIsFoundWhereItStandsAndTheRestIsChecked() async throws {
    let checked = try await check(
      """
      input file = "/etc/hosts"
      step before { check `echo "$file"` }
      step odd { check `if [ "$file" = 1 -a ]; then echo it; fi` }
      step after { check `echo $file` }
      """)
    #expect(checked.status == 0, "\(checked.text)")
    let places = checked.text.matches(of: #/work.runbook:([0-9]+):/#).map { String($0.1) }
    #expect(places == ["4", "5"], "\(checked.text)")
  }

  @Test(.enabled(if: FileManager.default.fileExists(atPath: "/usr/bin/shellcheck")))
  func oneScriptsVariablesAreNotBlamedOnAnother() async throws {
    let checked = try await check(
      """
      input state = "up"
      input names = "a"
      step sets { check `echo 1 | { read -r state; test -n "$state"; }` }
      step reads { check `echo "$state"` }
      step array {
        check ```
          #!/bin/bash
          names=(a b); echo "${names[0]}"
        ```
      }
      step text {
        check ```
          #!/bin/bash
          echo "$names"
        ```
      }
      step loses { check `echo 1 | read -r lost; echo "$lost"` }
      """)
    #expect(checked.status == 0, "\(checked.text)")
    let places = checked.text.matches(of: #/work.runbook:([0-9]+):/#).map { String($0.1) }
    #expect(places == ["18", "18"], "\(checked.text)")
  }

  @Test func moreCodeThanShellcheckIsGivenIsTold() async throws {
    let lines = String(repeating: "# a long comment that says nothing\n", count: 6000)
    let checked = try await check("step one { check ```\n\(lines)true\n```\n}")
    #expect(checked.status == 0, "\(checked.text)")
    #expect(
      checked.errorText.contains("shellcheck skipped 205 KiB"), "\(checked.errorText)")
  }

  @Test func aFileForAnUploadThatIsNotThereIsAWarning() async throws {
    let upload = #"step put { upload "nosuch.tar" to "/srv/app.tar" }"#
    let checked = try await check(upload)
    #expect(checked.status == 0, "\(checked.text)")
    #expect(checked.text.contains("warning[R318]"), "\(checked.text)")
    // A step before it may make the file.
    let built = try await check("step build { run `make` no rollback \"a test\" }\n" + upload)
    #expect(built.text.contains("no errors"), "\(built.text)")
  }

  @Test(.enabled(if: FileManager.default.fileExists(atPath: "/usr/bin/shellcheck")))
  func whatShellcheckFindsIsAWarning() async throws {
    let checked = try await check(
      """
      input file = "/etc/hosts"
      inventory "servers.tsv"
      hosts db where name != ""
      step look {
        check ```
          for host in $db; do echo "$host"; done
          printf '%s\\n' $db_addresses > /dev/null
          found=$(cat "$file")
          echo $found
        ```
      }
      """)
    #expect(checked.status == 0, "\(checked.text)")
    #expect(checked.text.matches(of: /warning\[R317\]/).count == 1, "\(checked.text)")
    #expect(checked.text.contains("SC2086"))
    #expect(checked.text.contains("echo $found"))
  }
}
