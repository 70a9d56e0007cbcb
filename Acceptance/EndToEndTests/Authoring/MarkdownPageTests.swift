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

  @Test(arguments: [
    "# Prepare\n\n## Then\ntouch a\n",
    "# Notes\ncat > a <<END\n```\nRead this first.\n```\nEND\ntouch a\n",
  ])
  func aScriptStaysAScript(_ script: String) async throws {
    let text = try await draft(script, as: "notes")
    #expect(code(text).last == "touch a" && !text.contains("phase"), "\(text)")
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

  @Test(arguments: [
    ("console", "$ touch a\ncreated a\n$ touch b", ["touch a", "touch b"]),
    ("", "# touch a\ndone", ["touch a"]),
    ("sh", "# touch a\ntouch b", ["touch b"]),
    ("sh", "touch a\nThen restart the server.\nmaster", ["touch a"]),
    ("text", "$ touch \\\n> a", ["touch \\", "a"]),
    ("sh", "sort <in >out", ["sort <in >out"]),
    (
      "sh", "docker rm $(docker ps -f '{{.ID}}' | tr -d '{{end}}')",
      ["docker rm $(docker ps -f '{{.ID}}' | tr -d '{{end}}')"]
    ),
  ])
  func findsTheCommands(_ language: String, _ block: String, _ commands: [String]) async throws {
    let text = try await draft("~~~\(language)\n\(block)\n~~~")
    #expect(code(text).filter { !$0.hasPrefix("# shellcheck") } == commands, "\(text)")
  }

  @Test(arguments: [
    ("", "sql", "select 1;\ndrop table t;"), ("", "yaml", "a: 1\nrm: b"),
    ("", "", "postgres=# drop table t;\nDROP TABLE"), ("", "console", "redis> flushall\nOK"),
    ("", "sh", "psql -U app\nselect 1;\ntruncate t;"), ("", "", "reticulate splines\nslowly"),
    ("", "sh", "for f in a b; do\nrm f"), ("", "sh", "# rm -r /srv/a"),
    ("", "sh", "cat > a <<'END'\n<name>\nEND"), ("", "sh", "rm –rf a"),
    ("Never run this:", "sh", "rm -r a"), ("Add the following to the profile:", "sh", "rm -r a"),
  ])
  func showsWholeWhatItCannotRun(_ sentence: String, _ language: String, _ block: String)
    async throws
  {
    let text = try await draft("\(sentence)\n\n~~~\(language)\n\(block)\n~~~")
    let shown = block.trimmingPrefix("# ").replacing("\n", with: "\\n")
    let question = sentence.hasPrefix("Never") ? "Continue?" : "Is it done?"
    #expect(code(text) == [] && text.contains("\\n\(shown)\\n\(question)"), "\(text)")
  }

  @Test(arguments: [
    "Do not run this. It wipes the disk:\n~~~sh\nrm -r a\n~~~",
    "Do NOT delete it with:\n~~~sh\nrm -r a\n~~~", "Avoid:\n~~~sh\nrm -r a\n~~~",
    "If 1 leads:\n~~~sh\nssh db-1\n~~~\nOtherwise:\n~~~sh\nssh db-2\n~~~\nClean up:\n~~~sh\nrm -r a\n~~~",
    "Never run these:\n\n1. `rm -r a`",
    "Never run these:\n~~~sh\nrm -r b\n~~~\n~~~sh\nrm -r a\n~~~",
    "## What not to do\n~~~sh\nrm -r a\n~~~",
    "~~~sh\n# never do this\nrm -r a\n~~~",
    "~~~sh\nrm -r a # do not run in production\n~~~",
    "1. ~~`rm -r a`~~",
    "You should see:\n~~~sh\nrm -r a\n~~~",
    "~~~sh\ncat job\n#!/bin/sh\nrm -r a\n~~~",
    "~~~sh\nwhich rm\n/bin/rm\n~~~",
    "~~~sh\nrm logs if needed\n~~~",
    "These are restarted:\n\n1. `rm`",
  ])
  func runsOnlyWhatThePageOrders(_ page: String) async throws {
    let text = try await draft(page)
    #expect(!code(text).contains { $0.hasPrefix("rm") || $0.hasPrefix("/bin/rm") }, "\(text)")
    #expect(text.contains(/confirm .*rm/), "\(text)")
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

  @Test func anOptionalLoginTakesNoOtherCommandsAlong() async throws {
    let text = try await draft(
      """
      ## Troubleshooting
      ~~~sh
      ssh 127.0.0.8
      touch /a
      ~~~
      ## Finish
          touch /b
      If it lags, `ssh 127.0.0.9`.

          touch /c
      Mark it:

          touch /d
      """)
    #expect(text.contains("step touch-b {"), "\(text)")
    #expect(text.contains(/step touch-d .* on only_127_0_0_9 when do_if_it_lags/), "\(text)")
  }

  @Test(arguments: [
    ("Do not run this on the primary:\n\n    rm -r a\n\n## Next\n\n    touch /b", "step touch-b {"),
    ("~~~sh\nsudo systemctl reboot\n~~~", "Is it done?"),
    ("~~~sh\ntouch /b\n# Look at it\n~~~", "// Look at it"),
    ("On db1:\n\n    touch /b", " on only_db1 {"),
    ("~~~sh\n# if it hangs\nkill 12\n\n# start again\ntouch /b\n~~~", " when do_start_again {"),
    ("~~~sh\ntouch [FILE_NAME] /b[A-Z]\n~~~", #"touch "${file_name}" /b[A-Z]"#),
    ("~~~sh\n/opt/bin/redis-cli -h 127.0.0.1\n~~~", "Is it done?"),
  ])
  func wordingDecidesWhereAndWhetherACommandRuns(_ page: String, _ expected: String) async throws {
    let text = try await draft(page)
    #expect(text.contains(expected), "\(text)")
  }

  @Test func valuesLeftToTheReaderAreInputs() async throws {
    let text = try await draft(
      "~~~sh\n# Staging\nexport SITE=a\n# Production\nexport SITE=b\ntouch /path/to/file\n~~~\n~~~\n$sudo sync\n~~~"
    )
    #expect(code(text).contains("export SITE=\"${site}\""), "\(text)")
    #expect(
      code(text).contains("touch \"${path_to_file}\"") && code(text).last == "sync", "\(text)")
  }

  @Test func commandsRunWhereThePageIs() async throws {
    try place.write(
      "runbooks/servers.tsv", "name\taddress\tuser\ndb-1\t127.0.0.2\tada\ndb-2\t127.0.0.3\tada\n")
    let text = try await draft(
      """
      ~~~sh
      ssh 127.0.0.2
      sudo -iu postgres
      touch /a
      exit
      ~~~
      ## Later
      ~~~sh
      touch /b
      docker exec -it app sh
      touch /c
      exit
      exit
      touch /d
      ~~~
      ## Prompt
      ~~~
      root@db-2:~# touch /e
      ~~~
      ## Words
      On the new primary, run:

          touch /f
      ## End
          touch /g
      """)
    let headers = text.matches(
      of: /(?m)^step touch-(\w) (?:".*" )?(.*)\{\n(?:(?:run|no) .*\n)*(as .*)?/
    )
    .map { "\($0.1) \($0.2)\($0.3 ?? "")" }
    #expect(
      headers == [
        "a on only_db_1 as \"postgres\"", "b on only_db_1 ", "c ", "d ",
        "e on only_db_2 as \"root\"",
        "f on on_new_primary ", "g ",
      ], "\(text)")
    #expect(text.contains("By hand, on 127.0.0.2 inside `docker exec -it app sh`:\\ntouch /c"))
  }

  @Test func aHostWithoutAnInventoryGetsOne() async throws {
    let text = try await draft("~~~sh\nssh -p 2222 root@127.0.0.9\ntouch /a\n~~~")
    #expect(text.contains("step touch-a on only_127_0_0_9"), "\(text)")
    #expect(try await read("runbooks/r.hosts").hasSuffix("127.0.0.9\t127.0.0.9\troot\t2222\n"))
    #expect(try await read("told").contains("where the page leaves root@127.0.0.9:2222"))
  }

  @Test func passwordsStayOut() async throws {
    let text = try await draft(
      """
      Log in with `mysql -phidden99 app` and look around.
      ~~~yaml
      password: hidden99
      ~~~
      ~~~sh
      TOKEN=$(cat /run/token)
      PGPASSWORD=hidden99 psql -c "select '$TOKEN'"
      redis-cli -a <password> save
      ~~~
      """)
    #expect(!text.contains("hidden99") && !text.contains("output"), "\(text)")
    #expect(
      text.contains("secret password from prompt") && code(text).contains("TOKEN=$(cat /run/token)")
    )
  }

  @Test func textCannotLeaveItsString() async throws {
    let odd =
      "\"\u{301} $\u{301}x \\\u{301} \u{1B}[2J \u{1C}\u{202E} \u{600}\" } step x { run `id` }"
    let text = try await draft(
      "# \(odd)\n## \(odd)\n1. \(odd)\n~~~ini\n\(odd)\n```\n~~~\n## in\n1. Not")
    #expect(code(text) == [] && !text.unicodeScalars.contains("\u{1B}"), "\(text)")
  }

  @Test func aCombiningMarkHidesNoQuoteInAHistory() async throws {
    let text = try await draft("vi \"\u{301}a\"\ntouch `\u{301}x`", as: "history")
    #expect(text.contains("By hand: vi") && text.contains("step touch"), "\(text)")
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
