import RunbookCore
import RunbookEngine

/// A run that holds a schedule: it has left something half done on the schedule's hosts, and no later run has mended that.
struct HalfDoneRun {
  let run: RunSummary
  let left: HalfDone

  /// A held schedule starts no runs, so only other people's can come after the one that holds it.
  private static let mostJudged: Int = 20

  /// Looks at the runs of its runbook since its own last success, whoever has started them.
  @MainActor init?(holding schedule: Schedule, in store: any RunStore) async throws(JournalError) {
    func newest(
      _ count: Int, since time: Timestamp? = nil,
      where isWanted: @escaping @Sendable (RunKind) -> Bool
    ) async throws(JournalError) -> [RunSummary] {
      let query = RunQuery(limit: count, activeSince: time) {
        $0.identity == schedule.identity && $0.hasStarted && isWanted($0)
      }
      return try await store.runs(query)
    }
    let lastSuccess = try await newest(1) {
      schedule.includes($0.example) && $0.outcome == .succeeded
    }.first
    let suspects = try await newest(Self.mostJudged, since: lastSuccess?.started) {
      ![.succeeded, .closed].contains($0.outcome)
    }
    for run in suspects where run.owner == nil {
      guard try await !store.detailed(run).needsNewerVersion,
        case let state = try await store.state(of: run.id),
        let left = HalfDone(
          state, mindsTemporaryChanges: !schedule.overrides.contains(.temporaryChange))
      else { continue }
      if schedule.limit != nil,
        let own = try await newest(1, where: { schedule.includes($0.example) }).first
      {
        let hosts = Set(try await store.bindings(of: own.id).flatMap(\.hosts).map(\.name))
        if own.id != run.id, !state.binding.hosts.contains(where: { hosts.contains($0.name) }) {
          continue
        }
      }
      var isMended = false
      for success in try await newest(
        Self.mostJudged, since: run.lastEvent, where: { $0.outcome == .succeeded }) where !isMended
      {
        isMended = (try? await store.state(of: success.id)).map(left.isMended) == true
      }
      if isMended { continue }
      (self.run, self.left) = (run, left)
      return
    }
    return nil
  }

  /// The run that holds one of the configuration's schedules for this runbook.
  @MainActor static func holding(_ identity: RunIdentity, in store: any RunStore)
    async throws(JournalError) -> [HalfDoneRun]
  {
    var found: [HalfDoneRun] = []
    for schedule in ServiceConfiguration.current?.content.schedules ?? []
    where schedule.identity == identity && !schedule.isExternal {
      if let held = try await HalfDoneRun(holding: schedule, in: store) { found.append(held) }
    }
    return found
  }

  var reason: String {
    let remedy =
      run.isOver
      ? "repair that, and run it by hand"
      : "resume it or roll it back; closing it lets the schedule go on to the other hosts"
    return "run \(run.id) \(left.text): \(remedy)"
  }
}
