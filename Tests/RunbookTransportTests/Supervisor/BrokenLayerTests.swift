import Foundation
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookReport

/// Breaks each layer between the engine and the user's code, under each form that reads an exit status.
@Suite(
  "A failure of the machinery is never an answer",
  .enabled(if: EndingTests.hasSudo && TroubleTests.canMount, "needs sudo and a mount namespace"))
struct BrokenLayerTests {
  struct Layer: Sendable, CustomTestStringConvertible {
    var testDescription: String
    /// What the operator must be told.
    var cause: String
    /// Runs as root in the host's mount namespace, before the login as `nobody`.
    var setUp = ""
    /// Runs as an action after the handshake.
    var sabotage = ""
    var user: String?
    var interpreter: String?
    var directory: String?
    var code = "echo yes"
    /// The host can prove that an action did not start.
    var preventsStart = true
  }

  private static let isSudoRS = system("sudo -V 2>&1 | grep -q sudo-rs") == 0

  static let layers = commonLayers + (isSudoRS ? [] : layersOfTheOriginalSudo)

  /// sudo-rs does not have these settings.
  private static let layersOfTheOriginalSudo = [
    sudo("Defaults requiretty", "must have a tty"),
    // This sudo reads its input ahead of the command.
    sudo("Defaults runcwd=/missing,log_input,iolog_dir=$HOME/io", "/missing", preventsStart: false),
  ]

  private static let commonLayers: [Layer] = [
    sudo(
      "ALL ALL=(ALL) PASSWD: ALL",
      isSudoRS ? "authentication is required" : "a password is required"),
    sudo("ALL ALL=(ALL) NOPASSWD: !/bin/sh", "not allowed to run"),
    sudo("Defaults runcwd=/missing", "/missing"),
    Layer(
      testDescription: "unknown user",
      cause: isSudoRS ? "sudo: user " : "unknown user",
      user: "no-such-user"),
    Layer(testDescription: "no sudo", cause: "not found", sabotage: "rm bin/sudo", user: "root"),
    Layer(
      testDescription: "sudo runs nothing", cause: "status 0",
      sabotage: "ln -sf ../true bin/sudo", user: "root"),
    Layer(testDescription: "no interpreter", cause: "interpreter", interpreter: "/missing"),
    Layer(
      testDescription: "no interpreter behind sudo", cause: "interpreter", user: "root",
      interpreter: "/missing"),
    Layer(
      testDescription: "no space for a script behind sudo", cause: "temporary file",
      setUp: """
        mount -t tmpfs -o size=4k none /dev/shm; echo >/dev/shm/fill
        mount --bind "$HOME" "$HOME"; mount --rbind /tmp /tmp; mount -o remount,bind,ro /tmp; cd
        """, user: "root", interpreter: "/bin/sh"),
    Layer(testDescription: "no directory", cause: "directory", directory: "/missing"),
    Layer(testDescription: "no setsid", cause: "127", sabotage: "rm bin/setsid"),
    Layer(
      testDescription: "setsid fails", cause: "status 1", sabotage: "ln -sf ../false bin/setsid"),
    Layer(testDescription: "no tool", cause: "not found", code: "missing", preventsStart: false),
    Layer(testDescription: "signal", cause: "137", code: "kill -9 $$", preventsStart: false),
    Layer(
      testDescription: "signal behind sudo", cause: "137", user: "root", code: "kill -9 $$",
      preventsStart: false),
    Layer(
      testDescription: "full disk", cause: "disk is full", sabotage: "! cat /dev/zero >state/fill"),
  ]

  private static func sudo(_ rule: String, _ cause: String, preventsStart: Bool = true) -> Layer {
    Layer(
      testDescription: rule, cause: cause, setUp: "echo \"\(rule)\" >>sudoers", user: "root",
      preventsStart: preventsStart)
  }

  @Test(arguments: layers) func noFormGetsAnAnswer(_ layer: Layer) async throws {
    try await Stand.run(.dash) { stand in
      let station = try await connect(stand, setUp: layer.setUp)
      try #require(try await station.run(layer.sabotage).status == 0)
      let script = Exchange.Script(text: layer.code, interpreter: layer.interpreter)
      for (number, form) in forms(of: script).enumerated() {
        let exchange = Exchange(
          key: "\(number)", items: [form], environment: [:], user: layer.user,
          directory: layer.directory)
        station.link.send(.exchange(exchange))
        let end = try await station.ended(exchange.key).end
        let answers = try await station.answers(exchange.key)
        #expect(end.verdict != .complete && end.verdict != .satisfied, "\(form)")
        #expect(answers.allSatisfy { $0.answer == .cannotTell }, "\(form)")
        if case .action = form, !layer.preventsStart { continue }
        #expect(end.status == nil)
        let said = answers.map { "\($0.status) " + String(decoding: $0.errorText, as: UTF8.self) }
        #expect("\(end.verdict) \(said)".contains(layer.cause), "\(form)")
      }
    }
  }

