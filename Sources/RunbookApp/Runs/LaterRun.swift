import Glibc
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// A run that may have built on an older one: it has made changes since, under the same lock, to the same files, or with
/// the commands of the same runbook.
package struct LaterRun: Sendable {
  /// Nil for whatever runs are in the archive `copiedTo`, which can't be read.
  package let summary: RunSummary?
  package let locks: [String]
  package let files: [String]
  /// It is a run of the same runbook, and has run commands on the same hosts.
  var isRepetition: Bool = false
  /// The state that has the run now. This one can neither undo it, nor see that it was undone.
  var copiedTo: String?

  /// The run's id, or the directory of the archive.
  package var name: String { summary?.id ?? copiedTo ?? "" }

  /// The newest of those whose changes are still in place. A run that holds one of the locks now keeps the rollback
  /// from starting anyway, so then there are none, except for a preview.
  @MainActor package static func all(
    after old: RunState, forRewind: Bool = false, isPreview: Bool = false, in store: any RunStore
  )
    async throws(JournalError) -> [LaterRun]
  {
    let own = RunChanges(of: old)
    guard old.hasSomethingToUndo || !old.inFlight.isEmpty || !old.barrier().isEmpty,
      let first = own.first
    else { return [] }
    // Consent to resume or rewind the run is no consent to roll it back.
    let isUnderway = forRewind ? old.corrections.rewind != nil : old.rollbacks[Instance("")] != nil
    let overridden = isUnderway ? old.laterRunsConsent.toUndo : nil
    let since = max(first, overridden ?? first)
    return try await all(
      meeting: own, of: old, for: isPreview ? .preview : .rollback, in: store, from: since
    ) { _ in since }
  }

  /// The runs that have acted since a stopped one began, and whose work it could overwrite if it went on. A one-off
  /// command does not count: that is how people mend a run.
  ///
  /// - Parameter anew: no earlier override counts.
  @MainActor static func all(overtaking old: RunState, anew: Bool, in store: any RunStore)
    async throws(JournalError) -> [LaterRun]
  {
    guard let started = old.startedAt,
      old.index.steps.contains(where: { $0.changesHost || $0.rollbackBlock != nil })
    else { return [] }
    var own = RunChanges(of: old, withDirectories: true)
    own.addPlannedFiles(of: old)
    let consent = old.laterRunsConsent
    let passed: [Timestamp?] = [
      old.deferral.until == nil ? consent.leftQueueAt : SystemClock.wall,
      old.plan.yields ? own.first : nil, anew ? nil : consent.toGoOn,
    ]
    let since = passed.compactMap(\.self).max() ?? started
    // Whoever ran this runbook while the run was waiting for its time has asked for something newer.
    let asked = consent.wasDeferred ? passed.dropFirst().compactMap(\.self).max() ?? started : since
    return try await all(meeting: own, of: old, for: .resume, in: store, from: asked) { run in
      if run.isOneOff { return nil }
      if run.identity == old.identity, !run.kind.isScheduled, run.started > started { return asked }
      // What an older run did before this one's first change is not later work in any sense.
      return run.started > started ? since : own.first.map { max($0, since) }
    }
  }

  private enum Purpose { case resume, rollback, preview }

  /// Looks in the state, and then in the archives that have runs of that time.
  ///
  /// - Parameter start: from when a run's work counts, at the `earliest`; nil if none of it does.
  @MainActor private static func all(
    meeting own: RunChanges, of old: RunState, for purpose: Purpose, in store: any RunStore,
    from earliest: Timestamp, since start: (RunSummary) -> Timestamp?
  ) async throws(JournalError) -> [LaterRun] {
    let sharesSomething = !(old.lockNamesOfPlan + old.lockNames).isEmpty || !own.files.isEmpty
    let query = RunQuery(activeSince: earliest) { [name = old.identity.name] in
      $0.hasStarted && (sharesSomething || $0.identity.name == name)
    }
    guard
      var found = try await some(
        query, meeting: own, of: old, for: purpose, in: store, since: start)
    else { return [] }
    for (directory, isDated) in try await store.archiveDirectories(activeSince: earliest)
    where found.count < Limits.laterRuns {
      do {
        let archive = try await StateLocation.openStore(directory)
        let archived = try await some(
          query, meeting: own, of: old, for: purpose, in: archive, since: start)
        // One that was copied back has been found already.
        for var run in archived ?? []
        where !found.contains(where: { $0.name == run.name }) {
          guard run.copiedTo == nil else { continue }
          run.copiedTo = directory
          found.append(run)
        }
      } catch  where isDated {
        found.append(LaterRun(summary: nil, locks: [], files: [], copiedTo: directory))
      } catch {
        // It would hold up every run for good, although its runs are older than this release.
        Output.error.write(
          "warning: the archive \(Printable.text(directory)) can't be read, so later runs in it are not considered\n"
        )
      }
    }
    return found
  }

  /// Nil if a run holds one of the locks now.
  @MainActor private static func some(
    _ query: RunQuery, meeting own: RunChanges, of old: RunState, for purpose: Purpose,
    in store: any RunStore, since start: (RunSummary) -> Timestamp?
  ) async throws(JournalError) -> [LaterRun]? {
    let locks = Set(old.lockNamesOfPlan + old.lockNames)
    let ownHostLocks = hostLocks(of: old).mapValues { Whereabouts.Index(of: $0) }
    let ownPlaces = Whereabouts.Index(own.files.keys)
    let ownHosts = Whereabouts.Index(of: old.binding.hosts + (old.binding.outside ?? []))
    var found: [LaterRun] = []
    var runs = try await RunCursor(query, in: store)
    while found.count < Limits.laterRuns, let run = try await runs.next() {
      guard run.id != old.runID, let since = start(run), run.lastEvent >= since else { continue }
      guard !run.needsNewerVersion else {
        if run.identity == old.identity {
          found.append(
            LaterRun(summary: run, locks: locks.sorted(), files: []))
        }
        continue
      }
      let state = try await store.state(of: run.id)
      if purpose != .preview, state.outcome == nil, !locks.isDisjoint(with: state.lockNames) {
        return nil
      }
      let changes = RunChanges(of: state, since: since, withDirectories: own.hasDirectories)
      let files = changes.files.flatMap { place, paths -> [String] in
        let ownPaths: [String] = ownPlaces.matches(of: place).flatMap { own.files[$0] ?? [] }
        return paths.filter { path in ownPaths.contains { overlap($0, path) } }
      }
      let onHosts = hostLocks(of: state).filter { name, hosts in
        hosts.contains { ownHostLocks[name]?.contains($0) == true }
      }
      // Another environment has other locks, unless it is only another name for these hosts.
      let isSamePlace =
        !changes.hosts.isEmpty
        && changes.hosts.compactMap(state.host(named:)).allSatisfy(ownHosts.contains)
      let namesakes: [String] =
        isSamePlace ? state.declaredLockNames.filter(old.declaredLockNames.contains) : []
      // Two runs of one runbook, each with a `--limit` of its own.
      let isApart =
        purpose == .resume && !changes.hasLocalChanges
        && run.identity == old.identity
        && changes.hosts.allSatisfy { name in
          old.binding.outside?.contains { $0.name == name } == true
        }
      let shared: [String] =
        changes.first == nil || isApart
        ? []
        : (state.lockNamesOfPlan + state.lockNames).withoutRepeats.filter(locks.contains)
          .unlessEmpty
          ?? Set(namesakes).union(onHosts.keys).sorted()
      // A standby carries on a run that was meant to overlap. A rollback has already dealt with a run that is undone.
      let isExcused: Bool =
        purpose == .resume
        ? Person.isStandby && old.laterRunsConsent.mayOverlap : state.outcome == .rolledBack
      let isRepetition = !isExcused && changes.repeats(old, in: state)
      if !shared.isEmpty || !files.isEmpty || isRepetition {
        found.append(
          LaterRun(
            summary: run, locks: shared, files: Set(files).sorted(), isRepetition: isRepetition,
            copiedTo: state.copiedTo))
      }
    }
    return found
  }

  /// The hosts that each lock is held on. Runs of all environments share these.
  private static func hostLocks(of state: RunState) -> [String: [Host]] {
    var hosts: [String: [Host]] = [:]
    for host in state.hostsWithLocks.compactMap(state.host(named:)) {
      for name in state.lockNames(on: host.name) { hosts[name, default: []].append(host) }
    }
    return hosts
  }

  /// Why it matters: `held the lock "release"; changed /etc/app.conf`.
  package func reason(_ words: ReportWords) -> String {
    if summary == nil {
      return words(
        "this archive may have such runs, and can't be read",
        "cette archive peut en contenir, et est illisible")
    }
    let held =
      locks.isEmpty
      ? nil : words("held the lock ", "a tenu le verrou ") + words.list(locks.map { "\"\($0)\"" })
    let changed = files.isEmpty ? nil : words("changed ", "a modifié ") + words.list(files, most: 3)
    let copied = copiedTo.map {
      words("only its copy in \($0) can be undone", "seule sa copie dans \($0) peut être défaite")
    }
    let repeated =
      isRepetition
      ? words("ran this runbook on the same hosts", "a exécuté cette procédure sur les mêmes hôtes")
      : nil
    return [held, changed, repeated, copied].compactMap(\.self).joined(separator: "; ")
  }

  /// Each is a file, a directory, or the pattern of a `stash`.
  private static func overlap(_ one: String, _ other: String) -> Bool {
    func covers(_ pattern: String, _ path: String) -> Bool {
      let whole = pattern.hasSuffix("/") ? String(pattern.dropLast()) : pattern
      // Without flags, a `*` also matches the entries below a directory.
      return (path + "/").hasPrefix(whole + "/") || fnmatch(whole, path, 0) == 0
        || fnmatch(whole + "/*", path, 0) == 0
    }
    return covers(one, other) || covers(other, one)
  }
}

extension Plan {
  /// Whether a run lets others pass until its first change.
  var yields: Bool { !locks.isEmpty && locks.allSatisfy { $0.isYielding == true } }
}
