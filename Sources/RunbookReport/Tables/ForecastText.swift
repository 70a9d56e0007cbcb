import RunbookCore

/// `plan`: step by step, hosts that agree folded into one line.
package struct ForecastText {
  private let plan: Plan
  private let index: PlanIndex
  private let binding: Binding
  private let rows: [ForecastRow]
  /// Hosts that can't be reached.
  private let away: [UnreachableText.Entry]
  private let isFull: Bool
  /// Without `--full`: the most lines per diff, and the most distinct diffs per step.
  private static let (mostLines, mostChanges) = (40, 5)

  private var hosts: [Host] { binding.hosts }

  /// - Parameter isFull: every line that would change is shown.
  package init(
    plan: Plan, binding: Binding, _ rows: [ForecastRow],
    away: [(host: Target, reason: String, remedy: String?)] = [], isFull: Bool = false
  ) {
    self.isFull = isFull
    self.plan = plan
    self.binding = binding
    self.rows = rows
    self.away = away.map {
      UnreachableText.Entry(host: $0.host, reason: $0.reason, remedy: $0.remedy)
    }
    index = PlanIndex(plan)
  }

  package var lines: [Line] {
    var head = Line(plan.title ?? plan.name, .strong)
    head.append(" · dry run, " + Words.count(hosts.count, "host") + "; nothing is changed")
    let state = RunState(plan: plan, binding: binding)
    let (before, after) = ([head] + PlaceText.lines(hosts) + narrowing, UnreachableText(state: state).lines(away))
    var steps: [ForecastStep] = []
    for group in groups {
      if steps.last?.instance != group[0].task.instance { steps.append(heading(group[0])) }
      steps[steps.count - 1].lines += self.lines(group)
      steps[steps.count - 1].rows += group
    }
    var listed: Set<StepPath> = []
    for (position, step) in steps.enumerated() where step.rows.contains(where: showsCode) {
      let isFirst = listed.insert(step.instance.path).inserted
      let code = index.step(step.instance.path).map(ForecastCode.pieces) ?? []
      steps[position].lines += code.flatMap { $0.lines(!isFirst ? .reminder : isFull ? .whole : .short) }
    }
    let shared: [Line] = isFull ? ForecastCode.shared(in: plan).flatMap { $0.lines(.whole) } : []
    let whole: [Line] = steps.flatMap(\.lines) + (shared.isEmpty ? [] : [Line("  (shared code)", .strong)] + shared)
    guard !isFull, ForecastOutline.isNeeded(for: whole, index) else { return before + whole + after + [summary] }
    return before + ForecastOutline(steps: steps, index: index).lines + after + [summary]
      + [Line("--full shows each step.", .quiet)]
  }

  package var table: ForecastTable {
    var listed: Set<StepPath> = []
    let rows = groups.map { group in
      let row = group[0]
      var verdict = Line()
      verdict.append(glyph(row.verdict))
      let text = verdict.continued(by: " " + words(row), indent: 0)
      let step = showsCode(row) && listed.insert(row.task.step).inserted ? index.step(row.task.step) : nil
      return ForecastTable.Row(
        step: heading(row).lines, hosts: group.compactMap(\.task.host), verdict: text[0],
        details: text.dropFirst() + actionLine(group) + findings(row), diff: row.change.map { lines($0, indent: "") } ?? [],
        code: (step.map(ForecastCode.pieces) ?? []).flatMap { $0.lines(.whole) }, isSkipped: row.verdict == .leftOut)
    }
    let unreachable = UnreachableText(state: RunState(plan: plan, binding: binding)).lines(away)
    return ForecastTable(summary: summary, notes: unreachable + PlaceText.lines(hosts) + narrowing, rows: rows)
  }

  private var narrowing: [Line] {
    LimitText.lines(plan, binding) + (binding.isNarrowed ? LimitText.refusals(RunState(plan: plan, binding: binding)) : [])
  }

  private func heading(_ row: ForecastRow) -> ForecastStep {
    let instance = row.task.instance
    var line = Line("  ")
    line.append(instance.path, .strong)
    if !row.items.isEmpty { line.append(" " + ItemText.label(row.items)) }
    if instance.batch.count > row.items.count {
      line.append(" · batch " + instance.batch.map(String.init).joined(separator: "."))
    }
    if let group = index.delegates[instance.path] {
      line.append(" · runs on " + Words.list(binding.everyone?[group]?.map(\.name) ?? binding.groups[group] ?? []))
    }
    if index.delegatedToEngine.contains(instance.path) { line.append(" · runs on this machine") }
    if let title = index.step(instance.path)?.title { line.append("  " + title, .quiet) }
    let point = index.step(instance.path)?.pointOfNoReturn
    return ForecastStep(
      instance: instance,
      lines: [line] + (point.map { [Line("    point of no return: " + $0.reason, .attention)] } ?? []))
  }

  /// One object for each task; see `docs/json.md`.
  package var json: [String] {
    var listed: Set<StepPath> = []
    return rows.enumerated().map { position, row in
      let isFirst = row.verdict != .leftOut && listed.insert(row.task.step).inserted
      return json(
        row, code: isFirst ? index.step(row.task.step).map(ForecastCode.pieces) ?? [] : [],
        shared: isFull && position == 0 ? ForecastCode.shared(in: plan) : [])
    }
  }

  /// The rows, grouped by step and verdict.
  private var groups: [[ForecastRow]] {
    var groups: [[ForecastRow]] = []
    var seen: Set<Instance> = []
    for var row in rows {
      // Searching all groups for each new item of a loop would take quadratic time.
      if seen.insert(row.task.instance).inserted {
        groups.append([row])
        continue
      }
      if !isFull, let change = row.change {
        let others = groups.filter { $0[0].task.instance == row.task.instance }
          .compactMap { $0[0].change }
        if others.count >= Self.mostChanges, !others.contains(change) {
          row.change = FileChange(lines: [
            "\\ The diff varies by host; --full shows each one."
          ])
        }
      }
      let position = groups.lastIndex { group in
        group[0].task.instance == row.task.instance && isAlike(group[0], row)
      }
      if let position {
        groups[position].append(row)
      } else if let near = groups.lastIndex(where: { $0[0].task.instance == row.task.instance }) {
        groups.insert([row], at: near + 1)
      } else {
        groups.append([row])
      }
    }
    return groups
  }

  /// Whether two rows read the same. Unreachable hosts always do: their reasons are listed at the end.
  private func isAlike(_ one: ForecastRow, _ other: ForecastRow) -> Bool {
    if isAway(one), isAway(other) { return true }
    return one.verdict == other.verdict && one.change == other.change && said(one) == said(other)
      && remedy(one) == remedy(other) && one.knownOutputs == other.knownOutputs
  }

  private func isAway(_ row: ForecastRow) -> Bool {
    guard case .noAnswer = row.verdict else { return false }
    return away.contains { $0.host == (row.task.target.delegate.map(Target.host) ?? row.task.target) }
  }

  private func remedy(_ row: ForecastRow) -> String? {
    guard case .stops(let stage, let position, _) = row.verdict,
      let remedy = check(row.task, stage, position)?.remedy,
      let step = index.step(row.task.step)
    else { return nil }
    return RunState(plan: plan, binding: binding)
      .text(remedy, for: row.task, environment: step.environment)
  }

  private func lines(_ group: [ForecastRow]) -> [Line] {
    let row = group[0]
    var line = Line("    ")
    line.append(glyph(row.verdict))
    // A host stands for all its delegates, if they agree.
    let delegates = row.task.target.delegate == nil ? [] : Set(rows.filter { $0.task.instance == row.task.instance }.map(\.task.target.delegate))
    let names = ReportPage.grouped(group.map(\.task.target), by: \.name).flatMap { targets in
      targets.count == delegates.count ? [targets[0].subject] : targets
    }.compactMap(\.label)
    if !names.isEmpty {
      line.append(
        " "
          + (names.count == hosts.count && names.count > 3 && group.count == names.count * max(1, delegates.count)
            ? "all \(names.count) hosts" : Words.list(names)))
    }
    let text = (names.isEmpty ? " " : ": ") + words(row)
    return line.continued(by: row.verdict == .wouldAsk ? text : Printable.text(text), indent: 6)
      + actionLine(group) + (row.change.map { lines($0, indent: "      ") } ?? []) + findings(row)
  }

  private func actionLine(_ group: [ForecastRow]) -> [Line] {
    guard showsAction(group[0]), let action = action(group[0].task) else { return [] }
    let isSame = group.allSatisfy { self.action($0.task) == action }
    return [Line("      " + action + (isSame ? "" : ", and so on"), .quiet)]
  }

  private func findings(_ row: ForecastRow) -> [Line] {
    var lines: [Line] = []
    if let said = said(row) { lines.append(Detail.found.line(said)) }
    if let remedy = remedy(row) { lines.append(Detail.toDo.line(remedy)) }
    return lines
  }

  /// A read-only step can have a rollback. `--full` lists all that a change on a host could still bring to run.
  private func showsCode(_ row: ForecastRow) -> Bool {
    isFull ? row.verdict != .leftOut : showsAction(row) || row.verdict == .holds
  }

  private func showsAction(_ row: ForecastRow) -> Bool {
    switch row.verdict {
    case .wouldRun, .unknown: true
    case .stops(.unless, let position, _): check(row.task, .unless, position) == nil
    case .wouldAsk, .holds, .leftOut, .satisfied, .stops, .cannot, .noAnswer: false
    }
  }

  /// What would be different, as `diff -u` shows it.
  private func lines(_ change: FileChange, indent: String) -> [Line] {
    var rights: [String] = []
    if change.oldMode.isEmpty, !change.mode.isEmpty { rights.append("a new file") }
    for (name, old, new) in [
      ("mode", change.oldMode, change.mode), ("owner", change.oldOwner, change.owner),
    ] where old != new {
      rights.append("\(name) \(new)" + (old.isEmpty ? "" : ", was \(old)"))
    }
    var lines = rights.isEmpty ? [] : [Line(indent + rights.joined(separator: "; "))]
    lines += change.lines.prefix(isFull ? .max : Self.mostLines).map { text in
      let tone: Tone? =
        switch text.first {
        case "+": .good
        case "-": .bad
        case "@": .active
        case "\\": .quiet
        default: nil
        }
      let short = isFull ? text : Printable.head(of: text, width: 300)
      return Line(indent + short + (short == text ? "" : " …"), tone)
    }
    let rest = change.lines.count - Self.mostLines
    if !isFull, rest > 0 {
      lines.append(Line("      … \(Words.count(rest, "more line")); --full shows all", .quiet))
    }
    return lines
  }

  /// The task's action in one line, with values filled into its paths.
  private func action(_ task: TaskID) -> String? {
    guard let step = index.step(task.step) else { return nil }
    let state = RunState(plan: plan, binding: binding)
    return step.action?.forecast {
      state.text($0, for: task, environment: step.environment, isAhead: true)
    }
  }

  private func glyph(_ verdict: ForecastRow.Prediction) -> StateGlyph {
    switch verdict {
    case .wouldRun: ShownState.running.glyph
    case .wouldAsk: ShownState.waiting.glyph
    case .holds: ShownState.done.glyph
    case .satisfied: ShownState.satisfied.glyph
    case .leftOut: ShownState.leftOut.glyph
    case .stops, .cannot, .noAnswer: ShownState.failed.glyph
    case .unknown: ShownState.toCome.glyph
    }
  }

  private func words(_ row: ForecastRow) -> String {
    switch row.verdict {
    case .wouldRun: return "would run"
    case .wouldAsk:
      let limit: String = index.step(row.task.step)?.timeout.map { " (time limit \($0.duration))" } ?? ""
      return "would ask\(limit): " + (question(row) ?? "a person")
    case .holds where index.step(row.task.step)?.pointOfNoReturn != nil: return "would be crossed"
    case .holds:
      return isOnlyUndone(row.task)
        ? "runs only during rollback" : "read-only, currently passes"
    case .leftOut where isOmitted(row): return "skipped: not selected"
    case .leftOut:
      return "skipped: " + (row.emptySource.map { "\($0) is empty" } ?? "its condition is false")
    case .satisfied(let position):
      guard let check = check(row.task, .unless, position) else {
        return index.step(row.task.step)?.isApply ?? false
          ? "nothing to do: no file changes" : "nothing to do: the file is up to date"
      }
      return "satisfied: \(check.text)"
    case .cannot(let reason): return "would stop: \(reason)"
    case .stops(.unless, let position, _) where check(row.task, .unless, position) == nil:
      return "the file can't be written now"
    case .stops(let stage, let position, let answer):
      let what =
        switch stage {
        case .require: "a requirement"
        case .unless: "a guard"
        case .check: "a check"
        case .output: "an output"
        }
      let now = answer == .cannotTell ? "is currently inconclusive" : "currently fails"
      let text = check(row.task, stage, position).map { ": \($0.text)" } ?? ""
      return stage == .output ? "an output can't be read now" : "\(what) \(now)\(text)"
    case .unknown(let why): return "unknown " + why.sentence
    case .noAnswer(let reason):
      return isAway(row) ? "can't be reached" : "did not respond: \(reason)"
    }
  }

  private func isOmitted(_ row: ForecastRow) -> Bool { binding.omitted?.contains(row.task.step) ?? false }

  /// What a `confirm` asks.
  private func question(_ row: ForecastRow) -> String? {
    // In this state, each loop has a single iteration: the row's.
    var state = RunState(plan: plan, binding: binding)
    let task = TaskID(row.task.step, on: row.task.target, batch: row.task.batch.map { _ in 1 })
    let loops = state.loops(around: task.instance).enumerated().filter { $1.loop?.items != nil }
    for (loop, item) in zip(loops, row.items) {
      let place = Instance(loop.element.name, batch: Array(task.batch.prefix(loop.offset)))
      state = state.assuming([.itemsFixed(place, items: [item], body: [])])
    }
    guard let step = index.step(task.step), let text = step.question else {
      return nil
    }
    return text.pieces.map { piece in
      if case .name(let name) = piece, let value = row.knownOutputs[name] { return value }
      return state.text(Template([piece]), for: task, environment: step.environment, isAhead: true)
    }.joined()
  }

  /// A step that has nothing but a `rollback`.
  private func isOnlyUndone(_ task: TaskID) -> Bool {
    guard let step = index.step(task.step) else { return false }
    return step.action == nil && step.requires.isEmpty && step.unless.isEmpty
      && step.checks.isEmpty && step.outputs.isEmpty
  }

  private func check(_ task: TaskID, _ stage: ProbeStage, _ position: Int) -> Check? {
    index.step(task.step)?.check(stage, position)
  }

  private func said(_ row: ForecastRow) -> String? {
    switch (row.verdict, row.found) {
    case (.unknown, let found?), (.wouldRun, let found?):
      return "at present, " + Printable.firstLine(found.errorText).text
    default: break
    }
    guard case .stops(let stage, let position, _) = row.verdict, let found = row.found else {
      return nil
    }
    // A file probe first prints the file's state, so its error is taken from standard error.
    let isError = found.text.isEmpty || check(row.task, stage, position) == nil
    let text = Printable.firstLine(isError ? found.errorText : found.text).text
    return text.isEmpty ? "exit status \(found.status)" : text
  }

  /// Each task is counted once: the numbers add up.
  private var summary: Line {
    var counts: [(what: String, count: Int)] = [
      "would run", "would ask", "satisfied", "skipped", "unknown",
      "did not respond", "would fail",
    ].map { ($0, 0) }
    for row in rows {
      let place =
        switch row.verdict {
        case .wouldRun: 0
        case .wouldAsk: 1
        case .satisfied, .holds: 2
        case .leftOut: 3
        case .unknown: 4
        case .noAnswer: 5
        case .stops, .cannot: 6
        }
      counts[place].count += 1
    }
    if let stop = rows.first(where: stops)?.task.step {
      counts[6].what += ", first at \(stop)"
    } else {
      counts[6].what = "would fail, so the next alternative would be tried"
    }
    let parts = counts.enumerated().filter { $0.offset == 0 || $0.element.count > 0 }
      .map { "\($0.element.count) \($0.element.what)" }
    return Line("Of \(Words.count(rows.count, "task")): " + parts.joined(separator: ", "))
  }

  private func stops(_ row: ForecastRow) -> Bool {
    switch row.verdict {
    case .stops, .cannot: !row.isTakenOver
    case .wouldRun, .wouldAsk, .satisfied, .holds, .leftOut, .unknown, .noAnswer: false
    }
  }

  private func json(_ row: ForecastRow, code: [ForecastCode], shared: [ForecastCode]) -> String {
    JSONWriter.text {
      $0.name(row.task)
      $0.fields(("items", row.items.unlessEmpty))
      switch row.verdict {
      case .wouldRun: $0.fields(("found", said(row)), ("verdict", "wouldRun"))
      case .wouldAsk: $0.fields(("verdict", "wouldAsk"))
      case .holds: $0.fields(("verdict", "holds"))
      case .leftOut: $0.fields(("reason", isOmitted(row) ? "not selected" : nil), ("verdict", "leftOut"))
      case .satisfied(let position):
        $0.fields(("check", check(row.task, .unless, position)?.text), ("verdict", "satisfied"))
      case .stops(let stage, let position, let answer):
        $0.fields(
          ("check", check(row.task, stage, position)?.text), ("answer", answer.rawValue),
          ("found", said(row)), ("verdict", "stops"))
      case .cannot(let reason): $0.fields(("reason", reason), ("verdict", "stops"))
      case .unknown(let reason): $0.fields(("reason", reason.text), ("found", said(row)), ("verdict", "unknown"))
      case .noAnswer(let reason): $0.fields(("reason", reason), ("verdict", "noAnswer"))
      }
      $0.fields(("pointOfNoReturn", index.step(row.task.step)?.pointOfNoReturn?.reason))
      if let change = row.change {
        $0.fields(
          ("mode", change.mode == change.oldMode ? nil : change.mode),
          ("owner", change.owner == change.oldOwner ? nil : change.owner),
          ("difference", change.lines.map { $0 + "\n" }.joined()))
      }
      $0.fields(("code", code.unlessEmpty), ("sharedCode", shared.unlessEmpty))
    }
  }
}

extension ForecastRow.Reason {
  /// For people: without quotes, names read as words of the sentence.
  fileprivate var sentence: String {
    switch self {
    case .after(let step): "before `\(step)` has run"
    case .concurrent(let step): "because `\(step)` runs at the same time"
    case .output(let name, let step): "before `\(step)` has set `\(name)`"
    case .blocked(let step): "as the run would stop at `\(step)` first"
    case .timing, .notReached, .alternative, .secret: text
    }
  }

  /// The `reason` in JSON. Follows "can't be known".
  fileprivate var text: String {
    switch self {
    case .after(let step): "before \(step) has run"
    case .concurrent(let step): "because \(step) runs at the same time"
    case .timing: "because it depends on which parallel branch finishes first"
    case .output(let name, let step): "before \(step) has run, which provides \(name)"
    case .blocked(let step): "as the run would stop at \(step) first"
    case .notReached: "before the run gets there"
    case .alternative: "unless the alternatives before it fail"
    case .secret(let name): "without the secret \(name), which can't be read here"
    }
  }
}