  @Test(arguments: Flavour.allCases) func intactLayersPassOnEachStatus(_ flavour: Flavour)
    async throws
  {
    try await Stand.run(flavour) { stand in
      let station = try await connect(stand)
      for (status, answer) in [Answer.holds, .doesNotHold, .cannotTell].enumerated() {
        let code = "echo 'sudo: a password is required' >&2; exit \(status)"
        _ = try await station.exchange("p\(status)", [.ask(.check, code)], user: "root")
        let found = try await station.answers("p\(status)").first
        #expect(found?.answer == answer && found?.status == status)
        let action = try await station.exchange("a\(status)", [.run(code)], user: "root")
        #expect(action.end.status == status)
      }
    }
  }

  @Test(arguments: [
    "cat /dev/zero 2>&- >state/fill || echo yes", "head -c 1100000 /dev/zero; echo yes",
    "rm bin/head; echo yes",
  ])
  func outputThatWasNotSearchedDoesNotLackTheText(_ code: String) async throws {
    try await Stand.run(.dash) { stand in
      let station = try await connect(stand)
      let end = try await station.exchange("k", [.ask(.unless, code, says: "yes", isNegated: true)])
        .end
      #expect(end.verdict != .complete && end.verdict != .satisfied)
    }
  }

  /// After a write error, this cat goes on to its next file.
  @Test(arguments: Flavour.allCases)
  func outputThatBusyBoxCouldNotStoreIsNoValue(_ flavour: Flavour) async throws {
    try await Stand.run(flavour) { stand in
      let station = try await connect(stand, setUp: "ln -sf /bin/busybox bin/cat")
      for key in ["a", "b", "c"] {
        let made = try await station.run("echo \(key)", key: key)
        #expect(made.output == "\(key)\n")
      }
      // The log has a page already, so the answer fits where the output does not.
      let code = "cat /dev/zero 2>&- >state/fill || echo yes"
      let end = try await station.exchange("k", [.ask(.check, "true"), .ask(.output, code)]).end
      guard case .outputFailed = end.verdict else { throw TestFailure("\(end.verdict)") }
    }
  }

  @Test func aCheckThatTheHostCannotStartCannotTell() {
    let now = Timestamp(milliseconds: 0)
    var inquiry = Inquiry(
      Exchange(key: "k", items: [.ask(.check, "true", 2)], environment: [:]), now: now)
    _ = inquiry.take(.notStarted(key: "k", "the disk is full"), now: now)
    #expect(FailureWords.of(.check(2), inquiry.answers) == "the check is inconclusive")
    #expect(inquiry.answers.first?.errorText == Array("the disk is full".utf8))
  }

  @Test(arguments: ["nc", "python3"]) func aBrokenClientIsNotARefusal(_ tool: String) async throws {
    try await Stand.run(.dash) { stand in
      let station = try await connect(stand, setUp: "ln -s ../false bin/\(tool)")
      let scripts = [
        ReachScript.tcp(variable: "to"), ReachScript.http(variable: "to", status: 200),
      ]
      for (number, code) in scripts.enumerated() {
        _ = try await station.exchange("\(number)", [.ask(.check, code)], ["to": "127.0.0.1:1"])
        #expect(try await station.answers("\(number)").map(\.status) == [3])
      }
    }
  }

  /// The action, `output`, and `require`, `unless` and `check` with and without `not` and `says`.
  private func forms(of script: Exchange.Script) -> [Exchange.Item] {
    var probes = [Exchange.Probe(stage: .output, index: 0, script: script, limit: 0)]
    for stage in [ProbeStage.require, .unless, .check] {
      for says in [nil, "yes"] {
        probes += [false, true].map {
          Exchange.Probe(
            stage: stage, index: 0, script: script, says: says, isNegated: $0, limit: 0)
        }
      }
    }
    return [.action(script, timeout: nil)] + probes.map { .probe($0) }
  }

  private func connect(_ stand: Stand, setUp: String = "") async throws -> Station {
    let quiet = Self.isSudoRS ? "" : "!syslog,!fqdn,!pam_session,"
    let login = try stand.script(
      "login",
      """
      set -e; cd; mkdir bin state
      for tool in cat df head ln mkdir mkfifo rm setsid sleep stat sudo tail; do
        ln -s "$(command -v $tool)" bin
      done
      # Under another name, the /bin/true of BusyBox or uutils would be another program.
      printf '#!/bin/sh\\nexit 0' >true; printf '#!/bin/sh\\nexit 1' >false; chmod 755 true false
      printf '%s\\n' 'Defaults \(quiet)secure_path=/usr/bin:/bin' \\
        'ALL ALL=(ALL) NOPASSWD: ALL' >sudoers
      echo "127.0.0.1 localhost $(uname -n)" >hosts
      \(setUp)
      for name in sudoers hosts; do mount --bind $name /etc/$name; done
      mount -t tmpfs -o size=2m none state
      chown nobody . bin
      exec setpriv --reuid=nobody --regid=nogroup --clear-groups \\
        env LC_ALL=C PATH="$HOME/bin" \(stand.flavour.shell) "$@"
      """)
    return try await stand.connect(login: ["/usr/bin/unshare", "--mount"] + login)
  }
}
