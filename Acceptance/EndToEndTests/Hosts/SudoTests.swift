import Foundation
import Testing

@testable import Harness

@Suite("sudo, with and without a password", .serialized, .enabled(if: Site.canIsolateSudo))
struct SudoTests {
  private static let all = "ada ALL=(ALL) ALL"
  private let secret = "secret sudo_password from env \"PASSWORD\"\n"
  private let right = ["PASSWORD": Site.sudoPassword]

  @Test(
    arguments: [
      all, "ada ALL=(ALL) NOPASSWD: ALL", "ada ALL=(root) /bin/sh",
      "Defaults log_input,log_output\n" + all,
      "Defaults log_input\nada ALL=(ALL) NOPASSWD: ALL",
      "Defaults !env_reset,timestamp_timeout=0,lecture=always,passprompt=PIN,passprompt_override\n"
        + all,
    ].filter(Site.isUnderstood))
  func runsAndLeavesThePasswordNowhere(_ sudoers: String) async throws {
    try await Site.withSudo(sudoers) { site, host in
      try site.writeWork(
        secret + """
          step work on all {
            as "root"
            unless `false`
            run `cd \(host)/work; { id -u; cat; } >ran; { env; cat /proc/$PPID/cmdline; } >seen`
            check not `test -n "$(find /home -type f -exec grep -ls 'a .ecret [\\]' {} +)"`
            no rollback "a test"
          }
          """)
      let result = try await site.reprise("run", "work", "--verbose", environment: right)
      #expect(result.status == 0, "\(result.bothStreams)")
      #expect(!result.bothStreams.contains("$ecret"))
      #expect(try site.shell("cat \(host)/work/ran") == "0\n")
      #expect(try site.shell("find . \(host) -type f -exec grep -lF '$ecret' {} + || :") == "")
    }
  }

  @Test(
    arguments: [
      ("log_input", true), ("log_subcmds,log_format=json", true), ("log_subcmds", false),
      ("intercept,log_format=json", true),
      ("log_output,use_pty", false), ("log_input\nDefaults:ada !log_input, !log_stdin", false),
    ].filter { Site.isUnderstood("Defaults " + $0.0) })
  func noSecretReachesTheLogsOfSudo(_ settings: String, isRefused: Bool) async throws {
    try await Site.withSudo("Defaults \(settings)\nada ALL=(ALL) NOPASSWD: ALL") { site, host in
      try site.writeWork(
        """
        secret word from env "WORD"
        as "root"
        step plain on all { run `echo plain >\(host)/work/ran` no rollback "a test" }
        step use on all {
          run `echo begun >>\(host)/work/ran`
          check `env | grep -q "$word"`
          no rollback "a test"
        }
        """)
      let result = try await site.reprise("run", "work", environment: ["WORD": "made-up-word"])
      #expect(result.status == (isRefused ? 1 : 0), "\(result.bothStreams)")
      #expect(result.text.contains("sudo visudo") == isRefused)
      #expect(try site.shell("cat \(host)/work/ran") == (isRefused ? "plain\n" : "plain\nbegun\n"))
    }
  }

  @Test(.enabled(if: !Site.hasSudoRS), arguments: ["", "NOLOG_OUTPUT:"])
  func noSecretIsPrintedIntoTheLogOfSudo(_ tag: String) async throws {
    try await Site.withSudo("Defaults log_output\nada ALL=(ALL) NOPASSWD: \(tag) ALL") {
      site, host in
      try site.writeWork(
        """
        secret word from env "WORD"
        as "root"
        step save on all { write "\(host)/work/conf" { content `echo "$word"` } }
        step derive on all { output token from `echo "x$word"` }
        """)
      let environment = ["WORD": "made-up-word"]
      let preview = try await site.reprise("plan", "work", environment: environment)
      #expect(preview.text.contains("+***") == !tag.isEmpty, "\(preview.bothStreams)")
      let result = try await site.reprise("run", "work", environment: environment)
      #expect(result.text.contains("NOLOG_OUTPUT:") == tag.isEmpty, "\(result.bothStreams)")
      #expect(try site.shell("cat \(host)/work/conf") == "made-up-word\n")
    }
  }

