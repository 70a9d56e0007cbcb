import RunbookCore
import Testing

@testable import RunbookTrial

@Suite("Who is to blame for a difference")
struct TimelineTests {
  /// Each period is its work and the content that it leaves in `/etc/f`, which begins as "old". `-a` is the rollback of
  /// `a`, a step in capitals has no rollback, and an empty content removes the file.
  private func verdict(_ periods: KeyValuePairs<String, String>, ignoring: [String] = [])
    -> Timeline.Verdict
  {
    var content = "old"
    let timeline = Timeline(
      periods: periods.map { work, left in
        defer { content = left }
        return period(work, content == left ? [] : [change("/etc/f", content, left)])
      })
    return timeline.verdict(Excuses(ignoring: ignoring, places: ["/"])) {
      $0.step.first?.isUppercase == true
    }
  }

  private func period(_ work: String, _ changes: [HostChange]) -> Timeline.Period {
    let all = work.split(separator: " ").map { word in
      let name = word.trimmingPrefix("-").split(separator: "@")
      return Timeline.Work(
        task: TaskID(String(name[0]), host: String(name.dropFirst().first ?? "h")),
        isRollback: word.hasPrefix("-"))
    }
    return Timeline.Period(work: Set(all), changes: changes)
  }

  private func change(_ name: String, _ old: String, _ new: String) -> HostChange {
    func state(_ text: String) -> ItemState? {
      text.isEmpty ? nil : ItemState(kind: text == "/" ? "d" : "-", content: text, size: text.count)
    }
    return HostChange(item: HostItem(host: "h", name: name), before: state(old), after: state(new))
  }

  @Test func whatIsRestoredIsNoDifference() {
    #expect(verdict(["a": "1", "b": "2", "-b": "1", "-a": "old"]).leftovers.isEmpty)
  }

  @Test func theStepWhoseRollbackFellShortIsBlamed() {
    #expect(verdict(["a": "1", "b": "12", "-b": "12", "-a": "2"]).leftovers.map(\.step) == ["b"])
    #expect(verdict(["a": "1", "b": "12", "-b": "1", "-a": "1"]).leftovers.map(\.step) == ["a"])
  }

  @Test func aRollbackIsBlamedForWhatNoActionTouched() {
    let leftovers = verdict(["a": "old", "b": "old", "-b": "", "-a": ""]).leftovers
    #expect(leftovers.map(\.step) == ["b"] && leftovers.map(\.isByRollback) == [true])
  }

  @Test func aChangeOutsideAnyActionStillFails() {
    #expect(verdict(["": "1", "a": "1", "-a": "1"]).leftovers.map(\.step) == [nil])
  }

  @Test func workOnOneHostIsBlamedForAnotherOnlyIfNothingRanThere() {
    #expect(verdict(["a@other": "1", "-a@other": "1"]).leftovers.map(\.step) == ["a"])
    #expect(verdict(["A@other b": "1", "-b": "1"]).leftovers.map(\.step) == ["b"])
  }

  @Test func theWorkOfAStepWithoutRollbackIsExcusedButMustNotBeDamaged() {
    let kept = verdict(["A": "1", "b": "2", "-b": "1"])
    #expect(kept.leftovers.isEmpty && Array(kept.kept.values) == ["A"])
    #expect(verdict(["a": "1", "B": "12", "-a": "2"]).leftovers.isEmpty)
    let damaged = verdict(["A": "1", "b": "2", "-b": "3"]).leftovers
    #expect(damaged.map(\.step) == ["b"] && damaged.map(\.change.before?.content) == ["1"])
  }

  @Test func aNewDirectoryMayStayForWhatItHolds() {
    let timeline = Timeline(periods: [
      period("a", [change("/srv/dumps", "", "/"), change("/srv/dump", "", "/")]),
      period("B", [change("/srv/dumps/1", "", "rows")]),
    ])
    let verdict = timeline.verdict(Excuses(ignoring: [], places: ["/"])) { $0.step == "B" }
    #expect(verdict.leftovers.map(\.change.item.name) == ["/srv/dump"])
  }

  @Test(arguments: [
    "/etc/f": true, "/etc": true, "/etc/": true, "*/f": true, "/e": false, "/etc/f/g": false,
  ])
  func aPatternCoversWhatIsBelowIt(pattern: String, isIgnored: Bool) {
    let verdict = verdict(["a": "1"], ignoring: [pattern])
    #expect(verdict.leftovers.isEmpty == isIgnored && verdict.ignored.isEmpty != isIgnored)
  }

  @Test func thePrintedPatternMatchesOnlyItsName() {
    let excuses = Excuses(ignoring: [Excuses.pattern(for: "/srv/[a]*")], places: [])
    #expect(excuses.reason(for: "/srv/[a]*") == .ignored && excuses.reason(for: "/srv/ab") == nil)
  }

  @Test func aLogMayAppearAndGrowButNotShrinkOrVanish() {
    let excuses = Excuses(ignoring: [], places: ["/"])
    let reasons = [("", "1"), ("1", "12"), ("12", "1"), ("1", "")].map {
      excuses.reason(for: change("/var/log/app", $0, $1))
    }
    #expect(reasons == [.noise, .noise, nil, nil])
  }

  @Test func aDumpedDatabaseMayChangeItsFilesButNotLoseTheirDirectory() {
    var excuses = Excuses(ignoring: [], places: ["/"])
    #expect(excuses.reason(for: change("/var/lib/mysql/binlog.000001", "1", "")) == nil)
    excuses.covered["h"] = ["mysql"]
    #expect(excuses.reason(for: change("/var/lib/mysql/binlog.000001", "1", "")) == .noise)
    #expect(excuses.reason(for: change("/var/lib/mysql/shop", "/", "")) == nil)
  }

  @Test func aDirectoryThatTheUserComparesIsNoNoise() {
    #expect(Excuses(ignoring: [], places: ["/"]).reason(for: "/var/cache/app/f") == .noise)
    #expect(
      Excuses(ignoring: [], places: ["/var/cache/app"]).reason(for: "/var/cache/app/f") == nil)
  }
}
