import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookRehearsal

/// A deployment fails its last check, is repeated in part, and is rolled back. The services show whether the order was right.
@Suite("After a rerun, a rollback leaves every service up on its old version")
struct RerunRollbackTests {
  struct Story: CustomTestStringConvertible {
    var loop: String?
    var rerun: [String]
    var correctsVersion: Bool
    var addsStep: Bool
    var drains: Bool
    var failure: String?

    var testDescription: String {
      "\(loop ?? "no loop"), \(rerun), corrected \(correctsVersion), added \(addsStep), drains \(drains), \(failure ?? "no failure")"
    }

    var hasItems: Bool { loop?.hasPrefix("for") == true }

    func body(isEdited: Bool) -> String {
      let unit = hasItems ? "$n" : "$host"
      func step(_ name: String, _ undo: String, _ value: String = "-") -> String {
        let edit = isEdited && rerun.contains(name) ? "again" : "once"
        return
          "step \(name) on db { run `\(name) \(unit) \(value) \(edit)` rollback anytime `\(undo) \(unit) \(value)` }\n"
      }
      let steps =
        (isEdited && addsStep ? step("prepare", "unprepare") : "")
        + (drains
          ? "step drain on db { run `drain \(unit) -` rollback at end anytime `undrain \(unit) -` }\n"
          : "")
        + step("fetch", "unfetch", "$version") + step("stop", "up")
        + step("swap", "unswap", "$version")
        + "step probe on db { check `probe \(unit) - \(isEdited ? "again" : "once")` }\n"
        + step("start", "down")
      return """
        input version = "\(isEdited && correctsVersion ? "v3" : "v2")"
        \(loop.map { "\($0) {\n\(steps)}" } ?? steps)
        step verify on db { check `healthy` }
        """
    }
  }

  /// A service keeps the version that it was started with. Each swap has saved the file that it replaced.
  private struct Service {
    var file = "old"
    var running: String? = "old"
    var saved: [String: String] = [:]

    mutating func take(_ verb: String, _ version: String) {
      switch verb {
      case "stop", "down": running = nil
      case "start", "up": running = running ?? file
      case "swap": (saved[version], file) = (saved[version] ?? file, version)
      case "unswap": file = saved[version] ?? "nothing"
      default: break
      }
    }
  }

  private static let stories = [nil, "rolling db by 1", #"for n in ["db1", "db2"]"#].flatMap {
    loop in
    [
      ["fetch", "stop", "swap", "start"], ["stop", "swap", "start"], ["stop", "swap"],
      ["swap", "start"], ["swap"], ["fetch", "stop", "start"],
    ].flatMap { rerun in
      let failures = (rerun.suffix(3) + ["probe"]).flatMap { step in
        (loop == nil ? ["db1"] : ["db1", "db2"]).map { Optional("\(step) \($0)") }
      }
      // After a newer change, a `stop` that is repeated without its `start` is undone by time.
      let edits = rerun == ["stop", "swap"] ? 0..<2 : 0..<6
      return edits.flatMap { edit in
        ([nil] + failures).map {
          Story(
            loop: loop, rerun: rerun, correctsVersion: edit % 2 == 1, addsStep: edit / 2 == 1,
            drains: edit / 2 == 2, failure: $0)
        }
      }
    }
  }

  /// `make soak` takes all.
  private static let sample = stories.enumerated()
    .filter { RehearsedRunbook.isSoak || $0.offset % 17 == 0 }.map(\.element)

  @Test(arguments: sample)
  func andTakesNoFurtherServiceDownMeanwhile(_ story: Story) async throws {
    let world = ChangingWorld()
    let hosts = story.loop?.hasPrefix("rolling") == true ? ["db1", "db2"] : ["db1"]
    world.fail("healthy@db1")
    let run = try world.simulate(story.body(isEdited: false), hosts: hosts.count)
    _ = try await run.drive()
    let failing = [story.failure].compactMap(\.self).flatMap { failure in
      ["-", "v2", "v3"].flatMap { value in hosts.map { "\(failure) \(value) again@\($0)" } }
    }
    world.fail(failing + ["healthy@db1"])
    let kept = ["fetch", "swap"].filter { story.correctsVersion && !story.rerun.contains($0) }
    let review = try await run.review(
      story.body(isEdited: true), hosts: hosts, rerun: story.rerun + ["probe"], accept: kept)
    _ = try await run.drive(ResumeOptions(review: review))
    let forward = world.log.count
    #expect(failing.isEmpty || (world.log + world.probes).contains(where: failing.contains))
    #expect(try await run.rollBack() == .ended(.rolledBack))

    var services: [String: Service] = [:]
    var allowed = 1
    for (position, line) in world.log.enumerated() {
      let words = line.split { " @".contains($0) }.map(String.init)
      // A start that fails leaves the service as it is; the other actions fail after their work.
      if words[0] != "start" || !failing.contains(line) {
        services[words[1], default: Service()].take(words[0], words[2])
      }
      let down = services.values.count { $0.running == nil }
      // An item that has broken off waits for the items after it.
      if position < forward {
        allowed = max(1, down) + (story.hasItems && story.failure != nil ? 1 : 0)
      }
      try #require(down <= allowed, "\(world.log[forward...position])")
    }
    #expect(
      services.values.allSatisfy { $0.file == "old" && $0.running == "old" },
      "\(world.log[forward...])")
  }
}
