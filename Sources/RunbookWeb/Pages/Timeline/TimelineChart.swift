import RunbookApp
import RunbookCore
import RunbookReport

/// Where the time went: a lane for each of the longest steps, and the gaps in which no process
/// drove the run.
struct TimelineChart {
  private typealias Span = RunTimeline.Span

  private let view: RunView
  private let sessions: [RunTimeline.Session]
  private let spans: [Span]
  private let gaps: [ClosedRange<Timestamp>]
  private let scale: TimeScale

  private static let mostInterruptions: Int = 8
  /// The narrowest bar, as a fraction of the width.
  private static let resolution: Double = 0.003
  private var words: ReportWords { view.words }

  init(_ view: RunView) {
    self.view = view
    let timeline = view.context.timeline
    let isDriven = view.summary.owner != nil
    var sessions = timeline.sessions
    // While nothing runs, the chart stands still.
    if isDriven, !view.state.inFlight.isEmpty, let last = sessions.last {
      sessions[sessions.count - 1].end = max(last.end, view.context.now)
    }
    self.sessions = sessions
    let start = sessions.first?.start ?? view.summary.started
    let end = sessions.last?.end ?? start
    spans = timeline.spans(until: end, inProgress: isDriven ? .running : .unwatched)
    gaps = zip(sessions, sessions.dropFirst()).map { $0.end...$1.start }
    let work = spans.filter { $0.state != .waiting }
    // A question on one branch is no pause while another branch works.
    let waits = spans.filter { wait in
      wait.state == .waiting && !work.contains { $0.start < wait.end && wait.start < $0.end }
    }
    scale = TimeScale(start...end, pauses: gaps + waits.map { $0.start...$0.end })
  }

  var markup: Markup {
    if spans.isEmpty { return "" }
    let steps = Dictionary(grouping: spans, by: \.step).map { step, spans in
      (step: step, spans: spans, length: length(of: spans), start: spans.map(\.start).min())
    }
    let longest = steps.sorted { ($1.length, $0.step) < ($0.length, $1.step) }
    let own = longest.count <= Limits.timelineLanes + 1 ? longest.count : Limits.timelineLanes
    var lanes = longest.prefix(own).sorted {
      ($0.start?.milliseconds ?? 0, $0.step) < ($1.start?.milliseconds ?? 0, $1.step)
    }.map { lane(label(of: $0.step), $0.spans) }
    if case let rest = longest.dropFirst(own), !rest.isEmpty {
      let name = words("\(rest.count) shorter steps", "\(rest.count) étapes plus courtes")
      lanes.append(lane("<span class=\"quiet\">\(name)</span>", rest.flatMap(\.spans)))
    }
    return "<ol class=\"lanes\">\(lanes)</ol>\(axis)\(legend)\(interruptions)"
  }

  private func length(of spans: [Span]) -> Int {
    spans.map { $0.start...$0.end }.merged.reduce(0) { $0 + $1.length }
  }

  private func label(of step: StepPath) -> Markup {
    if step == RunTimeline.connecting {
      return "<span class=\"quiet\">\(words("Connecting to hosts", "Connexion aux hôtes"))</span>"
    }
    // An adopted runbook may have dropped the step.
    guard view.state.index.step(step) != nil else { return "<span>\(step)</span>" }
    return "<a href=\"\(view.address(ofStep: step))\" title=\"\(step)\">\(view.name(of: step))</a>"
  }

  private func lane(_ label: Markup, _ spans: [Span]) -> Markup {
    // The most urgent state is drawn last, on top.
    let bars = ShownState.byUrgency.reversed().flatMap { shown in
      self.bars(
        spans.filter { $0.state == shown }.map { $0.start...$0.end }, class: shown.rawValue,
        title: words.shown(shown))
    }
    return """
      <li>\(label)<svg aria-hidden="true">\(self.bars(gaps, class: "gap"))\(bars)</svg>\
      <span class="time">\(DurationText.of(length(of: spans)))</span></li>
      """
  }

  /// Periods too close to tell apart share a bar, so a long loop costs no more than a short one.
  private func bars(_ periods: [ClosedRange<Timestamp>], class name: String, title: String = "")
    -> [Markup]
  {
    var bars: [(start: Double, end: Double)] = []
    for period in periods.merged {
      let start = min(scale.position(of: period.lowerBound), 1 - Self.resolution)
      let end = max(scale.position(of: period.upperBound), start + Self.resolution)
      if let last = bars.last, start <= last.end {
        bars[bars.count - 1].end = end
      } else {
        bars.append((start, end))
      }
    }
    return bars.map { .bar(from: $0.start, to: $0.end, class: name, title: title) }
  }

  private var axis: Markup {
    let clock = ClockText(offset: view.context.clock.offset)
    let times = [0, 0.25, 0.5, 0.75, 1].compactMap(scale.time).map { time -> Markup in
      "<span>\(clock.time(time))</span>"
    }
    return "<div class=\"axis\" aria-hidden=\"true\"><div>\(times)</div></div>"
  }

  private var legend: Markup {
    let states = Set(spans.map(\.state))
    var keys = ShownState.allCases.filter(states.contains).map { shown in
      (shown.rawValue, shown == .done ? words("completed", "fait") : words.shown(shown))
    }
    if !gaps.isEmpty { keys.append(("gap", words("no process", "aucun processus"))) }
    var items = keys.map { name, text -> Markup in
      "<li><svg aria-hidden=\"true\">\(Markup.bar(from: 0, to: 1, class: name))</svg>\(text)</li>"
    }
    if let zone = view.context.clock.zone?(view.summary.started) {
      items.append("<li>\(words("Times are in \(zone).", "Heures en \(zone)."))</li>")
    }
    if scale.isShortened {
      items.append(
        "<li>\(words("Long pauses are not to scale.", "Les longues pauses sont raccourcies."))</li>"
      )
    }
    return "<ul class=\"legend\">\(items)</ul>"
  }

  private var interruptions: Markup {
    let items = Array(zip(sessions, sessions.dropFirst())).suffix(Self.mostInterruptions).map {
      before, after -> Markup in
      var summary = view.summary
      summary.state =
        switch before.ending {
        case .left(let reason)?: .stopped(reason)
        case .ended(let outcome)?: .ended(outcome)
        case nil: .interrupted
        }
      let pause = DurationText.of((before.end...after.start).length)
      let resumed = words(
        "\(view.person(after.name)) took over \(pause) later",
        "reprise par \(view.person(after.name)) \(pause) plus tard")
      return """
        <li><time>\(view.context.clock.time(before.end))</time>\
        <p>\(words.plainStatus(summary)) <span class="quiet">· \(resumed)</span></p></li>
        """
    }
    return items.isEmpty ? "" : "<ol class=\"log interruptions\">\(items)</ol>"
  }
}
