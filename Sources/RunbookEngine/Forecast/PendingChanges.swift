import RunbookCore

/// Compares the files that a run has yet to install with those on its hosts, for the person who is asked to approve it.
package struct PendingChanges: Sendable {
  private let state: RunState
  private let hosts: ForecastHosts
  private let prober: TaskProber
  private let files: any LocalFiles

  /// - Parameter name: for the state directories on the hosts; must not be a run's id.
  package init(
    of state: RunState, name: String, transport: any Transport, clock: any RunClock,
    secrets: (any SecretReader)?,
    files: any LocalFiles
  ) {
    self.state = state
    self.files = files
    hosts = ForecastHosts(transport: transport, clock: clock, name: name, state: state)
    prober = TaskProber(
      hosts: hosts, vault: SecretVault(state.plan.secrets, reader: secrets), files: files)
  }

  /// - Throws: the first secret that a guard needs and that can't be read.
  package func forecast() async throws(SecretProblem) -> Forecast {
    var forecast = Forecast()
    do {
      for step in state.index.steps where step.hasFile {
        forecast.items += try await rows(of: step)
      }
    } catch {
      await hosts.close()
      throw error
    }
    await hosts.close()
    forecast.items = await markingChangedFiles(in: forecast.items)
    forecast.unreachable = await hosts.unreachable
    return forecast
  }

  /// The diff of such a file is not that of the content which a yes would approve.
  private func markingChangedFiles(in rows: [ForecastRow]) async -> [ForecastRow] {
    let builder = ExchangeBuilder(state, SecretVault([], reader: nil))
    let paths = rows.map { builder.localPath(of: $0.task) }
    let now = await files.checksums(
      of: Set(paths.compactMap(\.self)).intersection(state.proposedFiles.keys))
    return zip(rows, paths).map { row, path in
      guard let path, let checksum = now[path], checksum != state.proposedFiles[path] else {
        return row
      }
      return ForecastRow(
        task: row.task,
        verdict: .cannot(
          "\(path) is not the file that was proposed: restore it, or stop and resume the run to propose this one"
        ))
    }
  }

  private func rows(of step: Step) async throws(SecretProblem) -> [ForecastRow] {
    let (ids, names) = (state.tasksToCome(of: step), step.namesInProbes(state.plan))
    let known = ids.filter { state.knows(names, for: $0, step) }
    let findings = try await prober.results(of: known, step, in: state, given: Assumptions(state))
    return ids.map { id in
      switch findings[id] {
      case .assumed(let row)?: row
      case .unreachable(let reason)?: ForecastRow(task: id, verdict: .noAnswer(reason))
      case .observed(let events)?: ForecastRow(task: id, verdict: verdict(of: events))
      case nil: ForecastRow(task: id, verdict: .unknown(.notReached))
      }
    }
  }

  /// A guard that fails now, or a file that is missing now, may be what an earlier step is there to change.
  private func verdict(of events: [Event]) -> ForecastRow.Prediction {
    guard case .exchangeEnded(_, let end, _)? = events.last, end.verdict == .satisfied,
      case .probeAnswered(_, let answer, _)? = events.dropLast().last
    else { return .unknown(.notReached) }
    return .satisfied(answer.index)
  }
}
