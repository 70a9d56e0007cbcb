import RunbookCore

/// One line of a run's history: an attempt, or something that happened to the run.
package struct HistoryRow: Hashable, Sendable {
  package enum Kind: String, Hashable, Sendable {
    /// A task's attempt, or the end of one that needed none.
    case attempt
    case rollback
    /// What a person did or decided.
    case decision
    /// Something about the run, a scope, a step or a host.
    case event
  }
  package var time: Timestamp
  package var kind: Kind
  package var step: StepPath?
  package var host: String?
  /// Where the task ran, if its step has several delegates.
  package var delegate: String?
  package var batch: [Int] = []
  /// The items of the enclosing `for` loops, outermost first.
  package var items: [String] = []
  package var state: ShownState?
  /// The state is `done`, and the action found its files as they should be.
  package var isUnchanged: Bool = false
  /// Milliseconds.
  package var duration: Int?
  package var attempt: Int?
  package var status: Int?
  /// In words: why, or what was decided.
  package var note = ""
  package var by: String?
  /// The operator's comment on a decision.
  package var comment: String?
  /// Of an attempt that has failed or is in doubt, whose output a reader may want.
  package var key: AttemptKey?
  /// The check that has failed, and the lines of its output that show why.
  package var check: String?
  package var found: [String] = []
  package var changes: [Change] = []
  /// It is no part of an incident: a block has ended as usual, or one command has gone on in a second process.
  var isRoutine: Bool = false
  /// Something has gone wrong: a failure that no cancel has caused, a doubt, a drift, or a host that was given up.
  var isSetback: Bool = false
  /// A process has taken the run over.
  var isTakeover: Bool = false

  init(_ time: Timestamp, _ kind: Kind, note: String = "", by: String? = nil) {
    self.time = time
    self.kind = kind
    self.note = note
    self.by = by
  }
}

