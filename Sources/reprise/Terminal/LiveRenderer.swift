import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// The live view on a terminal: a frame that is drawn again in place.
///
/// The cursor stays visible below the frame and no mode of the terminal is changed, so that a
/// process that is killed leaves nothing to be restored.
struct LiveRenderer: Renderer {
  var view: LiveView
  let style: Style
  /// Nil without `--yes`.
  var unseen: UnseenQuestions?
  var output = Output.standard
  /// The width of each line of the frame that is on the screen.
  var drawn: [Int] = []
  /// The number of lines typed below the frame since it was drawn.
  var typedLines = 0
  /// Lines to print permanently above the frame.
  var notices: [Line] = []
  var isDirty = true
  var lastDrawn = Timestamp(milliseconds: 0)
  /// The question in the last frame. The view may already have another.
  var prompt: Prompt = .init()
  var chunks: ChunkJoiner = .init()

  var question: ShownQuestion? { prompt.question }

  mutating func take(_ updates: [ScreenUpdate], at now: Timestamp) {
    isDirty = true
    for update in updates {
      switch update {
      case .engine(let update): take(update, at: now)
      case .detaching: view.isDetaching = true
      case .resized: break
      case .typed:
        typedLines += 1
        view.isUnclear = false
      case .unclear: view.isUnclear = true
      }
    }
  }

  private mutating func take(_ update: RunUpdate, at now: Timestamp) {
    switch update {
    case .facts(let facts):
      view.take(facts)
      for fact in facts { notices += unseen?.lines(for: fact, in: view.state) ?? [] }
    case .state(let state): view.state = state
    case .notMet(let host, _): view.liveProgress.notMet(host)
    case .connecting(let host): view.liveProgress.connecting(to: host, at: now)
    case .reconnecting(let host, let reason, let pause, let until):
      view.liveProgress.failedToConnect(
        to: host, reason: reason, after: pause, until: until, at: now)
    case .output(let task, let stream, let bytes):
      view.liveProgress.printed(task, chunks.join(bytes, of: task, stream))
    case .bringing(let task, let count, let size): view.liveProgress.brought(task, count, of: size)
    case .notice(let text): notices.append(Line(text))
    case .unreachable, .asking: break
    }
  }

  mutating func tick(at now: Timestamp) {
    // Redrawing erases a half-typed answer, so during a question redraw only if something changed.
    let pause = view.question == nil ? 1000 : 3_600_000
    guard isDirty || now.milliseconds - lastDrawn.milliseconds >= pause else { return }
    HiddenInput.unlessPrompting { draw(at: now) }
  }

  mutating func close(at now: Timestamp) {
    view.isOver = true
    draw(at: now)
  }

  private mutating func draw(at now: Timestamp) {
    isDirty = false
    lastDrawn = now
    prompt.willShow(ShownQuestion(view.question, in: view.state))
    guard output.isOpen else { return }
    let (width, height) = Terminal.size(output)
    // The last column stays free: some terminals wrap as soon as it is written.
    let room = max(1, width - 1)
    // A run that was refused, because of a lock, say, has no id and nothing to show.
    let frame =
      view.state.runID.isEmpty
      ? [] : view.frame(width: room, height: max(3, height - 1), now: now)
    var text = "\r"
    // Prompts that came before the first frame stay on the screen.
    let prompts = HiddenInput.takeRows()
    let rows = rowsDrawn(width) + typedLines + (drawn.isEmpty ? 0 : prompts)
    if rows > 0 { text += "\u{1B}[\(min(rows, height - 1))A" }
    // Notices are not truncated and may wrap over several rows.
    if !notices.isEmpty { text += "\u{1B}[J" }
    for line in notices { text += line.rendered(style) + "\n" }
    for line in frame { text += line.rendered(style, width: room) + "\u{1B}[K\n" }
    text += "\u{1B}[J"
    output.write(text)
    notices = []
    typedLines = 0
    drawn = frame.map { min($0.width, room) }
  }

  /// Rows that the frame takes now: a screen that became narrower has wrapped its lines.
  private func rowsDrawn(_ width: Int) -> Int {
    drawn.reduce(0) { $0 + max(1, ($1 + width - 1) / width) }
  }
}
