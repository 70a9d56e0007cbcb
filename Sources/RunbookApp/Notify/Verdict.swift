import RunbookCore
import RunbookEngine
import RunbookReport

/// A failure or a success of a run, and what it says something about.
struct Verdict: Sendable {
  /// What can fail, and recover.
  enum Subject: Hashable, Sendable {
    case work(Work)
    /// The starts of one schedule. Editing it may be the cure, so its inputs don't count.
    case starts(RunIdentity, by: String)
    /// The starts that an `external` schedule watches. It takes any run of its runbook for one.
    case watchedStarts(RunIdentity)
    /// A schedule's runs outlast its interval. Their success does not change that.
    case overlaps(RunIdentity, by: String)
  }

  let run: RunDescription
  let notice: Notice
  /// One for a failure. For a success, all that it mends.
  let subjects: Set<Subject>
  /// The run's process has died. No journal says whether anybody was told.
  let isDeath: Bool

  var time: Timestamp { notice.time }
  var isSuccess: Bool { notice.isSuccess }

  /// Those of one run, oldest first.
  ///
  /// - Parameter isInterrupted: the run's last owner is dead.
  static func all(of notices: Notices, isInterrupted: Bool = false) -> [Verdict] {
    guard let run = notices.state.description else { return [] }
    let deaths: [Notice] = notices.deaths + (isInterrupted ? [notices.death] : [])
    let judged: [(notice: Notice, isDeath: Bool)] =
      notices.all.filter { $0.trouble != nil || $0.isSuccess }.map { ($0, false) }
      + deaths.map { ($0, true) }
    // A success also mends what its own run has failed at before a correction.
    var mended: Set<Subject> = starts(mendedBy: run)
    return judged.sorted { $0.notice.event < $1.notice.event }.map { notice, isDeath in
      let subject = Subject(of: notice, in: notices.state)
      mended.insert(subject)
      return Verdict(
        run: run, notice: notice, subjects: notice.isSuccess ? mended : [subject], isDeath: isDeath)
    }
  }

  /// That of a run which has succeeded as it was started. It needs none of the run's events, which may be many.
  static func success(of source: RunSource, at time: Timestamp) -> Verdict? {
    var notices = Notices(plan: source.plan, binding: source.binding)
    notices.take(Fact(time: time, event: .runStarted(source.description)))
    guard var notice = notices.all.first else { return nil }
    notice.isSuccess = true
    let subjects = starts(mendedBy: source.description).union([.work(Work(notices.state))])
    return Verdict(run: source.description, notice: notice, subjects: subjects, isDeath: false)
  }

  private static func starts(mendedBy run: RunDescription) -> Set<Subject> {
    let own: Set<Subject> = run.isScheduled ? [.starts(run.identity, by: run.operator)] : []
    return own.union([.watchedStarts(run.identity)])
  }
}

extension Verdict.Subject {
  init(of notice: Notice, in state: RunState) {
    guard let run = state.description, let record = run.notStarted, run.isScheduled else {
      self = .work(notice.work ?? Work(state))
      return
    }
    if record.isOverlap {
      self = .overlaps(run.identity, by: run.operator)
    } else if record.isExternalMiss {
      self = .watchedStarts(run.identity)
    } else {
      self = .starts(run.identity, by: run.operator)
    }
  }

  /// Finds every run that may have a verdict on it, and as few others as the indexes allow.
  func query(limit: Int, before: String? = nil, activeSince: Timestamp? = nil) -> RunQuery {
    var query = RunQuery(limit: limit, before: before, activeSince: activeSince) { kind in
      let hasSucceeded = kind.outcome == .succeeded
      guard kind.notStarted?.isPlanned != true else { return false }
      switch self {
      case .work(let work):
        return kind.identity == work.identity && (kind.hasStarted || !kind.isScheduled)
      case .starts(let identity, let schedule), .overlaps(let identity, let schedule):
        return kind.identity == identity && kind.operator == schedule
          && (hasSucceeded || !kind.hasStarted)
      case .watchedStarts(let identity):
        return kind.identity == identity && (hasSucceeded || kind.notStarted?.kind == .missed)
      }
    }
    if case .work(let work) = self {
      query.labels = Array(RunLabel.all(of: [Binding(inputs: work.inputs)]))
    }
    return query
  }
}

extension RunDescription {
  var isScheduled: Bool { `operator`.hasPrefix(Schedule.personPrefix) }
}
