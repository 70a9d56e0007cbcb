import RunbookCore
import RunbookEngine

/// Where the journal has the pieces of a run's log, in order. It holds none of their text.
///
/// The same events always give the same entries, so an entry's number can stand in a link.
struct LogIndex: Sendable {
  struct Entry: Sendable {
    let time: Timestamp
    let task: TaskID
    /// Nil if it belongs to the task as a whole.
    let key: AttemptKey?
    let content: Content
  }

  enum Content: Sendable {
    /// The lines that end within these bytes.
    case lines(OutputStream, generation: Int, Range<Int>)
    /// What follows the last line end before this position.
    case rest(OutputStream, OutputPosition)
    /// Output that the journal does not have.
    case gap
    /// The failed checks of the event with this number.
    case checks(event: Int)
    indirect case failure(Failure, isInconclusive: Bool)
    indirect case doubt(Doubt)
  }

  private struct Source: Hashable, Sendable {
    let key: AttemptKey
    let stream: OutputStream
  }

  /// No entry covers more, so that a page can end after any of them.
  private static let mostBytes: Int = 16 << 10

  private(set) var entries: [Entry] = []
  /// For each stream that is still being written, its last line, which may be incomplete.
  private var open: [Source: Entry] = [:]
  private var skipping: Set<Source> = []
  /// A check that waits prints the same many times. These are hashes of what each task's checks printed last.
  private var lastChecks: [TaskID: Int] = [:]

  /// The incomplete last lines of the streams that were written to last.
  var unfinished: [Entry] {
    open.sorted { ($0.value.time, $0.key.key) < ($1.value.time, $1.key.key) }.suffix(20).map(
      \.value)
  }

  /// - Parameter state: the run after the event.
  mutating func take(_ stored: StoredFact, _ state: RunState) {
    let time: Timestamp = stored.fact.time
    switch stored.fact.event {
    case .attemptStarted(let task, _): lastChecks[task] = nil
    case .outputReceived(let key, let stream, let generation, let offset, let length):
      guard let task = state.attempts[key]?.task else { return }
      let source: Source = Source(key: key, stream: stream)
      if case .rest(_, let end)? = open[source]?.content, end.generation != generation {
        close(source)
      }
      skipping.remove(source)
      for start in stride(from: offset, to: offset + length, by: Self.mostBytes) {
        let bytes: Range<Int> = start..<min(start + Self.mostBytes, offset + length)
        entries.append(
          Entry(
            time: time, task: task, key: key, content: .lines(stream, generation: generation, bytes)
          ))
      }
      let end: OutputPosition = OutputPosition(generation: generation, offset: offset + length)
      open[source] = Entry(time: time, task: task, key: key, content: .rest(stream, end))
    case .outputSkipped(let key, let stream, _, _, _, _):
      let source: Source = Source(key: key, stream: stream)
      close(source)
      guard skipping.insert(source).inserted, let task = state.attempts[key]?.task else { return }
      entries.append(Entry(time: time, task: task, key: key, content: .gap))
    case .exchangeEnded(let key, _, _):
      for stream in OutputStream.allCases { close(Source(key: key, stream: stream)) }
    case .probeAnswered(let key, _, _):
      if let task = state.attempts[key]?.task { takeChecks(stored, of: task, key: key) }
    case .polled(let task, _, _), .rechecked(let task, _, _): takeChecks(stored, of: task, key: nil)
    case .retryScheduled(let task, _, let failure), .taskEnded(let task, .failed(let failure)),
      .rollbackTaskEnded(let task, .failed(let failure)):
      let answer: ProbeAnswer? = failure.answer(among: state.tasks[task]?.lastAnswers ?? [])
      let content: Content = .failure(failure, isInconclusive: answer?.answer == .cannotTell)
      entries.append(
        Entry(time: time, task: task, key: state.tasks[task]?.attempts.last, content: content))
      lastChecks[task] = nil
    case .stepFailed(let place, let failure):
      let content: Content = .failure(failure, isInconclusive: false)
      entries.append(
        Entry(time: time, task: TaskID(place.path, batch: place.batch), key: nil, content: content))
    case .doubtRaised(let task, let doubt):
      entries.append(Entry(time: time, task: task, key: nil, content: .doubt(doubt)))
    default: break
    }
  }

  private mutating func close(_ source: Source) {
    if let rest = open.removeValue(forKey: source) { entries.append(rest) }
  }

  private mutating func takeChecks(_ stored: StoredFact, of task: TaskID, key: AttemptKey?) {
    let printed: [UInt8] = FailedChecks.output(in: stored.fact.event)
    guard !printed.isEmpty else { return }
    let hash: Int = printed.hashValue
    guard lastChecks.updateValue(hash, forKey: task) != hash else { return }
    entries.append(
      Entry(time: stored.fact.time, task: task, key: key, content: .checks(event: stored.sequence)))
  }
}
