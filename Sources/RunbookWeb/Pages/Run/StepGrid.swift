import RunbookCore
import RunbookReport

/// The runbook as a tree of rows, with a column for each host. With too many hosts for columns, a
/// row counts them by state and names those that need attention.
struct StepGrid {
  private let view: RunView
  private let cells: TaskCells
  /// Nil for the machine that runs the engine. Empty if there are too many hosts.
  private let columns: [String?]

  private var state: RunState { view.state }
  private var words: ReportWords { view.words }

  init(_ view: RunView) {
    self.view = view
    cells = TaskCells(view: view)
    let state = view.state
    let steps = state.index.steps.filter { view.picture(of: $0.path)?.state != .leftOut }
    let used = Set(Set(steps.compactMap(\.group)).flatMap { state.members(of: $0, at: nil) })
      .union(state.tasks.keys.compactMap(\.host))
    let local: [String?] = steps.contains { $0.group == nil } ? [nil] : []
    let all = local + state.binding.hosts.map(\.name).filter(used.contains)
    columns = all.count > Limits.hostColumns ? [] : all
  }

  var markup: Markup {
    let names = columns.map { host -> Markup in "<span>\(host ?? "local")</span>" }
    let head: Markup =
      columns.isEmpty
      ? ""
      : "<div class=\"row head\" aria-hidden=\"true\"><span></span><span class=\"hosts\">\(names)</span></div>"
    return """
      <div class="grid \(columns.isEmpty ? "counted" : "by-host")">\(head)\
      <ol>\(rows(in: state.index.root))</ol></div>
      """
  }

  private func rows(in id: Int) -> [Markup] {
    state.index[id].children.map { child in
      guard case .step(let step) = state.index[child].kind else { return scope(child) }
      return row(step, view.picture(ofNode: child))
    }
  }

  private func scope(_ id: Int) -> Markup {
    let (node, picture) = (state.index[id], view.picture(ofNode: id))
    var facts = words.count(picture.stepCount, "step")
    if picture.isQuiet, let length = picture.length(now: view.context.now) {
      facts += " · " + DurationText.of(length)
    }
    let isShort = state.index.nodes.count <= 20 && picture.state != .leftOut
    let tasks = Dictionary(grouping: tasks(in: id), by: \.id.host)
    let summary = columns.map { cells.summary(tasks[$0] ?? []) }
    return """
      <li><details\(isShort || !picture.isQuiet ? " open" : "" as Markup)>\
      <summary class="row \(picture.state.rawValue)"><span class="label">\(Markup.sign(picture.state, words))\
      <span class="name"><b>\(node.title ?? state.index.shortName(of: id))</b> \
      <span class="quiet">\(facts)</span></span></span>\
      <span class="hosts" aria-hidden="true">\(summary)</span></summary><ol>\(rows(in: id))</ol></details></li>
      """
  }

  private func tasks(in id: Int) -> [TaskState] {
    columns.isEmpty ? [] : view.picture.nodes[id].tasks + state.index[id].children.flatMap(tasks)
  }

  private func row(_ step: Step, _ picture: NodePicture) -> Markup {
    let title = step.title ?? step.name
    let name: Markup =
      title.lowercased() == step.name.lowercased()
      ? "\(title)" : "\(title) <span class=\"quiet\">\(step.name)</span>"
    let warning: Markup? = step.pointOfNoReturn.map {
      """
      <p class="remark attention">\(words("Point of no return", "Point de non-retour"))\(words.colon) \($0.reason)</p>
      """
    }
    return """
      <li><div class="row \(picture.state.rawValue)"><span class="label">\(Markup.sign(picture.state, words))\
      <a class="name" href="\(view.address(ofStep: step.path))" title="\(step.title ?? step.path)">\(name)</a></span>\
      <span class="tasks">\(hosts(of: step, picture))</span></div>\(warning)\(progress(of: step, picture.tasks))</li>
      """
  }

  private func hosts(of step: Step, _ picture: NodePicture) -> [Markup] {
    if columns.isEmpty { return cells.counted(picture.tasks) }
    let tasks = Dictionary(grouping: picture.tasks, by: \.id.host)
    // A loop reaches the other hosts later.
    let isOpen =
      picture.tasks.allSatisfy { !$0.id.batch.isEmpty }
      && ([.toCome, .running, .waiting, .unwatched].contains(picture.state)
        || state.index.node(of: step.path).flatMap { view.progress.tallies[$0] }?.counts[.toCome]
          != nil)
    let members: [String?] = step.group.map { state.members(of: $0, at: nil) } ?? [nil]
    return columns.map { cells.cell(tasks[$0] ?? [], isPending: isOpen && members.contains($0)) }
  }

  /// What the first few running tasks are doing.
  private func progress(of step: Step, _ tasks: [TaskState]) -> [Markup] {
    let text = TaskText(
      state: state, liveProgress: view.context.liveProgress, now: view.context.now, words: words)
    var lines: [Markup] = []
    for task in tasks where lines.count < 3 {
      guard let detail = text.detail(of: task, step) else { continue }
      let host = tasks.count > 1 ? state.hostName(task.id) + "  " : ""
      lines.append("<p class=\"remark detail\">\(host)\(detail)</p>")
    }
    for remedy in text.remedies(for: tasks) {
      lines.append("<p class=\"remark attention\">\(remedy)</p>")
    }
    return lines
  }
}
