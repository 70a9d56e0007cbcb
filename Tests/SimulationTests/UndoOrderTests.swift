import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

@Suite("A change is undone after those that rest on it")
struct UndoOrderTests {
  private let world = ChangingWorld()

  @Test(arguments: [["base"], ["base", "link"], ["link", "base"]], [1, 3])
  func aStepThatUnlessSkipsOnARerunKeepsItsPlace(skipped: [String], hosts: Int) async throws {
    var body = """
      step base on db { unless `has-base` run `mkdir` rollback `rmdir` }
      step link on db { unless `has-link` run `link` rollback `unlink` }
      step last on db { run `touch` rollback `rm` }
      step verify on db { check `healthy` }
      """
    let names = (1...hosts).map { "db\($0)" }
    world.fail(["healthy@db1"] + names.flatMap { ["has-base@\($0)", "has-link@\($0)"] })
    let run = try world.simulate(body, hosts: hosts)
    _ = try await run.drive()
    world.fail("healthy@db1")
    for step in skipped {
      body.replace("has-\(step)", with: "has \(step)")
      let review = try await run.review(body, hosts: names, rerun: [step])
      _ = try await run.drive(ResumeOptions(review: review))
      #expect(world.probes.contains("has \(step)@db1"))
    }
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(
      world.log.dropFirst(3 * hosts).map { $0.prefix { $0 != "@" } }
        == ["rm", "unlink", "rmdir"].flatMap { Array(repeating: $0, count: hosts) })
  }

