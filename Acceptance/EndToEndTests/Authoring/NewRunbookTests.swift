import Foundation
import Testing

@testable import Harness

/// `new`, and what `reprise` says where somebody begins.
@Suite("A first runbook of one's own")
struct NewRunbookTests {
  /// Checked and formatted, without a remark.
  private func text(of name: String, in place: Workplace) async throws -> String {
    let check = try await place.reprise("check", name)
    #expect(check.text.contains("no errors") && check.errorText == "", "\(check.text)")
    #expect(try await place.reprise("format", "--check").status == 0)
    return try String(
      contentsOfFile: "\(place.directory)/runbooks/\(name).runbook", encoding: .utf8)
  }

  @Test func commandsThatWereTypedWorkAsARunbook() async throws {
    let place = try Workplace()
    try place.write(
      "typed",
      #"""
      mkdir -p "it's here" && cd "it's here"
      word=one
      printf '%s\n' $word > list
      cp list{,.bak}
      kept=$(head -n 1 list)
      echo "`echo $kept` two" >> list
      for f in *
      do
        test -s $f
      done
      clear
      """#)
    let made = try await place.reprise("new", "first", "--from", "typed")
    #expect(made.status == 0, "\(made.errorText)")
    #expect(made.errorText.contains("how to undo it"), "\(made.errorText)")
    let text = try await text(of: "first", in: place)
    #expect(!text.contains("By hand") && !text.contains("clear"), "\(text)")
    _ = try await place.shell("rm -rf it*")
    let ran = try await place.reprise("run", "first")
    #expect(ran.status == 0, "\(text) \(ran.text)")
    #expect(try await place.shell("cat it*/list it*/list.bak").text == "one\none two\none\n")

    let again = try await place.reprise("new", "first", "--yes")
    #expect(again.status == 64 && again.errorText.contains("already exists"))
    #expect(try await self.text(of: "first", in: place) == text)
  }

  @Test func namesWhatOnlyTheShellKnew() async throws {
    let place = try Workplace()
    try place.write("typed", "SIZE=2\ntruncate -s $SIZE $DISK/$HOSTNAME\n")
    let made = try await place.reprise("new", "first", "--from", "typed")
    #expect(
      made.errorText.contains("what is defined only in your shell, such as $DISK: set"), "\(made.errorText)")
  }

  @Test(arguments: [
    "mkdir -p build && cd build && touch a", "mkdir build; cd build", "pushd build",
    "cd \"$(pwd)/build\"",
  ])
  func guessesNoDirectory(_ move: String) async throws {
    let place = try Workplace()
    try place.write("typed", move + "\nrm -rf cache\n")
    let made = try await place.reprise("new", "first", "--from", "typed")
    #expect(made.status == 0, "\(made.errorText)")
    let text = try await text(of: "first", in: place)
    #expect(text.contains("By hand: rm -rf cache"), "\(text)")
  }

  /// The shell says only where it was before its last `cd` that worked.
  @Test(arguments: [
    (#"git commit -am "Mend the cd handling""#, "/app\n"), ("cd ../ap", "By hand: rm"),
    ("cd ../app", "/app\n"),
  ])
  func knowsTheDirectoryOfTheShellThatListsThem(_ first: String, _ words: String) async throws {
    let place = try Workplace()
    try place.write("typed", "\t \(first)\n\t rm -rf cache\n")
    let made = try await place.shell(
      """
      mkdir other app && cd other && cd ../app
      "$reprise" new ../runbooks/first.runbook --yes --from - < ../typed
      """)
    #expect(made.status == 0, "\(made.text)")
    let text = try await text(of: "first", in: place)
    #expect(text.contains(words) && !text.contains("/other\n"), "\(text)")
  }

  @Test func takesWhatChangesSomethingForThat() async throws {
    let place = try Workplace()
    try place.write(
      "typed",
      """
      \t cat > ids <<EOF
      10 first
      20 second
      EOF
      \t clear && touch a
      \t env MODE=production ./deploy.sh
      \t hostname web-2
      \t ip a add 192.0.2.1 dev lo
      \t journalctl --vacuum-size=1G
      """)
    let made = try await place.reprise("new", "first", "--from", "typed")
    #expect(made.status == 0, "\(made.errorText)")
    let text = try await text(of: "first", in: place)
    #expect(text.components(separatedBy: "  step ").count == 7, "\(text)")
    #expect(!text.contains("read-only") && !text.contains("|| true"), "\(text)")
  }

  @Test func whatWasTypedOnAnotherHostIsAStepOnIt() async throws {
    let place = try Workplace()
    try place.write(
      "runbooks/servers.tsv", "name\taddress\tuser\nweb-1\t127.0.0.1\tada\nweb-2\t127.0.0.1\tada\n")
    try place.write(
      "typed",
      """
      cd /srv
      ssh web-1 'sudo systemctl restart nginx'
      ssh ada@web-1 uptime
      ssh root@web-2 reboot
      ssh web-2 cat /etc/hosts | sort > hosts
      """)
    let made = try await place.reprise("new", "first", "--from", "typed")
    #expect(made.status == 0, "\(made.errorText)")
    let text = try await text(of: "first", in: place)
    #expect(
      text.contains("hosts only_web_1 is \"web-1\"") && !text.contains("only_web_2"), "\(text)")
    #expect(text.contains("step systemctl-restart-nginx on only_web_1 {"), "\(text)")
    #expect(text.contains("step uptime on only_web_1 {"), "\(text)")
    let open = "what calls `ssh` from here: ssh-root-web-2 and ssh-web-2-cat"
    #expect(made.errorText.contains(open), "\(made.errorText)")
  }

  @Test(arguments: [
    "PGPASSWORD=hidden99 psql -h db", "mysql -phidden99 -e 'select 1'",
    "curl -H 'Authorization: Bearer hidden99' https://example.org",
    "curl -u me:hidden99 https://example.org", "psql postgres://me:hidden99@db/x -c 'select 1'",
    "vault login --token \"hidden99\"", #"curl -d '{"password": "hidden99"}' https://example.org"#,
    "sudo vim --password hidden99", "mysql -u root -p'hidden99' -e 'select 1'",
    "docker login -u me -p hidden99 example.org", "PGPASSWORD='@hidden99' psql -c 'select 1'",
    "curl -H \"Authorization: token hidden99\" https://example.org",
    "curl -ume:hidden99 https://example.org",
  ])
  func writesNoSecretDown(_ command: String) async throws {
    let place = try Workplace()
    try place.write("typed", command)
    let made = try await place.reprise("new", "first", "--from", "typed")
    #expect(made.status == 0, "\(made.errorText)")
    let text = try await text(of: "first", in: place)
    #expect(!(text + made.text + made.errorText).contains("hidden99"), "\(text)")
    #expect(text.contains("typed_"), "\(text)")
  }

  @Test func whatCannotBeRunIsLeftToAPerson() async throws {
    let place = try Workplace()
    let typed = [
      "vim a.conf", "tail -f log", "echo 'open", "kill $pid", "echo \u{1B}[1m", "echo \u{FFFD}",
      "kill 4321",
    ]
    var bytes = Data(typed.joined(separator: "\n").utf8)
    bytes.append(contentsOf: [0x0A, 0xFF, 0xFE, 0x0A])
    try bytes.write(to: URL(fileURLWithPath: place.directory + "/typed"))
    let made = try await place.reprise("new", "first", "--from", "typed")
    #expect(made.status == 0, "\(made.errorText)")
    let text = try await text(of: "first", in: place)
    #expect(text.components(separatedBy: "By hand: ").count == 9, "\(text)")
  }

  @Test(arguments: [
    (["Restart App"], "such as `restart-app`"), (["site"], "can't be called"),
    (["a", "--from", "long"], "too many"), (["a", "--from", "/dev/null"], "no commands"),
    (["a", "--on", "nobody"], "no group or host"),
  ])
  func refusesWhatMakesNoRunbook(_ arguments: [String], _ words: String) async throws {
    let place = try Workplace()
    try place.write("long", (1...10_000).map { "echo \($0)\n" }.joined())
    let result = try await place.start(["new"] + arguments).wait()
    #expect(result.status == 64)
    #expect(result.errorText.contains(words), "\(result.errorText)")
    #expect(try await place.shell("ls runbooks").text == "")
  }

  /// As bash lists them, with a command of two lines.
  @Test(.timeLimit(.minutes(1)))
  func asksAtTheTerminalWhereTheListIsStandardInput() async throws {
    let place = try Workplace()
    try place.write("typed", "\t uptime\n\t touch \"a\nb\"\n\t touch other\n")
    let terminal = try TypedTerminal("$reprise new first --from - < typed", in: place)
    try await terminal.answer("Which commands should", "1-2\r")
    try await terminal.answer("Which command checks", "! test -e a*\r")
    try await terminal.answer("put `not`", "ls a*\r")
    try await terminal.answer("Which command undoes", "rm a*\r")
    let shown = try await terminal.wait()
    #expect(shown.status == 0, "\(shown.text)")
    let text = try await text(of: "first", in: place)
    #expect(text.contains("ls a* || exit 1") && text.contains("rm a*"), "\(text)")
    #expect(!text.contains("other"), "\(text)")
    #expect(try await place.reprise("run", "first").status == 0)
    #expect(try await place.reprise("rollback", "first").status == 0)
    #expect(try await place.shell("ls | grep -c ^a").text == "0\n")
  }

  @Test(.timeLimit(.minutes(1)))
  func asksForOneCommandAfterTheOtherAndNotWhereSSHHasSaidIt() async throws {
    let place = try Workplace()
    try place.write("runbooks/servers.tsv", "name\taddress\nweb-1\t127.0.0.1\n")
    let terminal = try TypedTerminal("$reprise new first", in: place)
    try await terminal.answer("What should it do", "ssh web-1 uptime\r")
    try await terminal.answer("Next command", "ssh web-1\r")
    try await terminal.answer("Next command", "\r")
    let shown = try await terminal.wait()
    #expect(shown.status == 0 && !shown.text.contains("On which hosts"), "\(shown.text)")
    let typedThere = "ssh web-1 'tail -n 20 ~/.bash_history' | reprise new NAME --from - --on web-1"
    #expect(shown.text.contains(typedThere), "\(shown.text)")
    let text = try await text(of: "first", in: place)
    #expect(text.contains("step uptime on only_web_1 {"), "\(text)")
  }

  @Test func theCommandAloneSaysWhatWaitsAndWhatThereIs() async throws {
    let place = try Workplace()
    let nothing = try await place.start([]).wait()
    #expect(nothing.status == 64 && nothing.text.contains("reprise new NAME"), "\(nothing.text)")
    try place.writeRunbook("ask", "step go-on { confirm \"Go on?\" }")
    #expect(try await place.reprise("run", "ask").status == 75)
    let page = try await place.start([]).wait()
    #expect(page.status == 64)
    #expect(page.text.contains("reprise resume "), "\(page.text)")
    #expect(page.text.contains("Runbooks in runbooks:\n  ask"), "\(page.text)")
  }

  @Test func theTabKeyKnowsRunbooksRunsStepsAndHosts() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", "input size = 1\n step prepare { check `test \"$size\" = 1` }")
    try place.write("runbooks/servers.tsv", "name\taddress\nweb-1\t127.0.0.1\n")
    #expect(try await place.reprise("run", "work").status == 0)
    let lines = [
      ("reprise his", "history"), ("reprise run w", "work"),
      ("reprise run work --input s", "size="),
      ("reprise logs work pre", "prepare"), ("reprise new x --on w", "web-1"),
      ("reprise plan work --limit w", "web-1"),
      ("reprise run work --transport o", "openssh"), ("reprise run work --inv", "--inventory"),
    ]
    for (line, word) in lines {
      let found = try await place.shell(
        """
        reprise() { "$reprise" "$@"; }
        source <(reprise completion bash)
        compopt() { :; }
        COMP_LINE='\(line)' COMP_POINT=\(line.utf8.count)
        _reprise reprise "${COMP_LINE##* }" && echo "${COMPREPLY[@]}"
        """)
      #expect(found.text == word + "\n", "\(line): \(found.text)")
    }
    let asked = lines.map { "complete -C '\($0.0)'; " }.joined()
    let fish = try await place.shell(
      """
      mkdir bin && ln -s "$reprise" bin/reprise
      PATH=$PWD/bin:$PATH HOME=$PWD fish -c "reprise completion fish | source; \(asked)"
      """)
    let found = fish.text.split(separator: "\n").map { String($0.prefix { $0 != "\t" }) }
    #expect(found == lines.map(\.1), "\(fish.text)")

    // Zsh completes only what is typed. Each line is printed then, not run.
    let zsh = try TypedTerminal("PATH=$PWD/bin:$PATH HOME=$PWD zsh -f -i", in: place)
    try zsh.type("autoload compinit; compinit -u; source <(reprise completion zsh); echo re''ady\r")
    #expect(await waitUntil(.seconds(20)) { zsh.shown.contains("ready") })
    for (line, word) in lines {
      try zsh.type(line + "\t\u{01}print -r \r")
      let whole = line.prefix(through: line.lastIndex(of: " ") ?? line.startIndex) + word
      let isThere = await waitUntil(.seconds(20)) {
        zsh.shown.split(whereSeparator: \.isNewline).contains { $0 == whole }
      }
      #expect(isThere, "\(whole): \(zsh.shown)")
    }
  }
}
