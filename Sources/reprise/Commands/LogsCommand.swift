import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise logs RUN [STEP[@HOST]]`
struct LogsCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "logs", abstract: "Show the output of a run's actions and failed checks.",
    discussion: """
      reprise logs 7f3c                    everything, each line with its task
      reprise logs 7f3c install@db-1       one task: its standard output and standard error byte \
      for byte, on the same two streams (on a terminal, colours are dropped and other \
      control characters are shown). Its failed checks go to standard error.
      reprise logs 7f3c --checks           also the checks that have passed
      reprise logs 7f3c --follow           follow until the run ends or stops
      reprise logs 7f3c --json | jq -j 'select(.stream == "error").text'
      """)

  @Argument(
    help: "A run id, id prefix or runbook name (default: the most recent run).")
  var run: String?
  @Argument(help: ArgumentHelp("A task: STEP, STEP@HOST or STEP@HOST#BATCH.", valueName: "task"))
  var task: String?
  @Flag(name: .shortAndLong, help: "Keep printing output while the run is active.") var follow = false
  @Flag(help: "Show the output of every check, also with --json.") var checks: Bool = false
  @Flag(help: "One JSON object per piece of output (\(Documents.json)).") var json = false
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let (store, summary) = try await common.location.openToRead(run)
    let state = try await store.state(of: summary.id)
    var writer: any LogWriter
    // `--adopt` may have renamed steps: match both the name at the time of the output and the current one.
    var isWanted: @Sendable (TaskID) -> Bool = { _ in true }
    var hasAction: Bool = true
    if let task {
      let name = TaskName(task)
      let names = state.stepNames
      if TaskName(name.step).fitting(names.map { TaskID($0) }).isEmpty {
        throw CommandError.noSuchTask(task, run: summary.id, steps: names)
      }
      let newNames = Dictionary(state.originalNames.map { ($1, $0) }) { $1 }
      isWanted = { id in
        var now = id
        now.step = newNames[id.step] ?? id.step
        return [id, now].contains { name.means($0, among: names) }
      }
      // A rewind drops tasks, but not their attempts.
      let known = Set(state.tasks.keys.filter(isWanted) + state.attempts.values.map(\.task).filter(isWanted))
      hasAction = (state.index.steps + state.removedSteps).allSatisfy { $0.path != known.first?.step || $0.action != nil }
      if let host = name.host, state.binding.host(host) == nil, !state.tasks.keys.contains(where: { $0.target.label == host }) {
        throw CommandError.noSuchTask(
          task, run: summary.id, steps: state.binding.hosts.map { "\(name.step)@\($0.name)" })
      }
      // With --follow other hosts may begin later.
      let mayBecomeMore =
        follow && name.host == nil && state.binding.hosts.count > 1
        && state.index.steps.contains { $0.group != nil && isWanted(TaskID($0.path)) }
      writer = known.count > 1 || mayBecomeMore ? PrefixedLog(style: common.style) : TaskLog()
    } else {
      writer = PrefixedLog(style: common.style)
    }
    if json { writer = JSONLog(run: summary.id) }
    // A program that reads one action's standard output gets nothing else in it.
    let isRaw: Bool = writer is TaskLog && hasAction
    let form: CheckLog.Form = json ? .json(run: summary.id) : isRaw ? .text(.error, common.errorStyle) : .text(.standard, common.style)
    try await write(summary.id, store, isWanted, to: &writer, json && !checks ? nil : CheckLog(form, showsAll: checks))
    writer.end()
    return writer.isIncomplete ? .failed : .done
  }

  @MainActor private func write(
    _ run: String, _ store: any RunStore, _ isWanted: @Sendable (TaskID) -> Bool,
    to writer: inout any LogWriter, _ checks: CheckLog?
  ) async throws(JournalError) {
    var checks: CheckLog? = checks
    var tasks: [AttemptKey: (id: TaskID, attempt: Attempt)] = [:]
    func source(_ key: AttemptKey, _ stream: OutputStream) -> LogSource? {
      tasks[key].map { LogSource(task: $0.id, attempt: $0.attempt, stream: stream) }
    }
    var gaps = OutputGaps()
    // The streams of a named task are its own, unless a person reads them.
    var isSilent = !json && (task == nil || Terminal.isTerminal(.error))
    var sequence = 0
    while Output.standard.isOpen {
      // Check this before reading events, so that the owner's last events are not missed.
      let isDriven = follow ? try await store.summary(of: run).mayGoOnByItself : false
      let page = try await store.facts(of: run, after: sequence, limit: 500)
      for stored in page {
        sequence = stored.sequence
        switch stored.fact.event {
        case .attemptStarted(let id, let attempt):
          tasks[attempt.key] = (id, attempt)
          checks?.startOver(id)
        case .checksRetried(let id, _): checks?.startOver(id)
        case .outputReceived(let key, let stream, let generation, let offset, let length):
          guard let source = source(key, stream), isWanted(source.task) else { continue }
          isSilent = false
          gaps.close(key, stream) { writer.skip($0, $1, of: source) }
          var position = OutputPosition(generation: generation, offset: offset)
          while position.offset < offset + length, Output.standard.isOpen {
            let pieces = try await store.output(
              of: run, key: key, stream, from: position,
              limit: min(256 << 10, offset + length - position.offset))
            guard let last = pieces.last else { break }
            for case .bytes(let bytes, _) in pieces { writer.write(bytes, of: source) }
            position = last.end
          }
        case .outputSkipped(let key, let stream, _, _, let length, let reason):
          guard let source = source(key, stream), isWanted(source.task) else { continue }
          isSilent = false
          gaps.add(length, reason, key, stream) { writer.skip($0, $1, of: source) }
        case .probeAnswered(let key, let answer, _):
          if let id = tasks[key]?.id, isWanted(id), checks?.write([answer], of: id) == true { isSilent = false }
        case .polled(let id, _, let answers), .rechecked(let id, _, let answers):
          if isWanted(id), checks?.write(answers, of: id) == true { isSilent = false }
        case .exchangeEnded(let key, _, _):
          for source in OutputStream.allCases.compactMap({ source(key, $0) }) {
            gaps.close(key, source.stream) { writer.skip($0, $1, of: source) }
            writer.close(source)
          }
        default: break
        }
      }
      if page.isEmpty {
        guard isDriven else {
          if isSilent {
            Output.error.write(
              "No action or failed check of \(task.map(Printable.text) ?? "run \(run)") has printed anything.\n")
          }
          return gaps.closeAll { key, stream, length, reason in
            if let source = source(key, stream) { writer.skip(length, reason, of: source) }
          }
        }
        try? await Task.sleep(for: .milliseconds(200))
      }
    }
  }
}

/// Merges consecutive gaps with the same reason, so that they are reported as one.
struct OutputGaps {
  private struct Source: Hashable {
    var key: AttemptKey
    var stream: OutputStream
  }
  private var open: [Source: (length: Int, reason: SkipReason)] = [:]

  mutating func add(
    _ length: Int, _ reason: SkipReason, _ key: AttemptKey, _ stream: OutputStream,
    tell: (Int, SkipReason) -> Void
  ) {
    let source = Source(key: key, stream: stream)
    if let known = open[source], known.reason == reason {
      open[source] = (known.length + length, reason)
    } else {
      close(key, stream, tell: tell)
      open[source] = (length, reason)
    }
  }

  mutating func close(
    _ key: AttemptKey, _ stream: OutputStream, tell: (Int, SkipReason) -> Void
  ) {
    guard let gap = open.removeValue(forKey: Source(key: key, stream: stream)) else { return }
    tell(gap.length, gap.reason)
  }

  mutating func closeAll(tell: (AttemptKey, OutputStream, Int, SkipReason) -> Void) {
    for (source, gap) in open.sorted(by: { $0.key.key < $1.key.key }) {
      tell(source.key, source.stream, gap.length, gap.reason)
    }
    open = [:]
  }
}
