import Glibc
import RunbookCore
import RunbookEngine
import RunbookReport

/// A run that may have built on an older one: it has made changes since, under the same lock or to the same files.
package struct LaterRun: Sendable {
  package let summary: RunSummary
  package let locks: [String]
  package let files: [String]
  /// The state that has the run now. This one can neither undo it, nor see that it was undone.
  var copiedTo: String?

  /// The newest of those whose changes are still in place. A run that holds one of the locks now keeps the rollback
  /// from starting anyway, so then there are none, except for a preview.
  @MainActor package static func all(
    after old: RunState, forRewind: Bool = false, isPreview: Bool = false, in store: any RunStore
  )
    async throws(JournalError) -> [LaterRun]
  {
    let own = Changes(of: old)
    guard old.hasSomethingToUndo || !old.barrier().isEmpty, let first = own.first else { return [] }
    // Consent to resume or rewind the run is no consent to roll it back.
    let isUnderway = forRewind ? old.corrections.rewind != nil : old.rollbacks[Instance("")] != nil
    let overridden = isUnderway ? old.laterRunsConsent.toUndo : nil
    return try await all(meeting: own, of: old, for: isPreview ? .preview : .rollback, in: store) {
      _ in
      max(first, overridden ?? first)
    }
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
    var own = Changes(of: old, withDirectories: true)
    own.addPlannedFiles(of: old)
    let consent = old.laterRunsConsent
    let passed: [Timestamp?] = [
      consent.leftQueueAt, old.plan.yields ? own.first : nil, anew ? nil : consent.toGoOn,
    ]
    let since = passed.compactMap(\.self).max() ?? started
    return try await all(meeting: own, of: old, for: .resume, in: store) { run in
      if run.isOneOff { return nil }
      // What an older run did before this one's first change is not later work in any sense.
      return run.started > started ? since : own.first.map { max($0, since) }
    }
  }

  private enum Purpose { case resume, rollback, preview }

  /// - Parameter start: from when a run's work counts; nil if none of it does.
  @MainActor private static func all(
    meeting own: Changes, of old: RunState, for purpose: Purpose, in store: any RunStore,
    since start: (RunSummary) -> Timestamp?
  ) async throws(JournalError) -> [LaterRun] {
    let locks = Set(old.lockNamesOfPlan + old.lockNames)
    guard !locks.isEmpty || !own.files.isEmpty else { return [] }
    let ownHostLocks = hostLocks(of: old).mapValues { Whereabouts.Index(of: $0) }
    let ownPlaces = Whereabouts.Index(own.files.keys)
    let ownHosts = Whereabouts.Index(of: old.binding.hosts + (old.binding.outside ?? []))
    var found: [LaterRun] = []
    for run in try await store.runs(limit: Int(Int32.max)) where run.id != old.runID {
      guard let since = start(run), run.lastEvent >= since else { continue }
      if found.count == Limits.laterRuns { break }
      guard !run.needsNewerVersion else {
        if run.identity == old.identity {
          found.append(
            LaterRun(summary: run, locks: locks.sorted(), files: []))
        }
        continue
      }
      let state = try await store.state(of: run.id)
      if purpose != .preview, state.outcome == nil, !locks.isDisjoint(with: state.lockNames) {
        return []
      }
      let changes = Changes(of: state, since: since, withDirectories: own.hasDirectories)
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
        purpose == .resume && !changes.hasLocalChanges && run.identity == old.identity
        && changes.hosts.allSatisfy { name in
          old.binding.outside?.contains { $0.name == name } == true
        }
      let shared: [String] =
        changes.first == nil || isApart
        ? []
        : (state.lockNamesOfPlan + state.lockNames).withoutRepeats.filter(locks.contains)
          .unlessEmpty
          ?? Set(namesakes).union(onHosts.keys).sorted()
      if !shared.isEmpty || !files.isEmpty {
        found.append(
          LaterRun(
            summary: run, locks: shared, files: Set(files).sorted(), copiedTo: state.copiedTo))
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
    let held =
      locks.isEmpty
      ? nil : words("held the lock ", "a tenu le verrou ") + words.list(locks.map { "\"\($0)\"" })
    let changed = files.isEmpty ? nil : words("changed ", "a modifié ") + words.list(files, most: 3)
    let copied = copiedTo.map {
      words("only its copy in \($0) can be undone", "seule sa copie dans \($0) peut être défaite")
    }
    return [held, changed, copied].compactMap(\.self).joined(separator: "; ")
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

/// What a run has changed and not undone.
private struct Changes {
  /// When the first of these actions started.
  private(set) var first: Timestamp?
  private(set) var hosts: Set<String> = []
  private(set) var hasLocalChanges: Bool = false
  private(set) var files: [Whereabouts: Set<String>] = [:]
  /// Whether the destination of a directory upload is among the paths.
  let hasDirectories: Bool

  init(
    of state: RunState, since: Timestamp = Timestamp(milliseconds: 0), withDirectories: Bool = false
  ) {
    hasDirectories = withDirectories
    for task in state.tasks.values
    where state.hasChangedHost(task) && !task.isUndoneWell && !state.isUnchanged(task) {
      guard let start = state.lastForwardAttempt(of: task)?.startedAt, start >= since else {
        continue
      }
      first = min(first ?? start, start)
      if let host = task.id.host { hosts.insert(host) } else { hasLocalChanges = true }
      guard let step = state.index.step(task.id.step), step.changesFiles else { continue }
      addFiles(of: task.id, step, in: state, isAhead: false)
    }
  }

  /// Adds the paths of all file actions, as far as they are known yet.
  mutating func addPlannedFiles(of state: RunState) {
    let omitted = Set(state.binding.omitted ?? [])
    for step in state.index.steps where step.changesFiles && !omitted.contains(step.path) {
      let targets: [Target] = step.group.map { state.pool(of: $0).map(Target.host) } ?? [.local]
      for target in targets {
        addFiles(of: TaskID(step.path, on: target), step, in: state, isAhead: true)
      }
    }
  }

  private mutating func addFiles(of id: TaskID, _ step: Step, in state: RunState, isAhead: Bool) {
    let templates: [Template] =
      switch step.action {
      case .upload(_, let path, _, _)?: [path]
      case .uploadDirectory(_, let path, _, _)? where hasDirectories: [path]
      case .stash(let globs, _)?: globs
      default: [step.action?.file].compactMap(\.self)
      }
    files[Whereabouts(of: id.host.flatMap(state.host(named:))), default: []].formUnion(
      templates.map { state.text($0, for: id, environment: step.environment, isAhead: isAhead) })
  }
}

extension Plan {
  /// Whether a run lets others pass until its first change.
  var yields: Bool { !locks.isEmpty && locks.allSatisfy { $0.isYielding == true } }
}
