import RunbookCore
import RunbookReport

/// A run's plan as nested boxes: what follows in order stands below, and branches stand side by side.
///
/// A step counts its hosts and names only a few, so the size depends on the plan alone. `page.js` fetches the output of a
/// step when it is opened.
struct StepGraph {
  private let view: RunView
  private let rollouts: [Rollout]

  private static let mostNamed: Int = 4
  private var state: RunState { view.state }
  private var progress: RunProgress { view.progress }
  private var words: ReportWords { view.words }

  init(_ view: RunView) {
    self.view = view
    rollouts = Rollout.all(in: view.state)
  }

  var markup: Markup { flow(PlanGraph(state.plan, hasTitlesInDetails: false).boxes) }

  private func flow(_ boxes: [PlanGraph.Box]) -> Markup {
    "<ol class=\"flow\">\(boxes.map(item))</ol>"
  }

  private func item(_ box: PlanGraph.Box) -> Markup {
    let node: PlanIndex.Node = state.index[box.id]
    let content: Markup
    if case .step(let step) = node.kind {
      content = self.step(step, box)
    } else {
      content = block(node, box)
    }
    return "<li data-key=\"\(node.name)\">\(content)</li>"
  }

  private func block(_ node: PlanIndex.Node, _ box: PlanGraph.Box) -> Markup {
    let shown: ShownState = progress.states[node.id]
    let inside: Markup =
      switch node.kind {
      case .parallel(let after): branches(box.children, after: after)
      case .firstOf: "<ol class=\"branches alternatives\">\(box.children.map(item))</ol>"
      case .sequence, .loop, .step: flow(box.children)
      }
    let rollout: Markup? = rollouts.first { $0.loop == node.name }.map {
      "<span class=\"reach\">\($0.text(words))</span>"
    }
    let opened: Markup = shown == .leftOut ? "" : " open"
    return """
      <details class="block \(shown.rawValue)"\(opened)><summary>\(heading(node.title, box, shown))\(rollout)</summary>\
      \(inside)</details>
      """
  }

  /// A branch stands one row below the last of those that it waits for.
  private func branches(_ boxes: [PlanGraph.Box], after: [[Int]]) -> Markup {
    var rows: [Int] = Array(repeating: 0, count: boxes.count)
    for _ in boxes {
      let before: [Int] = rows
      for (position, awaited) in after.enumerated() {
        rows[position] = awaited.map { rows[$0] + 1 }.max() ?? 0
      }
      if rows == before { break }
    }
    let items: [Markup] = Set(rows).sorted().map { row -> Markup in
      let own: [Markup] = boxes.indices.filter { rows[$0] == row }.map { item(boxes[$0]) }
      return "<li><ul class=\"branches\">\(own)</ul></li>"
    }
    return "<ol class=\"flow\">\(items)</ol>"
  }

  private func step(_ step: Step, _ box: PlanGraph.Box) -> Markup {
    let shown: ShownState = progress.states[box.id]
    let tasks: [TaskState] = view.picture.nodes[box.id].tasks
    let tally: Markup? = progress.tallies[box.id].map { self.tally($0, of: tasks) }
    let log: String = Markup.address("run", view.run, "log", query: [("step", step.path)])
    return """
      <details class="node \(shown.rawValue)"><summary>\(heading(step.title, box, shown))\(tally)\
      \(activity(of: step, tasks))</summary><div class="printed" data-log="\(log)"></div>\
      <p class="links">\(view.logLink(step.path)) \
      <a href="\(view.address(ofStep: step.path))">\(words("Hosts and definition", "Hôtes et définition"))</a></p></details>
      """
  }

  private func heading(_ title: String?, _ box: PlanGraph.Box, _ shown: ShownState) -> Markup {
    var facts: [String] = title == nil ? [box.detail] : [box.title, box.detail]
    if !box.after.isEmpty { facts.append(words("after ", "après ") + words.list(box.after)) }
    return """
      \(Markup.sign(shown, words))<b>\(title ?? box.title)</b>\(time(of: box.id, shown))\
      <span class="about">\(facts.filter { !$0.isEmpty }.joined(separator: " · "))</span>
      """
  }

  /// For a step, that of its slowest task. The blocks in a loop take turns, so they have none.
  private func time(of id: Int, _ shown: ShownState) -> Markup? {
    let (picture, now): (NodePicture, Timestamp) = (view.picture.nodes[id], view.context.now)
    let tasks: [TaskState] = picture.tasks.filter {
      shown != .running || state.shown($0) == .running
    }
    let whole: Int? = state.index.batchDepth(of: id) == 0 ? picture.length(now: now) : nil
    let slowest: Int? = tasks.compactMap { state.length(of: $0, now: now) }.max()
    guard let length = state.index[id].children.isEmpty ? slowest : whole else { return nil }
    switch shown {
    case .running: return view.timer(since: view.context.now + -length)
    case .done, .failed: return "<span class=\"time\">\(DurationText.of(length))</span>"
    default: return nil
    }
  }

  private func tally(_ tally: RunProgress.Tally, of tasks: [TaskState]) -> Markup {
    // The sign says all about a single local task, and nothing is known yet of hosts that the run has still to find.
    if tally.total <= (tally.isOfHosts ? 0 : 1) || tasks.isEmpty && !tally.isExact { return "" }
    var (bars, start): ([Markup], Int) = ([], 0)
    var facts: [Markup] = []
    for shown in [.done, .satisfied] + ShownState.byUrgency.filter({ !$0.isSuccess }) {
      guard let count = tally.counts[shown] else { continue }
      let total: Double = Double(tally.total)
      bars.append(
        .bar(from: Double(start) / total, to: Double(start + count) / total, class: shown.rawValue))
      start += count
      if shown.isSuccess || shown == .toCome { continue }
      let names: [String] = (tally.tasks[shown] ?? []).prefix(Self.mostNamed + 1).map(
        state.hostName)
      let who: String =
        count <= Self.mostNamed ? names.joined(separator: ", ") : "\(count) \(words.shown(shown))"
      facts.append("<span>\(Markup.sign(shown, words)) \(who)</span>")
    }
    if let count = tally.counts[.toCome], count < tally.total {
      let number: String = tally.isExact ? "\(count)" : words("more", "d'autres")
      facts.append("<span>\(words("\(number) not reached", "\(number) non atteints"))</span>")
    }
    let outOf: String = tally.isExact ? words("of", "sur") : words("of at least", "sur au moins")
    let all: String = words.count(tally.total, tally.isOfHosts ? "host" : "task")
    return """
      <svg aria-hidden="true">\(bars)</svg><span class="reach"><b>\(tally.done) \(outOf) \(all)</b> \(facts)</span>
      """
  }

  /// What the first running task is doing, or who has denied its question.
  private func activity(of step: Step, _ tasks: [TaskState]) -> Markup? {
    if let denial = state.owner.denied, denial.task.step == step.path {
      return
        "<span class=\"detail\">\(words("denied by ", "refusé par ") + view.person(denial.by))</span>"
    }
    let text: TaskText = TaskText(
      state: state, liveProgress: view.context.liveProgress, now: view.context.now, words: words)
    for task in tasks where task.outcome == nil || task.isBeingUndone {
      guard let detail = text.detail(of: task, step) else { continue }
      let host: String = tasks.count > 1 ? state.hostName(task.id) + "  " : ""
      return "<span class=\"detail\">\(host)\(detail)</span>"
    }
    return nil
  }
}