  @Test(arguments: [
    (["unless have"], ["base"]), (["stop`"], ["stop"]), (["stop`", "mkdir`"], ["stop", "base"]),
    (["stop`", "unless have"], ["stop", "base"]),
  ])
  func aRerunWithoutADistinctChangeKeepsTheOrder(edits: [String], rerun: [String]) async throws {
    var body = """
      input have = false
      step stop on db { run `stop` rollback `start` }
      step base on db { unless have run `mkdir` rollback `rmdir` }
      step link on db { run `link` rollback `unlink` }
      step verify on db { check `healthy` }
      """
    world.fail("healthy@db1")
    let run = try world.simulate(body, hosts: 1)
    _ = try await run.drive()
    for edit in edits {
      body.replace(
        edit, with: edit.replacing("have", with: "not have").replacing("`", with: " -f`"))
    }
    let review = try await run.review(body, hosts: ["db1"], rerun: rerun)
    _ = try await run.drive(ResumeOptions(review: review))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.suffix(3) == ["unlink@db1", "rmdir@db1", "start@db1"])
  }

  /// The steps of the first runbook and of the adopted one, where `+` marks an edit; and the order of the rollback.
  @Test(arguments: [
    ("link last", "base link+ last", "link base last"),
    ("link base last", "base+ link+ last", "last link base"),
    ("base link last", "base+ link last+", "last link base"),
    ("base fails last", "base+ fails+ last", "last fails base"),
  ])
  func aRerunIsUndoneBeforeTheStepsThatItFollows(first: String, second: String, order: String)
    async throws
  {
    func body(_ names: String) -> String {
      names.split(separator: " ").map { word in
        let name = word.replacing("+", with: "")
        return "step \(name) on db { run `make \(word)` rollback `\(name)` }\n"
      }.joined() + "step verify on db { check `healthy` }"
    }
    world.fail("healthy@db1", "make fails+@db1")
    let run = try world.simulate(body(first), hosts: 1)
    _ = try await run.drive()
    let edited = second.split(separator: " ").filter { $0.hasSuffix("+") }.map {
      String($0.dropLast())
    }
    let review = try await run.review(body(second), hosts: ["db1"], rerun: edited)
    _ = try await run.drive(ResumeOptions(review: review))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.suffix(3) == order.split(separator: " ").map { "\($0)@db1" })
  }

  @Test(arguments: [false, true])
  func aRerunKeepsItsPlaceAfterAFailedAttemptOrANewerChange(failsFirst: Bool) async throws {
    func body(_ added: String) -> String {
      """
      step base { run `mkdir` rollback `rmdir` } \(added)
      step fill { run `touch` rollback `rm` } step verify { check `healthy` }
      """
    }
    let run = try world.simulate(body(""))
    for failing in [failsFirst ? "mkdir@local" : "healthy@local", "healthy@local"] {
      world.fail(failing)
      _ = try await run.drive()
    }
    _ = try await run.resume(run.correction(body("step link { run `link` rollback `unlink` }")))
    _ = try await run.resume(rerun: ["base"])
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.suffix(4) == ["mkdir", "unlink", "rm", "rmdir"].map { $0 + "@local" })
  }

  @Test func aCorrectedChangeIsUndoneBeforeTheStepsThatRanEarlier() async throws {
    func body(_ file: String) -> String {
      """
      input file = "\(file)"
      step a on db { run `edit $file` rollback `restore $file` }
      step dir on db { run `mkdir $file` rollback `rmdir` }
      step b on db { run `edit conf` rollback `restore b` }
      step verify on db { check `healthy` }
      """
    }
    world.fail("healthy@db1")
    let run = try world.simulate(body("wrong"), hosts: 1)
    _ = try await run.drive()
    let review = try await run.review(body("conf"), hosts: ["db1"], rerun: ["a", "dir"])
    _ = try await run.drive(ResumeOptions(review: review))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(
      world.log.suffix(4)
        == ["rmdir", "restore conf", "restore b", "restore wrong"].map { $0 + "@db1" })
  }

  @Test(arguments: [
    (#"for n in ["a", "b"]"#, 1, "unmigrate unprepare@db1 unbackup@db1 unprepare@db1 unbackup@db1"),
    ("rolling db by 1", 2, "unmigrate unprepare@db1 unbackup@db1 unprepare@db2 unbackup@db2"),
  ])
  func aRerunThatBreaksOffWaitsForTheStepsAfterItsLoop(loop: String, hosts: Int, order: String)
    async throws
  {
    func body(_ action: String) -> String {
      """
      \(loop) {
        step backup on db { run `backup` rollback `unbackup` }
        step prepare on db { run `\(action)` rollback `unprepare` }
      }
      step migrate on any db { run `migrate` rollback `unmigrate` }
      step verify on db { check `healthy` }
      """
    }
    world.fail("healthy@db1", "broken@db1")
    let run = try world.simulate(body("prepare"), hosts: hosts)
    _ = try await run.drive()
    let review = try await run.review(
      body("broken"), hosts: (1...hosts).map { "db\($0)" }, rerun: ["prepare"])
    _ = try await run.drive(ResumeOptions(review: review))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(
      world.log.suffix(5).joined(separator: " ").replacing(/unmigrate@\w+/, with: "unmigrate")
        == order)
  }

  @Test func aStepOnThisMachineIsUndoneNewestFirstAcrossBatches() async throws {
    func body(_ added: String, _ action: String) -> String {
      """
      rolling db by 1 { \(added) step reload on db { run `\(action)` rollback `unload` } }
      step verify on db { check `healthy` }
      """
    }
    world.fail("healthy@db1")
    let run = try world.simulate(body("", "reload"), hosts: 2)
    _ = try await run.drive()
    let review = try await run.review(
      body("step register { run `add $db` rollback `drop $db` }", "reload -f"),
      hosts: ["db1", "db2"],
      rerun: ["reload@db1"], accept: ["reload@db2"])
    _ = try await run.drive(ResumeOptions(review: review))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(logged("add").count == 2)
    #expect(logged("drop") == logged("add").reversed())
  }

  @Test func aBrokenBatchIsUpBeforeTheNextGoesDownThoughAStepFollowsTheLoop() async throws {
    func body(_ version: String) -> String {
      """
      input v = "\(version)"
      rolling db by 1 {
        step stop on db { run `stop` rollback `up` }
        step swap on db { run `swap $v` rollback `unswap $v` }
        step start on db { run `start $v` rollback `down` }
      }
      step announce on any db { run `announce` rollback `retract` }
      step verify on db { check `healthy` }
      """
    }
    world.fail("healthy@db1", "start v2@db1")
    let run = try world.simulate(body("v1"), hosts: 2)
    _ = try await run.drive()
    let review = try await run.review(body("v2"), hosts: ["db1", "db2"], rerun: ["swap", "start"])
    _ = try await run.drive(ResumeOptions(review: review))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(
      world.log.filter { $0.hasPrefix("up") || $0.hasPrefix("down") }
        == ["down@db1", "up@db1", "down@db2", "up@db2"])
  }

  private func logged(_ verb: String) -> [Substring] {
    world.log.filter { $0.hasPrefix(verb) }.map { $0.dropFirst(verb.count + 1) }
  }

  @Test(arguments: ["a", "b"], [false, true])
  func anItemThatWasNotReachedAgainStaysBehindACorrectedOne(failing: String, isRolling: Bool)
    async throws
  {
    func body(_ version: String) -> String {
      """
      input v = "\(version)"
      for n in ["a", "b", "c"] {
        \(isRolling ? "rolling db by 1" : "phase all") {
          step conf on db { run `add $n $v` rollback `drop $n $v` }
          step reload on db { run `reload $n $v` rollback `reload` }
        }
      }
      step verify on db { check `healthy` }
      """
    }
    world.fail("healthy@db1", "reload \(failing) v2@db1")
    let run = try world.simulate(body("v1"), hosts: 1)
    _ = try await run.drive()
    let review = try await run.review(body("v2"), hosts: ["db1"], rerun: ["conf", "reload"])
    _ = try await run.drive(ResumeOptions(review: review))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(logged("add").contains("\(failing) v2@db1"))
    #expect(logged("drop") == logged("add").reversed())
  }

  @Test func aHostThatCatchesUpInPartLeavesTheOrderOfTheOthers() async throws {
    world.fail("backup@db2")
    let run = try world.simulate(
      """
      on failure continue
      step backup on db { run `backup` rollback anytime `discard` }
      step migrate on db { run `migrate` rollback anytime `restore` }
      """, hosts: 2)
    _ = try await run.drive()
    _ = try await run.drive()
    let actions = try await world.actions { _ = try await run.rollBack() }
    #expect(actions.filter { $0.hasSuffix("db1") } == ["restore@db1", "discard@db1"])
  }

  @Test func theHostsOfAStepGoBackTogetherWhereTheyCan() async throws {
    world.fail("stop@db2")
    let run = try world.simulate(
      """
      on failure continue
      step stop on db { run `stop` rollback `start` } step swap on db { run `swap` rollback `unswap` }
      step conf on db where name == "db1" { run `conf` rollback `unconf` }
      """, hosts: 2)
    _ = try await run.drive()
    world.fail()
    _ = try await run.drive()
    let actions = try await world.actions { _ = try await run.rollBack() }
    #expect(actions.map { $0.dropLast(4) } == ["unconf", "unswap", "unswap", "start", "start"])
  }

  @Test func nothingRestsOnAnAttemptThatFailed() async throws {
    world.fail("add a@db1", "healthy@db1")
    let run = try world.simulate(
      """
      for n in ["a", "b"] { on failure continue step add on db { run `add $n` rollback `drop $n` } }
      step verify on db { check `healthy` }
      """, hosts: 1)
    _ = try await run.drive()
    world.fail("healthy@db1")
    _ = try await run.drive()
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log == ["add a", "add b", "add a", "drop a", "drop b"].map { $0 + "@db1" })
  }

  @Test func aBatchWithARetriedHostIsUndoneInOnePiece() async throws {
    world.fail("stop@db1", "healthy@db1")
    let run = try world.simulate(
      """
      rolling db by 2 {
        on failure continue up to 1
        step stop on db { run `stop` rollback `up` }
        step start on db { run `start` rollback `down` }
      }
      step verify on db { check `healthy` }
      """, hosts: 4)
    _ = try await run.drive()
    world.fail("healthy@db1")
    _ = try await run.drive()
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(
      world.log.suffix(8).map { $0.prefix { $0 != "@" } } == [
        "down", "down", "up", "up", "down", "down", "up", "up",
      ])
  }

  @Test func aTemporaryChangeThatIsMadeAgainOutlastsTheRerun() async throws {
    func body(_ action: String) -> String {
      """
      phase deploy {
        step drain on db { run `drain` rollback at end `undrain` }
        step swap on db { run `\(action)` rollback `unswap` }
      }
      step other on db { run `make` rollback `drop` }
      step verify on db { check `healthy` }
      """
    }
    world.fail("healthy@db1", "broken@db1")
    let run = try world.simulate(body("swap"), hosts: 1)
    _ = try await run.drive()
    let review = try await run.review(body("broken"), hosts: ["db1"], rerun: ["swap"])
    _ = try await run.drive(ResumeOptions(review: review))
    #expect(try await run.rollBack() == .ended(.rolledBack))
    #expect(world.log.suffix(4) == ["broken@db1", "unswap@db1", "undrain@db1", "drop@db1"])
  }
}