/// Folds the facts of a run into rows, in the order in which things happened.
package struct HistoryRows {
  package private(set) var rows: [HistoryRow] = []
  private var attempts: JournaledAttempts
  private var answered: Set<TaskID> = []
  private var lifted: Set<TaskID> = []
  private var loops: JournaledItems = .init()
  private var versions: JournaledVersions
  /// The hosts of the steps that started or moved after a lasting output changed; nil until one has.
  private var currentHosts: [Instance: Set<Target>]?

  private var isDriven: Bool = true
  private var hasRewound: Bool = false
  private var isCancelled: Bool = false
  /// The row of the last takeover, and whether that owner has yet to do anything.
  private var takeover: Int?
  private var isOwnerNew: Bool = false
  /// The hosts of the owner's `--limit`.
  private var limit: Set<String>?
  /// The scopes that are being rolled back; nil stands for a rewind.
  private var undoing: Set<Instance?> = []
  /// The steps of `rollback` blocks. The run passes them on its way forward, and nothing happens then.
  private var undoers: Set<StepPath> = []

  private let words: ReportWords

  /// - Parameter plan: the one that the run started with. A history is still worth showing if that can't be read.
  package init(_ language: ReportWords.Language = .en, plan: Plan? = nil, binding: Binding? = nil) {
    words = ReportWords(language)
    attempts = JournaledAttempts(words)
    versions = JournaledVersions(plan: plan, binding: binding)
    if let plan { noteUndoers(of: plan) }
  }

  package init(_ facts: some Sequence<Fact>) {
    self.init()
    for fact in facts { take(fact) }
  }

  /// All rows, with those of attempts that are still in flight at the end.
  package var all: [HistoryRow] {
    let open: [HistoryRow] = attempts.inFlight(isDriven ? .running : .unwatched)
    return open.isEmpty ? rows : rows + open.map(withItems)
  }

  /// Notes that the owner has died, which no event says.
  package mutating func interrupt() { isDriven = false }

  /// Notes that the run's rollback has left a change in place, which no event says.
  package mutating func markRollbackAsPartial() {
    let whole: String = words.ended(.rolledBack)
    guard let last = rows.lastIndex(where: { $0.kind == .event && $0.note.hasPrefix(whole) }) else { return }
    let rest: String = String(rows[last].note.dropFirst(whole.count))
    rows[last].note = words("run partly rolled back", "retour arrière partiel de l'exécution") + rest
  }

  package mutating func take(_ fact: Fact) {
    let time = fact.time
    loops.take(fact.event)
    let requester: String? = follow(fact.event)
    switch fact.event {
    case .taskEnded(let id, let outcome) where outcome.isGood && undoers.contains(id.step):
      attempts.forget(id)
    case .runStarted(let run):
      add(
        time, .event, run.notStarted.map(words.status(of:)) ?? words("run started", "début de l'exécution") + only(run.limit),
        by: "\(run.operator)@\(run.machine)")
      rows[rows.count - 1].comment = run.reason
    case .annotated(let annotation):
      let (deed, comment) = annotation.text(words)
      if let id = annotation.task {
        decide(id, annotation.time, .decision, deed, by: annotation.by, comment)
      } else {
        add(annotation.time, .decision, deed, by: annotation.by)
        rows[rows.count - 1].comment = comment
      }
    case .ownerTook(let epoch, let process, let name, let only, _):
      isDriven = true
      guard epoch > 1 else { break }
      add(
        time, .decision,
        words("resumed (process \(process))", "reprise (processus \(process))")
          + self.only(only ?? []),
        by: name)
      rows[rows.count - 1].isRoutine = hasRewound
      rows[rows.count - 1].isTakeover = true
      (hasRewound, takeover, isOwnerNew) = (false, rows.count - 1, true)
    case .ownerLeft(let reason):
      (isDriven, hasRewound) = (false, reason == .rewound)
      // The journal has one reason for an operator who leaves work behind and for the end of a `--limit`.
      let isAtLimit: Bool = reason == .detached && limit.map { attempts.isAtWork(on: $0) } == false
      add(
        time, .event,
        isAtLimit
          ? words("stopped: the hosts outside --limit are pending", "arrêt : il reste les hôtes hors de --limit")
          : words.stopped(reason))
      rows[rows.count - 1].isRoutine = hasRewound
    case .runEnded(let outcome, let hosts):
      isDriven = false
      add(time, .event, words.ended(outcome) + words.without(hosts))
    case .placesResolved, .hostAwaited, .hostNoLongerAwaited: break
    case .backupsRemoved(let ids, _):
      for id in ids {
        decide(
          id, time, .event,
          words("its backup was removed later", "sa sauvegarde a été supprimée plus tard"))
      }
    case .runCopied(let place):
      add(time, .event, words("copied to \(place)", "copié vers \(place)"))
    case .hostAbandoned(let host, let by): abandon(host, by: by, at: time)
    case .stopRequested(let by):
      add(time, .decision, words("stop requested", "arrêt demandé"), by: by)
    case .cancelRequested(let by): add(time, .decision, words("cancelled", "annulé"), by: by)
    case .closeRequested(let by):
      add(time, .decision, words("closed", "clos définitivement"), by: by)
    case .hostLost(let host, let reason):
      add(time, host, words(FailureWords.lost(reason), "connexion perdue : \(reason)"))
    case .hostGivenUp(let host, let reason, _, let cause):
      add(
        time, host,
        cause == .distrusted
          ? reason : words("can't be reached: \(reason)", "injoignable : \(reason)"))
      rows[rows.count - 1].isSetback = true
    case .scopeLeftOut(let scope): add(time, scope, .leftOut, isFalse)
    case .stepLeftOut(let step): add(time, step, .leftOut, isFalse)
    case .omitted(let step): add(time, step, .leftOut, words("not selected", "non sélectionné"))
    case .stepFailed(let step, let failure):
      add(time, step, .failed, words.why(failure, []))
      rows[rows.count - 1].isSetback = !isCancelled
    case .rollbackStarted(let scope):
      add(time, scope, nil, words("rollback started", "début du retour arrière"))
      if let requester { (rows[rows.count - 1].kind, rows[rows.count - 1].by) = (.decision, requester) }
    case .rollbackEnded(let scope, let succeeded):
      add(
        time, scope, succeeded ? .rolledBack : .failed,
        succeeded
          ? words("rollback done", "retour arrière terminé")
          : words("rollback failed", "échec du retour arrière"))
    case .attemptStarted, .exchangeEnded, .probeAnswered, .polled, .outputSkipped: attempts.take(fact)
    case .retryScheduled(let id, _, let failure):
      append(attempts.close(id, .failed, at: time, attempts.why(failure, id) + words("; retried", " ; nouvel essai")))
      explain(failure, of: id)
    case .taskEnded(let id, .satisfied) where currentHosts?[id.instance]?.contains(id.target) == false:
      append(attempts.close(id, .leftOut, at: time, words("no longer in the group", "n'est plus dans le groupe")))
    case .taskEnded(let id, let outcome):
      append(attempts.close(id, outcome, at: time))
      if case .failed(let failure) = outcome { explain(failure, of: id) }
    case .rollbackTaskEnded(let id, let outcome):
      append(attempts.closeRollback(id, outcome, at: time))
      rows[rows.count - 1].isRoutine = outcome.isGood && undoing.isEmpty && !attempts.hasFailedToUndo(id)
      if case .failed(let failure) = outcome { explain(failure, of: id) }
    case .fileFixed(let step, let path, let digest, let batch):
      guard let change = versions.upload(by: step, batch: batch, of: path, digest) else { break }
      add(time, Instance(step), nil, words("uploads other content than before", "envoie un autre contenu qu'avant"))
      rows[rows.count - 1].changes = [change]
    case .doubtRaised(let id, let doubt): raise(id, doubt, at: time)
    case .rechecked(let id, let end, let answers):
      if case .checkFailed(let check) = end.verdict {
        let why = words.why(.check(check), answers).replacing("the check", with: "its check")
        decide(id, time, .event, words("drifted: ", "ne tient plus : ") + why)
        explain(.check(check), of: id, answers)
      } else if end.verdict != .complete {
        decide(
          id, time, .event,
          words(
            "drifted: its check could not be run",
            "ne tient plus : sa vérification n'a pas pu être faite"))
      }
      if end.verdict != .complete { rows[rows.count - 1].isSetback = true }
    case .compared(let id, _, let answers):
      for answer in answers where answer.answer == .doesNotHold {
        decide(
          id, time, .event,
          (Doubt(comparison: answers) == .changed
            ? words("changed since: ", "modifié depuis : ") : "")
            + Printable.firstLine(answer.text).text)
      }
    case .confirmed(let id, let by, let comment):
      answered.insert(id)
      decide(id, time, .decision, words("confirmed", "confirmé"), by: by, comment)
    case .denied(let id, let by, let comment):
      decide(id, time, .decision, words("denied", "refusé"), by: by, comment)
    case .doubtSettled(let id, let decision, let by):
      let what =
        decision == .accept
        ? words("accepted as done", "considéré comme fait")
        : words("marked for rerun", "à relancer")
      decide(id, time, .decision, what, by: by.rawValue)
    case .rollbackSkipped(let id, let by):
      attempts.forget(id)
      decide(id, time, .decision, words("rollback skipped", "retour arrière ignoré"), by: by)
    case .taskReopened(let id, let by):
      if let finished = attempts.reopen(id, at: time) { append(finished) }
      if answered.remove(id) != nil {
        decide(id, time, .decision, words("to be asked again", "à redemander"), by: by)
      } else if lifted.remove(id) != nil {
        decide(id, time, .event, words("to be made again, since the work in its block goes on", "à refaire, car le travail de son bloc reprend"))
      } else if let host = id.host, limit?.contains(host) == false {
        decide(id, time, .decision, words("left for later with --limit", "remis à plus tard avec --limit"), by: by)
      } else {
        decide(id, time, .decision, words("retried", "nouvel essai"), by: by)
      }
    case .answered(let id, let name, let value, let by):
      answered.insert(id)
      decide(id, time, .decision, words.decision(.answered), by: by, "\(name) = \(value.inputText)")
    case .stepStarted(let step, let hosts): currentHosts?[step] = Set(hosts)
    case .refreshed, .roundBegun, .questionAsked, .rollbackContinued, .filesRead, .waitEnded: break
    case .approvalLapsed(let id):
      answered.remove(id)
      decide(id, time, .event, words("to be asked again: the proposal has changed", "à redemander : la proposition a changé"))
    case .originalKept(_, let by):
      add(time, .decision, words("goes on with the original, despite an edit", "continue avec la version d'origine, malgré une modification"), by: by)
    case .stepsWaived(let steps, let by):
      add(time, .decision, words("goes on without ", "continue sans ") + Words.list(steps, most: 12), by: by)
    case .overridden(let safeguard, let by):
      add(time, .decision, safeguard.rawValue + words(" overridden", " outrepassé"), by: by)
    case .rediscovered(let id, let name, let value):
      currentHosts = currentHosts ?? [:]
      decide(
        id, time, .event,
        name + words(" is now ", " vaut maintenant ") + "\"\(value.inputText.prefix(200))\(value.inputText.count > 200 ? "…" : "")\"")
    case .rollbackHalted(let scope, let point):
      add(
        time, scope, .failed,
        words(
          "rollback stops at \(point), a point of no return",
          "retour arrière arrêté à \(point), point de non-retour"))
    case .scopeReopened(let scope):
      add(time, scope, nil, words("runs forward again", "repart en avant"))
    case .rewindStarted(let rewind):
      let places = words.list(rewind.places.map(\.path).withoutRepeats)
      add(time, .decision, words("rewind to \(places)", "retour à \(places)"), by: rewind.by)
    case .rewindEnded: add(time, .event, words("rewound", "retour terminé"))
    case .wentBack(let steps) where !steps.isEmpty:
      add(time, .event, words("goes back to repeat ", "revient refaire ") + words.list(steps, most: 12))
    case .wentBack: break
    case .resultsKept: noteKept(fact)
    case .endingBegan: break
    case .taskLifted(let id):
      lifted.insert(id)
      decide(id, time, .event, words("to be undone, since the work in its block has stopped", "à défaire, car le travail de son bloc s'est arrêté"))
    case .taskReinstated(let id):
      decide(id, time, .event, words("made again for the rollback", "refait pour le retour arrière"))
    case .checksRetried(let id, nil):
      attempts.recheck(id)
      decide(id, time, .event, words("only its checks run again", "seules ses vérifications sont refaites"))
    case .checksRetried(let id, let by?):
      decide(id, time, .decision, words("action taken as done; only its checks run", "action tenue pour faite ; seules ses vérifications sont refaites"), by: by)
    case .noReturnOverridden(let by, let file):
      add(
        time, .decision,
        words("point of no return overridden", "point de non-retour ignoré")
          + (file.map { " (\($0))" } ?? ""), by: by)
    case .retired(_, let meaning):
      for event in meaning { take(Fact(time: time, event: event)) }
    case .adopted(let adoption):
      noteUndoers(of: adoption.plan)
      for (old, new) in adoption.renamed.sorted(by: { $0.key < $1.key }) {
        add(time, Instance(old), nil, words("continues as \(new)", "devient \(new)"))
      }
      attempts.rename(adoption.renamed)
      let changes: [HistoryRow.Change] = versions.adopt(adoption)
      let inputs: Set<String> = Set(adoption.binding.inputs.keys.map { "$" + $0 })
      add(
        time, .decision,
        !changes.isEmpty && adoption.renamed.isEmpty && changes.allSatisfy { inputs.contains($0.name) }
          ? words("input corrected", "paramètre corrigé")
          : words("edited runbook adopted", "la procédure modifiée est adoptée"),
        by: adoption.by)
      rows[rows.count - 1].changes = changes
    case .hostUnlocked(let host, let problem):
      guard let problem else { break }
      add(
        time, .host(host),
        words(
          "its locks could not be released: \(problem)",
          "ses verrous n'ont pas pu être rendus : \(problem)"))
    case .locksTaken, .hostLocked, .hostLockRefused, .hostGreeted, .scopeEntered,
      .groupResolved, .batchesFixed, .itemsFixed, .outputReceived, .outputSet,
      .outputHeld,
      .outputLost, .outputUnreadable, .secretsSealed, .conditionReopened:
      break
    }
  }

  /// Keeps track of the owner and of rollbacks. Returns the person who has taken the run over only to bring this event about.
  private mutating func follow(_ event: Event) -> String? {
    var isPurpose: Bool = false
    switch event {
    case .locksTaken: return nil
    case .ownerTook(_, _, _, let only, _): (limit, isCancelled) = (only.map { Set($0) }, false)
    case .ownerLeft(.answered): if let takeover { rows[takeover].isRoutine = true }
    case .cancelRequested, .closeRequested: (isCancelled, isPurpose) = (true, true)
    case .denied: isPurpose = true
    case .rollbackStarted(let scope):
      undoing.insert(scope)
      isPurpose = scope == Instance("")
    case .rollbackEnded(let scope, true), .rollbackHalted(let scope, _): undoing.remove(scope)
    case .rewindStarted: undoing.insert(nil)
    case .rewindEnded: undoing.remove(nil)
    default: break
    }
    defer { isOwnerNew = false }
    guard isPurpose, isOwnerNew, let takeover else { return nil }
    rows[takeover].isRoutine = true
    return rows[takeover].by
  }

  private mutating func append(_ row: HistoryRow) { rows.append(withItems(row)) }

  private func withItems(_ row: HistoryRow) -> HistoryRow {
    guard !row.batch.isEmpty, let step = row.step else { return row }
    var named: HistoryRow = row
    named.items = loops.items(of: step, batch: row.batch)
    return named
  }

  private mutating func add(
    _ time: Timestamp, _ kind: HistoryRow.Kind, _ note: String, by: String? = nil
  ) {
    rows.append(HistoryRow(time, kind, note: note, by: by))
  }

  private mutating func add(_ time: Timestamp, _ host: Target, _ note: String) {
    var row = HistoryRow(time, .event, note: note)
    row.host = host.name
    rows.append(row)
  }

  private mutating func add(
    _ time: Timestamp, _ instance: Instance, _ state: ShownState?, _ note: String
  ) {
    var row = HistoryRow(time, .event, note: note)
    row.step = instance.path.isEmpty ? nil : instance.path
    row.batch = instance.batch
    row.items = loops.items(of: instance.path, batch: instance.batch)
    row.state = state
    rows.append(row)
  }

  private mutating func decide(
    _ id: TaskID, _ time: Timestamp, _ kind: HistoryRow.Kind, _ note: String, by: String? = nil,
    _ comment: String? = nil
  ) {
    var row = HistoryRow(time, kind, note: note, by: by)
    row.comment = comment
    (row.step, row.host, row.delegate, row.batch) = (id.step, id.host, id.target.delegate, id.batch)
    row.items = loops.items(of: id.step, batch: id.batch)
    rows.append(row)
  }

  /// Adds the failed check to the last row.
  private mutating func explain(_ failure: Failure, of id: TaskID, _ answers: [ProbeAnswer]? = nil) {
    let last: Int = rows.count - 1
    rows[last].isSetback = !isCancelled && failure != .cancelled
    rows[last].check = versions.check(failure, of: id.step, isRollback: rows[last].kind == .rollback)
    rows[last].found = failure.answer(among: answers ?? attempts.answersOfFailure(id)).map { CheckExcerpt($0).markedLines } ?? []
  }

  private mutating func abandon(_ host: String, by person: String, at time: Timestamp) {
    var row = HistoryRow(time, .decision, note: words("left behind", "abandonné"), by: person)
    row.host = host
    rows.append(row)
    for row in attempts.abandon(host, at: time) { append(row) }
  }

  private mutating func raise(_ id: TaskID, _ doubt: Doubt, at time: Timestamp) {
    // A doubt is raised again once the checks have answered.
    let isListed =
      attempts.isInDoubt(id)
      ?? (rows.last { $0.task == id }?.state
        == .inDoubt)
    if isListed, ![.valueLost, .actionUnfinished, .undrainsLostHost].contains(doubt) { return }
    append(attempts.raise(id, doubt, at: time))
    // That one only asks about a failure that has a row of its own.
    rows[rows.count - 1].isSetback = doubt != .actionUnfinished
  }

  /// A person has chosen to keep work that a correction has made outdated.
  private mutating func noteKept(_ fact: Fact) {
    var steps: [StepPath] = []
    for case .tasks(.keep, let ids) in fact.adjustments ?? [] { steps += ids.map(\.step) }
    if steps.isEmpty { return }
    let note: String = words("earlier work kept, not undone: ", "travail antérieur gardé, non défait : ") + words.list(steps.withoutRepeats, most: 12)
    add(fact.time, .decision, note, by: takeover.flatMap { rows[$0].by })
  }

  private mutating func noteUndoers(of plan: Plan) {
    undoers = []
    plan.forEachStep { if $0.rollbackBlock != nil { undoers.insert($0.path) } }
  }

  private var isFalse: String { words("its condition is false", "sa condition est fausse") }

  private func only(_ hosts: [String]) -> String {
    hosts.isEmpty ? "" : words(LimitText.only(hosts), " seulement sur " + words.list(hosts))
  }
}
