import RunbookCore
import RunbookEngine
import RunbookReport

/// What the attempts and rollbacks of a step have printed on all of its hosts, in one log. Those that need attention come first.
struct StepLogPage {
  private let step: Step
  private let view: RunView
  private var lines: [Markup] = []

  private static let mostCheckLines: Int = 100

  @MainActor init(_ step: Step, _ view: RunView, reading store: any RunStore)
    async throws
  {
    (self.step, self.view) = (step, view)
    let (state, words) = (view.state, view.words)
    let byState = Dictionary(grouping: view.picture(of: step.path)?.tasks ?? []) { state.shown($0) }
    let tasks = ShownState.byUrgency.flatMap { byState[$0] ?? [] }
    let attempts = Dictionary(
      grouping: state.attempts.values.filter { $0.task.step == step.path }, by: \.task)
    let all = tasks.flatMap { task in
      (attempts[task.id] ?? []).flatMap { attempt in
        OutputStream.allCases.map { (task: task, key: attempt.id, stream: $0, end: attempt[$0]) }
      }
    }.filter { $0.end.kept > 0 }
    // Their output is the cause of a failure, so it comes first.
    let failed = tasks.filter { !state.shown($0).isSuccess }
      .map {
        (
          task: $0,
          text: FailedChecks.output(of: $0.undo == .none ? $0.lastAnswers : $0.undoAnswers)
        )
      }
      .filter { !$0.text.isEmpty }
    for (task, text) in failed.prefix(Limits.failureCards) {
      let printed = text.dropLast().split(separator: 0x0A, omittingEmptySubsequences: false)
      let prefix: Markup =
        "<span class=\"bad\">\(state.hostName(task.id)) · \(words("check", "contrôle")) |</span> "
      lines += printed.prefix(Self.mostCheckLines).map {
        "\(prefix)\(ColouredText(String(decoding: $0, as: UTF8.self)).markup)\n"
      }
      if printed.count > Self.mostCheckLines {
        lines.append("\(prefix)\(view.outputLink(task.id))\n")
      }
    }
    if case let rest = failed.count - Limits.failureCards, rest > 0 {
      lines.append(
        "\(words("and \(rest) more failed checks", "et \(rest) autres contrôles en échec"))\n")
    }
    let streams = all.prefix(Limits.stepLogStreams)
    let share = Limits.stepLogBytes / max(streams.count, 1)
    // All at once: one after the other, each read would wait for all other work on the store.
    let readings = streams.map { [run = view.run] _, key, stream, end in
      let start = OutputPosition(generation: end.generation, offset: max(0, end.offset - share))
      return Task { try await store.output(of: run, key: key, stream, from: start, limit: share) }
    }
    for ((task, key, stream, end), reading) in zip(streams, readings) {
      var bytes: [UInt8] = []
      for case .bytes(let piece, _) in try await reading.value { bytes += piece }
      let attempt =
        attempts[task.id]?.count ?? 0 > 1
        ? state.attempts[key].map { " · " + words.name(of: $0.attempt) } : nil
      let name = state.hostName(task.id) + (attempt ?? "")
      let place = OutputPage.Place(run: view.run, task: task.id, key: key, stream: stream)
      var printed = bytes.split(separator: 0x0A, omittingEmptySubsequences: false).dropLast(
        bytes.last == 0x0A ? 1 : 0
      )
      .map { ColouredText(String(decoding: $0, as: UTF8.self)).markup }
      let earlier: Markup =
        "<a href=\"\(place.address())\">[\(words("earlier output", "sortie antérieure"))]</a>"
      let mostLines = Limits.stepLogLines / streams.count
      if end.offset > share || printed.count > mostLines {
        printed = [earlier] + printed.dropFirst(printed.count > 1 ? 1 : 0).suffix(mostLines)
      }
      let tone = state.shown(task) == .failed ? "bad" : "quiet"
      let prefix: Markup = "<span class=\"\(tone)\">\(name) |</span> "
      lines += printed.map { "\(prefix)\($0)\n" }
    }
    if case let rest = all.count - streams.count, rest > 0 {
      lines.append("\(words("and \(rest) more", "et \(rest) autres"))\n")
    }
  }

  var body: Markup {
    let words = view.words
    let log: Markup =
      lines.isEmpty
      ? "<p id=\"printed\" class=\"quiet\">\(words("Nothing was printed.", "Aucune sortie."))</p>"
      : "<pre id=\"printed\" class=\"output\" tabindex=\"0\">\(lines)</pre>"
    return """
      \(RunHeader.markup(view.state, current: nil, words))
      <div class="heading"><h1>\(step.title ?? step.name)</h1>
      <p class="quiet"><a href="\(view.address(ofStep: step.path))">\(step.path)</a></p></div>
      \(Markup.panel(words("Output of all hosts", "Sortie de tous les hôtes"), log))
      """
  }
}
