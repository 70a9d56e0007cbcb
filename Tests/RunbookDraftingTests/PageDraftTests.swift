import Testing

@testable import Harness

/// Drafts of Markdown pages.
@MainActor @Suite struct PageDraftTests {
  /// The lines of all `run` code.
  private func code(_ draft: String) -> [String] {
    draft.matches(of: /(?m)^run (?:```\n((?s:.*?))\n```|`(.*)`)$/)
      .flatMap { ($0.1 ?? $0.2 ?? "").split(separator: "\n").map(String.init) }
  }

  @Test(arguments: [
    "# Prepare\n\n## Then\ntouch a\n",
    "# Notes\ncat > a <<END\n```\nRead this first.\n```\nEND\ntouch a\n",
  ])
  func aScriptStaysAScript(_ script: String) throws {
    let text = try draft(script, as: "notes")
    #expect(code(text).last == "touch a" && !text.contains("phase"), "\(text)")
  }

  @Test(arguments: [
    ("console", "$ touch a\ncreated a\n$ touch b", ["touch a", "touch b"]),
    ("", "# touch a\ndone", ["touch a"]),
    ("sh", "# touch a\ntouch b", ["touch b"]),
    ("sh", "touch a\nThen restart the server.\nmaster", ["touch a"]),
    ("text", "$ touch \\\n> a", ["touch \\", "a"]),
    ("sh", "sort <in >out", ["sort <in >out"]),
    ("sh", "sh <<'END'\ncd a\nrm b\nEND", ["sh <<'END'", "set -e", "cd a", "rm b", "END"]),
    (
      "sh", "docker rm $(docker ps -f '{{.ID}}' | tr -d '{{end}}')",
      ["docker rm $(docker ps -f '{{.ID}}' | tr -d '{{end}}')"]
    ),
  ])
  func findsTheCommands(_ language: String, _ block: String, _ commands: [String]) throws {
    let text = try draft("~~~\(language)\n\(block)\n~~~")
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
    throws
  {
    let text = try draft("\(sentence)\n\n~~~\(language)\n\(block)\n~~~")
    let shown = block.trimmingPrefix("# ").replacing("\n", with: "\\n")
    let question = sentence.hasPrefix("Never") ? "Continue?" : "Is it done?"
    #expect(code(text) == [] && text.contains("\\n\(shown)\\n\(question)"), "\(text)")
  }

  @Test(arguments: [
    "Do not run this. It wipes the disk:\n~~~sh\nrm -r a\n~~~",
    "Do NOT delete it with:\n~~~sh\nrm -r a\n~~~", "Avoid:\n~~~sh\nrm -r a\n~~~",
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
  func runsOnlyWhatThePageOrders(_ page: String) throws {
    let text = try draft(page)
    #expect(!code(text).contains { $0.hasPrefix("rm") || $0.hasPrefix("/bin/rm") }, "\(text)")
    #expect(text.contains(/confirm .*rm/), "\(text)")
  }

  @Test(arguments: [
    "## Troubleshooting\n~~~sh\nssh 127.0.0.8\ntouch /a\n~~~\n## Finish",
    "If 1 leads:\n~~~sh\nssh 127.0.0.7\n~~~\nOtherwise:\n~~~sh\nssh 127.0.0.8\n~~~\nClean up:",
    "If it fails:\n~~~sh\nsudo -i\n~~~\nClean up:",
  ])
  func theAuthorChoosesAfterAnOptionalLogin(_ page: String) throws {
    let text = try draft(page + "\n~~~sh\ntouch /b\n~~~")
    #expect(text.contains(/require false\s+else .* where touch-b .* may not apply here/), "\(text)")
  }

  @Test(arguments: [
    "Repeat for every web server:", "Run against db-2:", "This is done by the oracle account:",
    "Open a shell on gandalf.",
  ])
  func lessCommonWordsForAPlaceLeaveAChoice(_ sentence: String) throws {
    #expect(try draft(sentence + "\n~~~sh\ntouch /b\n~~~").contains("choose-place"))
  }

  @Test(arguments: [
    "Log in to the primary:\n~~~sh\nssh 127.0.0.8\ntouch a\nexit\n~~~",
    "As the database user:\n~~~sh\nsudo -iu postgres\ntouch a\n~~~",
    "If it fails:\n~~~sh\nssh 127.0.0.8\ntouch a\nexit\n~~~\nClean up:",
  ])
  func commandsThatSayThePlaceLeaveNoChoice(_ page: String) throws {
    let text = try draft(page + "\n~~~sh\ntouch /b\n~~~")
    #expect(code(text).last == "touch /b" && !text.contains("choose-place"), "\(text)")
  }

  @Test(arguments: [
    ("Do not run this on the primary:\n\n    rm -r a\n\n## Next\n\n    touch /b", "step touch-b {"),
    ("~~~sh\nsudo systemctl reboot\n~~~", "Is it done?"),
    ("~~~sh\ntouch /b\n# Look at it\n~~~", "// Look at it"),
    ("On db1:\n\n    touch /b", "step touch-b \"On db1\" {"),
    ("~~~sh\n# if it hangs\nkill 12\n\n# start again\ntouch /b\n~~~", " when do_start_again {"),
    ("~~~sh\ntouch [FILE_NAME] /b[A-Z]\n~~~", #"touch "${file_name}" /b[A-Z]"#),
    ("~~~sh\n/opt/bin/redis-cli -h 127.0.0.1\n~~~", "Is it done?"),
  ])
  func wordingDecidesWhereAndWhetherACommandRuns(_ page: String, _ expected: String) throws {
    let text = try draft(page)
    #expect(text.contains(expected), "\(text)")
  }

  @Test func valuesLeftToTheReaderAreInputs() throws {
    let text = try draft(
      "~~~sh\n# Staging\nexport SITE=a\n# Production\nexport SITE=b\ntouch /path/to/file\n~~~\n~~~\n$sudo sync\n~~~"
    )
    #expect(code(text).contains("export SITE=\"${site}\""), "\(text)")
    #expect(
      code(text).contains("touch \"${path_to_file}\"") && code(text).last == "sync", "\(text)")
  }

  @Test func commandsRunWhereThePageIs() throws {
    let place = try Workplace()
    try place.write(
      "runbooks/servers.tsv", "name\taddress\tuser\ndb-1\t127.0.0.2\tada\ndb-2\t127.0.0.3\tada\n")
    let text = try draft(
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
      """, in: place)
    let headers = text.matches(
      of: /(?m)^step touch-(\w) (?:".*" )?(.*)\{\n(?:(?:run|no) .*\n)*(as .*)?/
    )
    .map { "\($0.1) \($0.2)\($0.3 ?? "")" }
    #expect(
      headers == [
        "a on only_db_1 as \"postgres\"", "b on only_db_1 ", "c ", "d ",
        "e on only_db_2 as \"root\"", "f on only_db_2 ", "g on only_db_2 ",
      ], "\(text)")
    #expect(text.matches(of: /Choose where (\S+)/).map(\.1) == ["touch-f", "touch-f"], "\(text)")
    #expect(text.contains("By hand, on 127.0.0.2 inside `docker exec -it app sh`:\\ntouch /c"))
  }

  @Test func passwordsStayOut() throws {
    let text = try draft(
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

  @Test func textCannotLeaveItsString() throws {
    let odd =
      "\"\u{301} $\u{301}x \\\u{301} \u{1B}[2J \u{1C}\u{202E} \u{600}\" } step x { run `id` }"
    let text = try draft(
      "# \(odd)\n## \(odd)\n1. \(odd)\n~~~ini\n\(odd)\n```\n~~~\n## in\n1. Not")
    #expect(code(text) == [] && !text.unicodeScalars.contains("\u{1B}"), "\(text)")
  }

  @Test func aCombiningMarkHidesNoQuoteInAHistory() throws {
    let text = try draft("vi \"\u{301}a\"\ntouch `\u{301}x`", as: "history")
    #expect(text.contains("By hand: vi") && text.contains("step touch"), "\(text)")
  }
}
