import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport

/// What went wrong: failed steps and rollbacks, drift, and hosts that can't be reached.
struct FailureCards {
  let view: RunView

  private var state: RunState { view.state }
  private var words: ReportWords { view.words }

  var markup: Markup {
    let rows = view.failures.flatMap(byOutput)
    let rest = words(
      "and \(rows.count - Limits.failureCards) more failures: see the steps below",
      "et \(rows.count - Limits.failureCards) autres échecs : voir les étapes")
    let more: Markup? = rows.count > Limits.failureCards ? "<p class=\"note\">\(rest)</p>" : nil
    return "\(unreachable)\(drift)\(rows.prefix(Limits.failureCards).map(card))\(more)"
  }

  /// An exit status alone does not make two failures alike. Their last lines may differ in numbers and the host's name.
  private func byOutput(_ row: FailureRow) -> [FailureRow] {
    guard row.actions.count > 1 else { return [row] }
    var rows: [(likeness: String, row: FailureRow)] = []
    for action in row.actions {
      let text = action.tail.suffix(3).joined(separator: "\n")
      let likeness = (action.task.host.map { text.replacing($0, with: "") } ?? text).filter {
        !$0.isNumber
      }
      let position = rows.firstIndex { $0.likeness == likeness } ?? rows.count
      if position == rows.count {
        rows.append((likeness, row))
        (rows[position].row.actions, rows[position].row.hosts) = ([], [])
      }
      rows[position].row.actions.append(action)
      if let host = action.task.target.label, !rows[position].row.hosts.contains(host) {
        rows[position].row.hosts.append(host)
      }
    }
    return rows.map(\.row)
  }

  /// What failed and why, with a long list of hosts shortened.
  func headline(_ row: FailureRow) -> (what: String, why: String) {
    var row = row
    if row.hosts.count > 6 { row.hosts = [words.list(row.hosts, most: 6)] }
    return words.headline(row)
  }

  private func card(_ row: FailureRow) -> Markup {
    let (what, why) = headline(row)
    var items: [(term: String, value: Markup)] = []
    if !row.asked.isEmpty {
      items.append((words("Check", "Contrôle"), "<code>\(row.asked)</code>"))
    }
    if let found = words.found(row) {
      let more: [Markup] = row.alsoFound.map { "<br><samp>\($0)</samp>" }
      items.append((words("Found", "Constaté"), "<samp>\(String(found.prefix(300)))</samp>\(more)"))
    }
    var lines = row.remedies.prefix(6).map { remedy -> Markup in "<p>\(remedy)</p>" }
    if case let rest = row.remedies.count - 6, rest > 0 {
      lines.append("<p>\(words("and \(rest) more", "et \(rest) autres"))</p>")
    }
    if !lines.isEmpty { items.append((words("To do", "À faire"), "\(lines)")) }
    if let (id, printed) = row.actions.first(where: { !$0.tail.isEmpty }) {
      items.append(
        (
          words("Output", "Sortie") + (row.hosts.count > 1 ? view.place(of: [id]) : ""),
          "<pre>\(printed.joined(separator: "\n"))</pre>\(view.outputLink(id))\(row.hosts.count > 1 ? " · \(view.logLink(id.step))" : "" as Markup)"
        ))
    }
    return card(
      what + words.colon + " " + why, key: what, Markup.definitions(items) + skipOption(row))
  }

  private func skipOption(_ row: FailureRow) -> Markup {
    guard row.isRollback else { return "" }
    let ids = (view.picture(of: row.step)?.tasks ?? [])
      .filter { $0.isUndoneBadly && $0.id.target.label.map(row.hosts.contains) ?? true }.map(\.id)
    let names = ids.count > 6 ? [row.step] : ids.map(\.description)
    return DecisionOption.list(names.map { .skipRollback(TaskName($0)) }, view)
  }

  var drift: Markup {
    guard view.summary.state == .stopped(.drifted) else { return "" }
    let ids = state.owner.drifted.keys.sorted { $0.description < $1.description }
    let items = ids.prefix(20).map { id -> (term: String, value: Markup) in
      var found: [Markup] = []
      if var task = state.tasks[id], let step = state.index.step(id.step) {
        task.lastAnswers = state.owner.drifted[id] ?? []
        found = RunDocument.checks(of: task, step).filter { $0.answer != .holds }.map {
          "<p><code>\($0.text)</code> <samp>\(words.found($0))</samp></p>"
        }
        let remedies = task.lastAnswers.filter { $0.answer != .holds }.compactMap {
          step.check($0.stage, $0.index)?.remedy
        }
        found += remedies.map {
          "<p><b>\(words("To do", "À faire"))\(words.colon)</b> \(state.text($0, for: id, environment: step.environment))</p>"
        }
      }
      let unknown = words("could not be checked again", "n'a pas pu être revérifié")
      return (id.description, found.isEmpty ? "\(unknown)" : "\(found)")
    }
    return card(
      words("Completed steps no longer pass their checks", "Des étapes terminées ne tiennent plus"),
      key: "drift", .definitions(items))
  }

  private var unreachable: Markup {
    let options = withoutOptions
    if !view.situation.awaitedHosts.isEmpty { return awaited(options) }
    guard case .stopped(.hostUnreachable(let hosts)) = view.summary.state else {
      let names = words.list(state.abandonable, most: 6)
      let title = words("Gave up on \(names)", "Sans nouvelles de \(names)")
      return options.isEmpty ? "" : card(title, key: "unreachable", options)
    }
    let items = hosts.prefix(20).map { host -> (term: String, value: Markup) in
      guard case .givenUp(let reason, let remedy)? = state.owner.connections[host] else {
        return (Words.host(host), "\(words("no response", "pas de réponse"))")
      }
      return (Words.host(host), "<p>\(reason)</p><p class=\"quiet\">\(remedy ?? "")</p>")
    }
    let count = words.count(hosts.count, "host")
    return card(
      words("Can't reach \(count)", "Impossible de joindre \(count)"), key: "unreachable",
      Markup.definitions(items) + options)
  }

  private func awaited(_ options: Markup) -> Markup {
    let hosts = view.situation.awaitedHosts
    let items = hosts.prefix(Limits.failureCards).map { one -> (term: String, value: Markup) in
      let end: Markup = "\(words("Giving up in", "Abandon dans")) \(view.countdown(to: one.until))"
      return (Words.host(one.host), "<p>\(one.reason)</p><p class=\"quiet\">\(end)</p>")
    }
    let count = words.count(hosts.count, "host")
    return card(
      words("Waiting for \(count)", "En attente de \(count)"), key: "unreachable",
      Markup.definitions(items) + options)
  }

  /// With several hosts, the choices for a single one are folded away.
  private var withoutOptions: Markup {
    let several = DecisionOption.list(view.available.filter { $0.hostsToLeave.count > 1 }, view)
    let single = DecisionOption.list(view.available.filter { $0.hostsToLeave.count == 1 }, view)
    if several.isEmpty || single.isEmpty { return several + single }
    let summary = words("Leave only one of them behind", "N'en abandonner qu'un seul")
    return "\(several)<details><summary>\(summary)</summary>\(single)</details>"
  }

  private func card(_ title: String, key: String, _ content: Markup) -> Markup {
    """
    <article class="card failure bad" data-key="\(key)">\
    <h2>\(Markup.sign(.failed, words)) \(title)</h2>\(content)</article>
    """
  }
}
