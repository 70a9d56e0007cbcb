/// Judges a corrected run by what the operator typed and read, and by what the hosts did.
struct RewindOracle {
  struct FreshRun {
    var hasSucceeded: Bool
    var cells: HostCells
    var deeds: [DependentHosts.Deed]
  }

  private(set) var findings: [RewindFinding] = []
  private(set) var lineage = Lineage()
  /// The version that the run was last told to follow.
  private(set) var runbook: RewindRunbook
  /// The chores that a command has accepted or overridden, or whose rollback it has skipped.
  private(set) var waived: Set<Int> = []
  /// The chores that had failed on the last screen. An override is about them.
  private var lastFailed: [Int] = []
  /// Whether the run has gone on with an edit without a rewind.
  private(set) var hasKept = false
  private(set) var outages = Outages()
  /// Edited without a rewind. As documented, a rollback then runs the new code for the old change.
  private var recoded: Set<Int> = []
  /// The `first of` blocks in which trouble may have led to another alternative than a fresh run's.
  private var diverted: Set<Int> = []
  private var drains = DrainOracle()
  /// A rewind or a rollback was asked for, and no screen has shown its end yet.
  private var mayUndo = false
  private var hasSeenFailure = false
  private var changed: Set<HostCells.Place> = []
  /// What was changed when a point of no return first acted.
  private(set) var beforePoint: Set<HostCells.Place>?

  init(_ runbook: RewindRunbook) {
    self.runbook = runbook
    lineage.add(runbook)
  }

  /// The chores and blocks that accidents may rightly make differ from a fresh run's.
  var affected: Set<Int> { lineage.following(diverted).union(outages.affected(in: lineage)) }

  mutating func add(_ oracle: RewindFinding.Oracle, _ text: String) {
    findings.append(RewindFinding(oracle: oracle, text: text))
  }

  /// Takes a command that has acted.
  ///
  /// - Parameter file: the runbook on disk.
  mutating func note(
    _ command: RewindCommand, file: RewindRunbook, _ deeds: [DependentHosts.Deed],
    _ screen: PrintedScreen
  ) {
    if command.rewinds || command.verb == "rollback" { mayUndo = true }
    if command.readsRunbook { adopt(file, isRewinding: command.rewinds) }
    // An upload fails, without a script, if its file differs from what other hosts have got.
    if runbook.payload != file.payload { hasSeenFailure = true }
    runbook.payload = file.payload
    outages.leftBehind.formUnion(command.hosts(of: "--without"))
    // Without a correction, `--accept` settles a doubt or repeats a check, and waives nothing.
    let names =
      command.values(of: "--skip-rollback")
      + (command.corrects ? command.values(of: "--accept") : [])
    let overridden = command.values(of: "--override").contains("skipped-guard") ? lastFailed : []
    waived = lineage.following(
      waived.union(names.compactMap(PrintedScreen.chore(of:)) + overridden))
    lastFailed = screen.failed
    // Under `continue` an unreachable host counts as failed.
    if outages.hasHappened, lineage.blocks.values.contains(where: { $0.policy == .continue }) {
      hasSeenFailure = true
    }
    for deed in deeds { judge(deed) }
    if !screen.exit.interrupts { mayUndo = false }
  }

  mutating func noteOutage() {
    outages.hasHappened = true
  }

  private mutating func adopt(_ edited: RewindRunbook, isRewinding: Bool) {
    if !isRewinding {
      hasKept = true
      for chore in runbook.chores {
        let name = edited.chores.first { $0.id == chore.id }?.name ?? chore.name
        if name != chore.name || name == .shell && edited.chosen != runbook.chosen {
          recoded.insert(chore.id)
        }
      }
    }
    runbook = edited
    lineage.add(edited)
  }

  private mutating func judge(_ deed: DependentHosts.Deed) {
    if let complaint = drains.complaint(
      about: deed, lineage, waived: waived, leftBehind: outages.leftBehind)
    {
      add(.drain, "\(deed), but \(complaint)")
    }
    if deed.verb == "burn", beforePoint == nil {
      // An edit can put a point in front of steps that the run has kept.
      let later = runbook.blocks.flatMap { $0.chores.map(\.id) + [$0.id] }.drop {
        $0 != deed.place.chore
      }
      // What runs beside a point is neither before it nor after it.
      let block = lineage.blocks[deed.place.chore]
      let beside = block?.isOrdered == false ? block?.id : nil
      beforePoint = changed.filter {
        lineage.blocks[$0.chore]?.id != beside && (!hasKept || !later.contains($0.chore))
      }
    }
    if deed.isRollback {
      let block = lineage.blocks[deed.place.chore]
      let hasPolicy = runbook.rollsBack || block?.policy == .rollback || block?.fit != nil
      if !mayUndo, !(hasPolicy && hasSeenFailure) { add(.unasked, "\(deed)") }
      if beforePoint?.contains(deed.place) == true { add(.pointOfNoReturn, "\(deed)") }
      changed.remove(deed.place)
    } else if deed.hasChanged, !deed.followsOthers {
      changed.insert(deed.place)
    }
    if deed.hadTrouble, !deed.isRollback, let block = lineage.blocks[deed.place.chore],
      block.fit != nil
    {
      diverted.insert(block.id)
    }
    hasSeenFailure = hasSeenFailure || deed.hasFailed
  }

  /// - Parameter named: by the closing lines.
  mutating func judgeSuccess(_ cells: HostCells, named: Set<Int>, against fresh: FreshRun) {
    guard fresh.hasSucceeded else {
      let guards = fresh.deeds.filter {
        $0.hasFailed && $0.verb == "permits" && lineage.blocks[$0.place.chore]?.fit == nil
      }
      if guards.isEmpty { add(.fresh, "a fresh run fails: \(fresh.deeds.filter(\.hasFailed))") }
      // A guard that the run came to later is judged on the kept outputs, which are named.
      let kept = lineage.following(named)
      let passed = guards.first {
        !waived.union(affected).contains($0.place.chore) && !outages.concerns($0.place)
          && (named.contains($0.place.chore)
            || kept.isDisjoint(with: lineage.readings(of: $0.place.chore)))
      }
      if let passed {
        add(.requirement, "in a fresh run, \(passed)")
      }
      return
    }
    let excused = lineage.following(named).union(affected)
    let found = difference(cells, from: fresh.cells) {
      excused.contains($0.chore) || outages.concerns($0)
    }
    if let found { add(.fresh, found) }
  }

  mutating func judgeRollback(_ cells: HostCells, named: Set<Int>) {
    let excused = lineage.following(named.union(recoded))
    let found = difference(cells, from: HostCells()) {
      excused.contains($0.chore) || outages.leftBehind.contains($0.host)
        || outages.splits($0.chore, lineage, as: .migrate)
    }
    if let found { add(.restored, found) }
  }

  private func difference(
    _ cells: HostCells, from expected: HostCells, but isExcused: (HostCells.Place) -> Bool
  )
    -> String?
  {
    Set(cells.values.keys).union(expected.values.keys)
      .filter { cells.values[$0] != expected.values[$0] && !isExcused($0.place) }
      .map { "\($0) is \(cells.values[$0] ?? "absent"), not \(expected.values[$0] ?? "absent")" }
      .min()
  }
}
