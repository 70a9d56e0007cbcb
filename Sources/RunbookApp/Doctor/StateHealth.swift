import Glibc
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Whether the state directory can be used and holds what was written to it.
@MainActor package struct StateHealth {
  package let location: StateLocation
  package let notedHead: [UInt8]?

  package init(_ location: StateLocation, notedHead: [UInt8]?) {
    self.location = location
    self.notedHead = notedHead
  }

  package var findings: [Finding] {
    get async {
      do {
        let place = location.isDatabase ? [] : writable + disk
        let store = try await location.openStore()
        return try await place + chains(store) + [Retention.growth(of: store)].compactMap(\.self)
      } catch CommandError.noRuns {
        return [
          Finding(
            area: .state, grade: notedHead == nil ? .note : .bad,
            text: "no state in \(location.shownState) yet")
        ]
      } catch {
        let text = ErrorText(commands: Commands(), style: .plain).text(CommandError(error))
        let lines = text.split(separator: "\n").map(String.init)
        return [
          Finding(
            area: .state, grade: .bad,
            text: lines.first?.replacing("error: ", with: "") ?? "it can't be used",
            help: lines.dropFirst().first?.replacing("  = help: ", with: ""))
        ]
      }
    }
  }

  private var directory: String { location.state }

  /// Checked separately: a read-only directory can be opened, but no run can start in it.
  private var writable: [Finding] {
    if access(directory, W_OK | X_OK) == 0 { return [] }
    return [
      Finding(
        area: .state, grade: .bad,
        text: "\(directory) can't be written: \(String(cString: strerror(errno)))",
        help: "change its owner to the user who runs reprise, or choose another with --state DIR")
    ]
  }

  private var disk: [Finding] {
    var facts = statvfs()
    guard statvfs(directory, &facts) == 0 else { return [] }
    let free = Int(facts.f_bavail) * Int(facts.f_frsize)
    if free < 256 << 20 {
      return [
        Finding(
          area: .disk, grade: .bad, text: "only \(Words.size(free)) are free in \(directory)",
          help: "free up space: a full disk stops every run before its next step")
      ]
    }
    return [Finding(area: .disk, grade: .good, text: "\(Words.size(free)) free in \(directory)")]
  }

  /// Warns about runbooks whose newest run works on a host that stores the state.
  private func stateHostWarnings(
    _ runs: [RunSummary], _ store: any RunStore
  ) async throws(JournalError) -> [Finding] {
    guard location.isDatabase else { return [] }
    var findings: [Finding] = []
    for run in runs {
      let hosts = try await store.bindings(of: run.id).last?.hosts ?? []
      let shared = location.hostsOfState(among: hosts)
      guard !shared.isEmpty else { continue }
      findings.append(
        Finding(
          area: .state, grade: .note,
          text: "\(run.runbook) works on \(Words.list(shared)), which stores this state",
          help:
            "keep its state elsewhere: `reprise run \(run.runbook) --state DIR`, or `reprise copy RUN --to DIR`"
        ))
    }
    return findings
  }

  /// Verifies the hash of every event of every run.
  private func chains(_ store: any RunStore) async throws(JournalError) -> [Finding] {
    var runs = try await RunCursor(RunQuery(), in: store)
    var (events, resumable, newest) = (0, [RunSummary](), [RunIdentity: RunSummary]())
    var broken: [Finding] = []
    let patience = ProgressNotice()
    patience.begins("reading \(Words.count(runs.count, "run"))")
    defer { patience.end() }
    while let run = try await runs.next() {
      if run.isResumable { resumable.append(run) }
      if run.notStarted == nil, newest[run.identity] == nil { newest[run.identity] = run }
      switch try await store.verify(run.id) {
      case .intact(let count, _): events += count
      case .broken(let breach):
        broken.append(
          Finding(
            area: .state, grade: .bad, text: "damaged: \(breach.detail(run.id))",
            help: "restore a good copy of the state directory; only the runs named here are affected"))
      }
    }
    var open: [RunSummary] = []
    for run in resumable {
      if run.state == .ended(.failed), (try? await store.state(of: run.id))?.isFinishedDiagnosis == true { continue }
      open.append(run)
    }
    var findings = broken + (try await stateHostWarnings(newest.values.sorted { $0.started > $1.started }, store))
    if broken.isEmpty {
      findings.append(
        Finding(
          area: .state, grade: .good,
          text: "\(Words.count(runs.count, "run")) with \(Words.count(events, "event")) in "
            + "\(location.shownState), every chain intact",
          help: "this detects corruption, not tampering" + (notedHead == nil ? ": see --head" : "")))
    }
    if let notedHead {
      let found = try await store.event(hash: notedHead)
      findings.append(
        found.map {
          Finding(
            area: .state, grade: .good,
            text: "the given head is event \($0.sequence) of run \($0.run)"
              + (broken.isEmpty ? ": unchanged up to that event" : ""))
        }
          ?? Finding(
            area: .state, grade: .bad, text: "no event of any run has the given head",
            help: "the run was removed or tampered with, or the head belongs to another state directory"))
    }
    if !open.isEmpty {
      findings.append(
        Finding(
          area: .state, grade: .note,
          text: "\(Words.count(open.count, "run")) can be resumed: "
            + Words.list(open.map(\.id))))
    }
    return findings
  }
}
