import Foundation
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookTransport

@Suite("Descendants of other users, and survivors")
struct SurvivorTests {
  private static let canIsolate =
    EndingTests.hasSudo
    && system("unshare --mount mount -t proc -o hidepid=2 proc /proc 2>/dev/null") == 0

  @Test(.enabled(if: canIsolate), arguments: Flavour.allCases)
  func whatTheScriptRanThroughSudoIsEndedAsItsOwner(_ flavour: Flavour) async throws {
    try await Stand.withProcesses(flavour) { stand in
      let station = try await connect(stand, allowing: "(daemon) NOPASSWD: ALL")
      let code = "sudo -u daemon sh -c '(timeout 100 sh stay orphan &); setsid sh stay group'; :"
      station.send("k", [.run(code)])
      _ = try await stand.pids(["orphan", "group"])
      station.link.send(.cancel(key: "k", graceSeconds: 5))
      #expect(try await station.ended("k").end.survivors == [])
      #expect(stand.living == [])
    }
  }

  @Test(.enabled(if: canIsolate), arguments: Flavour.allCases, [0, 2])
  func anActionAsAnotherUserIsEnded(_ flavour: Flavour, hidepid: Int) async throws {
    try await Stand.withProcesses(flavour) { stand in
      let station = try await connect(stand, allowing: "(daemon) NOPASSWD: ALL", hidepid: hidepid)
      let code = "cd \(stand.home); (setsid sh stay orphan &); timeout 100 sh stay group; :"
      station.send("k", [.run(code)], user: "daemon")
      _ = try await stand.pids(["orphan", "group"])
      station.link.send(.cancel(key: "k", graceSeconds: 5))
      #expect(try await station.ended("k").end.survivors == [])
      #expect(stand.living == [])
    }
  }

  /// With `exec`, the survivor is the process that the wrapper waits for.
  @Test(
    .enabled(if: canIsolate),
    arguments: zip(Flavour.allCases + Flavour.allCases, ["", "exec", "", "exec", "", "exec"]))
  func aSurvivorIsNamedAndNoActionStartsBesideIt(_ flavour: Flavour, exec: String) async throws {
    try await Stand.withProcesses(flavour) { stand in
      // With these settings sudo becomes the command, and so can't relay a signal to it.
      let rule = "NOPASSWD: /bin/sh stay root\nDefaults !use_pty,!pam_session,!pam_setcred"
      let station = try await connect(stand, allowing: rule)
      station.send("k", [.run("\(exec) sudo /bin/sh stay root; :")])
      let pid = try await stand.pids(["root"])[0]
      station.link.send(.cancel(key: "k", graceSeconds: 1))
      let end = try #require(try await station.look("k") { $0.end != nil }.end)
      #expect(end.verdict == .actionFailed && end.cancelled)
      // sudo-rs relays the signal whatever its settings.
      if ProcessInfo.processInfo.environment["LAB_HOST"] == "uutils" {
        #expect(end.survivors == [] && stand.living == [])
        return
      }
      #expect(end.survivors == ["\(pid) (sleep)"])
      #expect((end.status == nil) == (exec == "exec"))

      station.link.send(.cleanUp(mark: nil))
      let refused = try await station.exchange("l", [.run("true")]).end
      let reason =
        "process \(pid) (sleep) of an earlier attempt is still running; end it, then resume"
      #expect(refused.verdict == .notStarted(reason))
      #expect(try await station.exchange("m", [.ask(.check, "true")]).end.verdict == .complete)

      kill(pid, SIGKILL)
      _ = try await station.look("k") { $0.actionIsAlive == false }
      #expect(try await station.run("true", key: "n").status == 0)
    }
  }

  /// A service that was handed the output looks the same, so it is not signalled.
  @Test(arguments: Flavour.allCases)
  func anUntraceableWriterIsNamed(_ flavour: Flavour) async throws {
    try await Stand.withProcesses(flavour) { stand in
      let station = try await stand.connect()
      let code = "(setsid prlimit --locks=unlimited sh stay writer &); sh stay leader"
      station.send("k", [.run(code, timeout: 2000)])
      let pid = try await stand.pids(["writer", "leader"])[0]
      #expect(try await station.ended("k").end.survivors == ["\(pid) (sleep)"])
      #expect(stand.living == ["writer"])
    }
  }