  @Test(
    arguments: [
      (all, false, "--ask-sudo-password"), ("Defaults requiretty\n" + all, true, "!requiretty"),
      ("ada ALL=(daemon) ALL", true, "ALL=(USER) ALL"), ("", true, "ALL=(USER) ALL"),
    ].filter { Site.isUnderstood($0.0) })
  func aRefusalHasARemedyAndNothingToUndo(_ sudoers: String, hasPassword: Bool, remedy: String)
    async throws
  {
    try await Site.withSudo(sudoers) { site, host in
      for (step, message) in [
        ("check not `test -e /etc/passwd`", "inconclusive"),
        ("write \"\(host)/work/file\" { content \"new\" }", "was not started"),
      ] {
        try site.writeWork(
          (hasPassword ? secret : "") + "step s on all { \(step) as \"root\" }")
        let result = try await site.reprise("run", "work", environment: right)
        #expect(result.status == 1)
        #expect(
          result.text.contains(message) && result.text.contains(remedy), "\(result.bothStreams)")
      }
      let undone = try await site.reprise("rollback", "work", "--yes", environment: right)
      #expect(undone.status == 0, "\(undone.bothStreams)")
    }
  }

  @Test(
    arguments: ["", "Defaults passwd_tries=1,authfail_message=nope\n"].filter(Site.isUnderstood))
  func aWrongPasswordIsTriedOnce(_ defaults: String) async throws {
    try await Site.withSudo(defaults + Self.all) { site, host in
      try site.writeWork(
        secret + """
          parallel {
            step a on all { run `true` as "root" no rollback "a test" }
            step b on all { run `true` as "daemon" no rollback "a test" }
            step c on all { check `true` as "root" }
          }
          """)
      let failed = try await site.reprise("run", "work", environment: ["PASSWORD": "not the one"])
      #expect(
        failed.status == 1 && failed.text.contains("incorrect password"), "\(failed.bothStreams)")
      #expect(try site.shell("cat \(host)/logins") == "tried\n")
      #expect(try await site.reprise("resume", environment: right).status == 0)
    }
  }

  @Test(arguments: [true, false]) func everyCommandUsesIt(isSecret: Bool) async throws {
    try await Site.withSudo(setUp: "chmod 700 work; echo old >work/file; echo log >work/log") {
      site, host in
      try site.write("runbooks/payload", "new\n")
      if isSecret { try site.write("runbooks/site.runbook", secret) }
      try site.writeWork(
        """
        as "root"
        step copy on all { upload "payload" to "\(host)/work/file" }
        step move on all { stash "\(host)/work/log" to "\(host)/aside" }
        step hang on all { run `echo $$ >\(host)/pid; exec sleep 120` rollback anytime `true` }
        """)
      let environment = isSecret ? right : ["REPRISE_SUDO_PASSWORD": Site.sudoPassword]
      let flag = isSecret ? [] : ["--ask-sudo-password"]
      @discardableResult func succeed(_ words: [String]) async throws -> String {
        let result = try await site.start(words, environment: environment).wait()
        #expect(result.status == 0, "\(words): \(result.bothStreams)")
        return result.text
      }
      // Only root can read the line that goes, so it is hidden.
      try #require(try await succeed(["plan", "work"] + flag).contains("-***\n"))
      let run = try site.start(["run", "work"] + flag, environment: environment)
      try await run.kill(onceExists: host + "/pid")
      #expect(try site.shell("cat \(host)/work/file") == "new\n")
      let unattended = try await site.reprise("resume")
      #expect(unattended.status != 0 && unattended.errorText.contains("sudo_password"))
      try await succeed(["cancel", "work"])
      try site.shell("test ! -e /proc/$(cat \(host)/pid)/exe")
      #expect(try await succeed(["stash", "work"]).contains("aside"))
      try await succeed(["rollback", "work", "--yes"])
      #expect(try site.shell("cd \(host)/work; cat file log") == "old\nlog\n")
      try await succeed(["gc"])
    }
  }

  @Test func aHomeThatExecutesNothingIsEnoughForTheOriginalSudo() async throws {
    try await Site.withSudo(
      setUp: "mount -t tmpfs -o noexec none home; install -d -o 4711 home/ada"
    ) { site, _ in
      try site.writeWork(secret + "step s on all { check `true` as \"root\" }")
      let result = try await site.reprise("run", "work", environment: right)
      #expect(
        Site.hasSudoRS ? result.text.contains("mounted noexec") : result.status == 0,
        "\(result.bothStreams)")
    }
  }

  @Test func theFlagAsksOnceWithoutEcho() async throws {
    try await Site.withSudo { site, _ in
      try site.writeWork(
        "as \"root\"\nstep a on all { check `true` }\nstep b on all { check `true` }")
      let place = try Workplace()
      defer { withExtendedLifetime(place) {} }
      let terminal = try TypedTerminal(
        "cd \(site.directory); $reprise run work --ask-sudo-password --state state "
          + "--known-hosts known_hosts --identity \(site.servers[0].identity)", in: place)
      try await terminal.answer("sudo password: ", Site.sudoPassword + "\r")
      let (status, text) = try await terminal.wait()
      #expect(status == 0 && !text.contains("$ecret"), "\(text)")
    }
  }
}
