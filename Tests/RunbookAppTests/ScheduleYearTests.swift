import Foundation
import RunbookCore
import RunbookEngine
import RunbookSystem
import Testing

@testable import Harness
@testable import RunbookApp

/// Two servers with their own connections to a real database, and a simulated clock. A run is only its first and last events.
@MainActor @Suite("A year of schedules")
final class ScheduleYearTests {
  private struct Killed: Error {}

  private var random = SeededGenerator(seed: 2027)
  private var kills = 0
  private var lostRaces = 0

  @Test(
    .enabled(if: PostgresServer.isInstalled), arguments: Sample.isWhole ? [false, true] : [true])
  func startsEachDueTimeOnce(hasDowntime: Bool) async throws {
    let address = try PostgresServer.shared.database("year_\(hasDowntime)")
    let servers = [
      try await StateLocation.openStore(address, forNewRun: true),
      try await StateLocation.openStore(address, forNewRun: true),
    ]
    let schedule = try Configuration(
      "[schedule s]\nrunbook = a\ncron = 30 2 * * *\ntime-zone = Europe/Paris", path: "/c"
    ).schedules[0]
    // 2021, in which summer time lasted from day 86, which had no 02:30, to day 303, which had two.
    let newYear = Timestamp(milliseconds: 1_609_459_200_000)
    let nights = (0..<365).map { day in
      newYear + (day * 1440 + (day == 86 ? 60 : (87...303).contains(day) ? 30 : 90)) * 60_000
    }
    var attended: [Timestamp] = []
    for due in nights {
      if hasDowntime, due != nights.first, due != nights.last,
        Int.random(in: 0..<4, using: &random) == 0
      {
        continue
      }
      attended.append(due)
      for now in [due + -1000, due, due + 3_660_000] {
        var isSettled = false
        for _ in 0..<100 where !isSettled {
          for task in servers.map({ store in
            Task { await self.settle(schedule, in: store, at: now) }
          }) where await task.value { isSettled = true }
        }
        try #require(isSettled)
      }
    }

    let all = try await servers[0].runs(limit: .max).reversed()
    #expect(all.filter { $0.notStarted == nil }.map(\.started) == attended)
    var missed: [Timestamp] = []
    for due in nights where !attended.contains(due) {
      guard let id = try await schedule.key(for: due).run(in: servers[0])?.id else { continue }
      let last = try #require(all.first { $0.id == id }?.notStarted?.through)
      missed += nights.filter((due...last).contains)
    }
    #expect((attended + missed).sorted() == nights)
    #expect(missed.isEmpty != hasDowntime && !all.contains { $0.notStarted?.kind == .refused })
    #expect(kills > 100 && lostRaces > 0)
    print(
      "\(attended.count) started, \(missed.count) missed, \(kills) kills, \(lostRaces) lost races")
  }

  private func settle(_ schedule: Schedule, in store: any RunStore, at now: Timestamp) async -> Bool
  {
    let times = DueTimes(
      schedule: schedule, store: store, start: { try await self.run($0, in: store, at: now) },
      record: {
        try self.mayDie()
        try await StartRecord(
          "a", in: "/nowhere", environment: nil, inputs: [:], by: schedule.person
        ).write($0, key: $1, to: store)
        try self.mayDie()
      },
      close: { Issue.record("run \($0.id) was left open") })
    do {
      return try await times.settle(at: now) > now
    } catch {
      if !(error is Killed) { lostRaces += 1 }
      return false
    }
  }

  private func run(_ key: StartKey, in store: any RunStore, at now: Timestamp) async throws {
    try mayDie()
    let plan = Plan(name: "a", origin: Origin(file: "a.runbook", line: 1, column: 1))
    let session = try await RunSession.begin(
      store, plan: plan, sources: [:], binding: Binding(), key: key, options: DriveOptions())
    let events = session.opening.facts.map(\.event) + [.runEnded(.succeeded)]
    do {
      try mayDie()
      try await session.journal.append(events.map { JournalEntry(Fact(time: now, event: $0)) })
    } catch {
      await session.journal.release()
      throw error
    }
    await session.journal.release()
    try mayDie()
  }

  private func mayDie() throws {
    guard Int.random(in: 0..<5, using: &random) == 0 else { return }
    kills += 1
    throw Killed()
  }
}