  /// It loses its tag, as older versions of PAM make it do, and leaves its parent, its session and the script's output.
  @Test(.enabled(if: canIsolate), arguments: Flavour.allCases)
  func aDaemonStartedThroughSuIsNamed(_ flavour: Flavour) async throws {
    try await Stand.withProcesses(flavour) { stand in
      let station = try await connect(stand, allowing: "NOPASSWD: ALL")
      func start(_ name: String) -> String {
        "sudo su daemon -s /bin/sh -c 'setsid prlimit --locks=unlimited sh stay \(name) </dev/null >/dev/null 2>&1 &'"
      }
      #expect(try await station.run(start("earlier"), key: "j").status == 0)
      _ = try await stand.pids(["earlier"])
      station.send("k", [.run(start("stray") + "; sh stay leader")])
      let pid = try await stand.pids(["stray", "leader"])[0]
      station.link.send(.cancel(key: "k", graceSeconds: 5))
      let end = try await station.ended("k").end
      #expect(end.survivors == ["\(pid) (sleep)"])
      #expect(stand.living == ["earlier", "stray"])
      // It might be another action's daemon, so it does not close the host to the run.
      #expect(try await station.run("true", key: "l").status == 0)
    }
  }

  /// Start times are counted in hundredths of a second, and an action can follow another sooner than that.
  @Test(arguments: Flavour.allCases)
  func aDaemonFromJustBeforeTheActionIsNoStray(_ flavour: Flavour) async throws {
    try await Stand.withProcesses(flavour) { stand in
      let station = try await stand.connect()
      try stand.write(
        "three",
        """
        born() { cut -d ' ' -f 22 "/proc/$1/stat"; }
        for n in $(seq 200); do
          setsid sh stay "earlier$n" & earlier=$!
          setsid sh stay "leader$n" & leader=$!
          setsid sh stay "later$n" & later=$!
          if [ "$(born $earlier)" = "$(born $later)" ] && [ $earlier -lt $later ]; then
            echo $n $leader "$(born $leader)" $later >found
            exit
          fi
          kill $earlier $leader $later
        done
        """)
      _ = try await station.run("prlimit --locks=unlimited sh three >/dev/null 2>&1", key: "j")
      let found = try #require(stand.text("found")).split(whereSeparator: \.isWhitespace)
      let (round, leader, born, later) = (found[0], found[1], found[2], found[3])
      _ = try await stand.pids(["earlier", "leader", "later"].map { $0 + round })
      // The wrapper's pid only leads to its control group.
      try stand.writeClaim("k", "\(leader) \(born) \(station.facts.bootID) - \(later).1")
      station.link.send(.cancel(key: "k", graceSeconds: 5))
      _ = try await station.look("k") { $0.actionIsAlive == false }
      let notes = try FileManager.default.contentsOfDirectory(atPath: stand.directory())
      let strays = notes.filter { $0.hasPrefix("k.s+") }.map { $0.split(separator: "+").last }
      #expect(strays == ["\(later).\(born)"])
    }
  }

  @Test func survivorsComeBeforeTheRecord() {
    let record = EndRecord("+sleep+4711.99 ++12.7 a 0 143 1 0 0 0 0 ")
    #expect(record?.end.survivors == ["4711 (sleep)", "12 (unknown)"])
    #expect(record?.end.timedOut == true)
  }

  @Test(arguments: [
    "+ ", "+sleep ", "+sleep+ ", "+sleep+0.1 ", "+sleep+-5.1 ", "+sleep+99999999999.1 ",
    "+a+b+1.1 ", "+\u{1B}[2J+5.1 ", "+\(String(repeating: "x", count: 65))+5.1 ",
    String(repeating: "+sleep+5.1 ", count: 11),
  ])
  func malformedSurvivorsAreRejected(_ survivors: String) {
    #expect(EndRecord((survivors + "a 0 143 1 0 0 0 0 ")[...]) == nil)
  }

  /// Logs in as `nobody`, whom sudoers allows only this.
  private func connect(_ stand: Stand, allowing rule: String, hidepid: Int = 0) async throws
    -> Station
  {
    try stand.write("sudoers", "Defaults !syslog\nnobody ALL=\(rule)\n")
    let login = try stand.script(
      "login",
      """
      chmod 777 "$HOME"
      exec unshare --mount sh -euc '
        mount --bind "$HOME/sudoers" /etc/sudoers
        mount -t proc -o hidepid=\(hidepid) proc /proc
        exec setpriv --reuid=nobody --regid=nogroup --clear-groups \(stand.flavour.shell) "$@"' sh "$@"
      """)
    return try await stand.connect(login: login)
  }
}
