import RunbookApp
import RunbookCore
import RunbookReport

/// One snapshot of a run as one reader sees it. All parts of a page are rendered from the same
/// snapshot, so a form's revision is that of the state around it.
struct RunView {
  /// What a page needs besides the run's state.
  struct Context: Sendable {
    var summary: RunSummary
    var decisions: [RunDocument.Decision]
    var timeline: RunTimeline
    var liveProgress: LiveProgress
    var evidence: RunEvidence
    var commands: Commands
    var clock: ClockText
    var now: Timestamp
    /// Why its environment would refuse to let it continue.
    var blackout: Blackout?
    var incident: [IncidentLine] = []
  }

  let state: RunState
  let picture: RunPicture
  let progress: RunProgress
  let context: Context
  let situation: RunSituation
  let failures: [FailureRow]
  let words: ReportWords
  let reader: RunPage.Reader
  /// What this reader can decide now.
  let available: [RunDecision]
  let revision: Revision
  /// `page.js` fills in the running timers. If false, they are rendered with their current values.
  private let hasClocks: Bool

  init(_ state: RunState, _ context: Context, for reader: RunPage.Reader, hasClocks: Bool) {
    let summary = context.summary
    revision = Revision(summary, state)
    situation = RunSituation(
      state, status: summary.state, owner: summary.owner, evidence: context.evidence)
    available = situation.decisions.filter(reader.mayMake)
    var state = state
    // The owner died before it could record that it left.
    if summary.state == .interrupted {
      state.apply(Fact(time: summary.lastEvent, event: .ownerLeft(.detached)))
    }
    self.state = state
    picture = RunPicture(state)
    progress = RunProgress(state, picture)
    // An alternative that another one has made up for did not stop the run.
    let (rows, states): ([FailureRow], [ShownState]) = (
      situation.failureRows(state), progress.states
    )
    func isMadeUpFor(_ row: FailureRow) -> Bool {
      state.index.ids(around: row.step).contains { id in
        state.index.isAlternative(id) && state.index[id].parent.map { states[$0].isSuccess } == true
      }
    }
    failures = rows.filter { !isMadeUpFor($0) } + rows.filter(isMadeUpFor)
    self.context = context
    words = ReportWords(reader.language)
    self.reader = reader
    self.hasClocks = hasClocks
  }

  var summary: RunSummary { context.summary }
  var run: String { summary.id }
  var expiredQuestions: [TaskID] { state.expiredQuestions(at: context.now) }

  /// A person's name as they signed in. The journal has `NAME@MACHINE` for what a process did for them.
  func person(_ recorded: String) -> String {
    let machine = Owner.machine(of: recorded)
    let isOurs =
      machine == summary.machine
      || context.timeline.sessions.contains { Owner.machine(of: $0.name) == machine }
    return isOurs && !machine.isEmpty ? String(recorded.dropLast(machine.count + 1)) : recorded
  }

  func picture(of step: StepPath) -> NodePicture? {
    state.index.node(of: step).map(picture(ofNode:))
  }

  /// It is done only if none of its batches or items is still to come.
  func picture(ofNode id: Int) -> NodePicture {
    var node = picture.nodes[id]
    node.state = progress.states[id]
    return node
  }

  /// The step's title, or else its path.
  func name(of step: StepPath) -> String { state.index.step(step)?.title ?? step }

  /// ` on db-1 and db-2 [orders]`; nothing for a local task outside loops.
  func place(of ids: [TaskID]) -> String {
    var seen: Set<String> = []
    let hosts = ids.compactMap(\.host).filter { seen.insert($0).inserted }
    return
      (state.delegation(ids, words)
      ?? (hosts.isEmpty ? "" : words(" on ", " sur ") + words.list(hosts, most: 4)))
      + state.itemSuffix(ids)
  }

  func address(ofStep step: StepPath) -> String {
    Markup.address("run", run, "step", query: [("step", step)])
  }

  /// The task's output or, if it has not started anything, its step.
  func address(of task: TaskState) -> String {
    task.attempts.isEmpty
      ? address(ofStep: task.id.step)
      : Markup.address("run", run, "output", query: [("task", task.id.description)])
  }

  func outputLink(_ id: TaskID) -> Markup? {
    state.tasks[id].map {
      "<a href=\"\(address(of: $0))\">\(words("Full output", "Sortie complète"))</a>"
    }
  }

  func logLink(_ step: StepPath) -> Markup {
    let address = Markup.address("run", run, "log", query: [("step", step)])
    return "<a href=\"\(address)\">\(words("Output of all hosts", "Sortie de tous les hôtes"))</a>"
  }

  /// A form that applies only to the state that is displayed.
  ///
  /// - Parameter seen: only the details that concern this form, so that other events leave it alone.
  func form(_ route: String, seen: Revision, _ content: Markup) -> Markup {
    """
    <form method="post" action="\(Markup.address("run", run, route))">\
    <input type="hidden" name="token" value="\(RunPage.token)">\
    <input type="hidden" name="seen" value="\(seen.description)">\(content)</form>
    """
  }

  func countdown(to end: Timestamp) -> Markup {
    let text = DurationText.elapsed(max(0, end.milliseconds - context.now.milliseconds))
    return "<time data-until=\"\(end.milliseconds)\">\(hasClocks ? "" : text)</time>"
  }

  /// A timer that counts up from `start`.
  func timer(since start: Timestamp, isClock: Bool = false) -> Markup {
    let length = context.now.milliseconds - start.milliseconds
    let text = isClock ? DurationText.clock(length) : DurationText.elapsed(length)
    return """
      <time data-since="\(start.milliseconds)"\(isClock ? " class=\"clock\"" : "" as Markup)>\
      \(hasClocks ? "" : text)</time>
      """
  }
}
