import Foundation
import Testing

@testable import Harness

/// `new --from` on Markdown pages.
@Suite struct MarkdownPageTests {
  private let place: Workplace

  init() throws { place = try Workplace() }

  /// The draft without indentation, once it has passed `check` and `format --check`.
  @discardableResult
  private func draft(_ page: String, as file: String = "page.md") async throws -> String {
    try place.write(file, page)
    let made = try await place.shell(
      """
      "$reprise" new r --from \(file) >told 2>&1 </dev/null &&
        "$reprise" check runbooks/r*.runbook >>told 2>&1 && "$reprise" format --check >>told 2>&1 &&
        sed 's/^ *//' runbooks/r.runbook || { cat told; exit 1; }
      """)
    try #require(made.status == 0, "\(made.text)")
    return made.text
  }

  /// The lines of all `run` code.
  private func code(_ draft: String) -> [String] {
    draft.matches(of: /(?m)^run (?:```\n((?s:.*?))\n```|`(.*)`)$/)
      .flatMap { ($0.1 ?? $0.2 ?? "").split(separator: "\n").map(String.init) }
  }

  private func read(_ file: String) async throws -> String {
    try await place.shell("cat \(file)").text
  }

  @Test(arguments: ["page.md", "page", "- < page"])
  func proseIsNotRun(_ source: String) async throws {
    let page = "# Restart redis\n\nCheck the role first.\n\n```sh\nredis-cli role\n```\n"
    for file in ["page", "page.md"] { try place.write(file, page) }
    let made = try await place.shell(
      "\"$reprise\" new r --from \(source) && sed 's/^ *//' runbooks/r.runbook")
    #expect(code(made.text) == ["redis-cli role"], "\(made.text)")
    #expect(made.text.contains("runbook r \"Restart redis\""))
    #expect(made.text.contains("how to undo it (`rollback`): redis-cli-role"))
  }

  @Test func theDraftDoesWhatThePageSays() async throws {
    try await draft(
      #"""
      ---
      title: Everything
      ---
      ## Préparer
      1. Make room:

         ~~~console
         $ mkdir <work dir>
         $ BASE=$PWD/<work dir>
         $ FILE="$BASE/list"   # the result
         $ cd "$BASE"
         ~~~
      2. Run `touch marker`.

      > ~~~bash
      > export COUNT=$(echo x >> calls; wc -l < calls)
      > say() { echo "$@" >> "$FILE"; }
      > say '{{ word }}' \
      >   YOUR_NAME "${REGION}"
      > ~~~

      ## Préparer
      <pre>cat &gt;&gt; "$FILE" &lt;&lt;END
      $ not a prompt, $COUNT, &lt;word&gt;
      END</pre>

          sh -c 'echo $COUNT' >> "$FILE"

      ## 日本語
      ~~~sh
      test -e marker
      echo $? >> "$FILE"
      ~~~
      If the list is wrong, remove it:
      ~~~sh
      rm "$FILE"
      ~~~
      ## Rollback
      ### Files
      ~~~sh
      rm "$FILE"
      ~~~
      """#)
    let ran = try await place.reprise(
      "run", "r", "--input", "work_dir=a b", "--input", "word=it's; *", "--input", "name=ada",
      "--input", "region=eu", "--answer", "do_if_list_is_wrong=false")
    try #require(ran.status == 0, "\(ran.text) \(ran.errorText)")
    #expect(
      try await read("runbooks/a*/list") == "it's; * ada eu\n$ not a prompt, 1, it's; *\n1\n0\n")
    #expect(try await read("runbooks/a*/calls") == "x\n")
    let undone = try await place.reprise(
      "run", "r-rollback", "--input", "work_dir=a b", "--input", "count=1")
    #expect(undone.status == 0, "\(undone.text) \(undone.errorText)")
    #expect(try await place.shell("test -e runbooks/a*/list").status == 1)
  }

  @Test(arguments: [(true, "test\nb\nc\nd\ne\n"), (false, "live\ne\n")])
  func anAnswerGovernsAllThatDependsOnIt(_ answer: Bool, _ expected: String) async throws {
    try await draft(
      """
      ~~~sh
      mkdir sub
      LOG=$PWD/log
      KIND=live
      ~~~
      If testing:
      ~~~sh
      KIND=test
      cd sub
      ~~~
      Check if it is right:
      ~~~sh
      echo $KIND >> "$LOG"
      touch here
      ~~~
      If broken:

      1. Run `echo b >> "$LOG"`.
      2. Go on:
         ~~~sh
         echo c >> "$LOG"
         ~~~

      At last:
      ~~~sh
      echo d >> "$LOG" # if slow
      echo e >> "$LOG"
      ~~~
      ## Rollback
      ~~~sh
      rm here
      ~~~
      """.replacing("$PWD", with: try await place.shell("printf %s \"$PWD\"").text))
    let answers = ["do_if_testing", "do_if_broken", "do_echo_d_log_if"].flatMap {
      ["--answer", "\($0)=\(answer)"]
    }
    let ran = try await place.shell("\"$reprise\" run r " + answers.joined(separator: " "))
    try #require(ran.status == 0, "\(ran.text)")
    #expect(try await read("log") == expected)
    let marker = answer ? "runbooks/sub/here" : "runbooks/here"
    #expect(try await place.shell("test -e \(marker)").status == 0)
    let undone = try await place.reprise("run", "r-rollback", "--input", "do_if_testing=\(answer)")
    #expect(undone.status == 0, "\(undone.text) \(undone.errorText)")
  }

  @Test func aHostWithoutAnInventoryGetsOne() async throws {
    let text = try await draft("~~~sh\nssh -p 2222 root@127.0.0.9\ntouch /a\n~~~")
    #expect(text.contains("step touch-a on only_127_0_0_9"), "\(text)")
    #expect(try await read("runbooks/r.hosts").hasSuffix("127.0.0.9\t127.0.0.9\troot\t2222\n"))
    #expect(try await read("told").contains("where the page leaves root@127.0.0.9:2222"))
  }

  @Test(arguments: [
    ("word\n", 60_000, "larger than 256 KiB"), ("a", 9_000, "line 1 of the page"),
    ("1. Go\n", 501, "more than 500 steps"), (">", 8_000, "no commands and no instructions"),
    ("# Title\n\0", 1, "is not text"),
  ])
  func refuses(_ piece: String, _ count: Int, _ reason: String) async throws {
    try place.write("page.md", String(repeating: piece, count: count))
    let made = try await place.reprise("new", "r", "--from", "page.md")
    #expect(made.status == 64 && made.errorText.contains(reason), "\(made.errorText)")
    #expect(try await place.shell("ls runbooks").text == "")
  }
}
