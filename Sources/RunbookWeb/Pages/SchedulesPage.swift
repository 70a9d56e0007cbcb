import RunbookApp
import RunbookCore
import RunbookReport

/// The schedules, each with its last runs and its next.
struct SchedulesPage {
  struct Row {
    let status: ScheduleStatus
    let mayPause: Bool
    let mayStart: Bool

    fileprivate var schedule: Schedule { status.schedule }
  }

  let rows: [Row]
  let words: ReportWords
  let now: Timestamp
  let clock: ClockText

  static func title(_ words: ReportWords) -> String { words("Schedules", "Planning") }

  var body: Markup {
    let headings = [
      words("Schedule", "Planification"), words("Last runs", "Dernières exécutions"),
      words("Next run", "Prochaine exécution"), "Action",
    ]
    let table: Markup =
      rows.isEmpty
      ? "<p class=\"panel quiet\">\(words("There are no schedules.", "Rien n'est planifié."))</p>"
      : .table(
        headings, rows.map(markup),
        class: "stacked schedules")
    return
      "<div class=\"heading\"><h1>\(Self.title(words))</h1></div><div id=\"list\">\(table)</div>"
  }

  private func markup(_ row: Row) -> Markup {
    let schedule = row.schedule
    let external = schedule.isExternal ? words(" · started elsewhere", " · lancée ailleurs") : ""
    return """
      <tr data-key="\(schedule.name)"><td><b>\(schedule.name)</b>\(Markup.environment(schedule.identity.environment))\
      <div class="quiet details">\(schedule.identity.name) · <code class="time">\(schedule.cron.text)</code> \(schedule.zone.name)\(external)</div></td>\
      <td>\(last(row))</td><td>\(next(row))</td><td><div class="buttons">\(row.mayStart ? runNow(schedule) : "")\(row.mayPause ? button(row) : "")</div></td></tr>
      """
  }

  private func last(_ row: Row) -> Markup {
    guard let run = row.status.last.first else {
      return "<span class=\"quiet\">\(words("no run yet", "aucune exécution"))</span>"
    }
    let earlier = row.status.last.dropFirst().map { run -> Markup in
      " <a href=\"\(Markup.address("run", run.id))\" title=\"\(clock.dateAndMinute(run.started))\">\(Markup.sign(run.shown, words))</a>"
    }
    return """
      <a href="\(Markup.address("run", run.id))">\(Markup.badge(run, words))</a>\(earlier)\
      <div class="quiet details">\(row.status.holder == nil ? run.notStarted?.reason ?? "" : "")</div>\
      <div class="quiet details">\(clock.dateAndMinute(run.started))</div>
      """
  }

  private func next(_ row: Row) -> Markup {
    if let person = row.status.pausedBy {
      return
        "<span class=\"badge attention\">\(words("paused by \(person)", "suspendue par \(person)"))</span>"
    }
    if let (run, reason) = row.status.holder {
      return """
        <a class="badge attention" href="\(Markup.address("run", run.id))">\(words("held by run \(run.id)", "retenue par l'exécution \(run.id)"))</a>\
        <div class="quiet details">\(reason)</div>
        """
    }
    let time = row.status.next
    let wait = DurationText.elapsed(time.milliseconds - now.milliseconds)
    let environment = ServiceConfiguration.current?.content.environment(
      named: row.schedule.identity.environment)
    let refusal: Markup? = environment?.blackout(at: time, overriding: Set(row.schedule.overrides))
      .map {
        "<div class=\"attention details\">\(words("will be refused", "sera refusée"))\(words.colon) \($0.reason)</div>"
      }
    return """
      \(words("next in \(wait)", "prochaine dans \(wait)"))<div class="quiet details">\(clock.dateAndMinute(time))</div>\
      \(row.schedule.isExternal ? nil : refusal)
      """
  }

  /// The reader sees a preview, and starts the run in their own name. Only its timer knows an external schedule's values.
  private func runNow(_ schedule: Schedule) -> Markup {
    let address = StartPage.address(
      of: schedule.identity, isChosen: true, schedule: schedule.isExternal ? nil : schedule)
    let label =
      schedule.isExternal
      ? words("Start by hand…", "Lancer à la main…") : words("Run now…", "Lancer maintenant…")
    return "<a class=\"button\" href=\"\(address)\">\(label)</a>"
  }

  private func button(_ row: Row) -> Markup {
    let pause =
      row.schedule.isExternal
      ? words("Stop watching", "Ne plus surveiller") : words("Pause", "Suspendre")
    let (route, label) =
      row.status.pausedBy == nil ? ("pause", pause) : ("resume", words("Resume", "Reprendre"))
    return """
      <form method="post" action="\(Markup.address("schedules", row.schedule.name, route))">\
      <input type="hidden" name="token" value="\(RunPage.token)"><button>\(label)</button></form>
      """
  }
}
