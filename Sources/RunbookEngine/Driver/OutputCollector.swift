import RunbookCore

/// Copies the output of attempts from the host into the journal, each byte once.
final class OutputCollector {
  /// Ended attempts whose printed text is being read from the journal as an output's value.
  private var reading: Set<AttemptKey> = []
  private let context: DriverContext
  private let run: RunRecorder
  private let secrets: SecretKeeper
  private let hosts: HostConnections

  init(
    _ context: DriverContext, _ run: RunRecorder, _ secrets: SecretKeeper, _ hosts: HostConnections
  ) {
    self.context = context
    self.run = run
    self.secrets = secrets
    self.hosts = hosts
  }

  /// The offset for a status request: `StatusRequest.beyond` if only the stream's size is needed.
  func offset(_ stream: StreamState, isOver: Bool) -> Int {
    let waits = !isOver && OutputShare.head(context.options.outputLimit, stream) == 0
    return waits ? StatusRequest.beyond : stream.offset
  }

  /// Journals the answers and output of a status report, in one transaction. Returns true if any were new.
  ///
  /// - Parameter isOver: no more output follows, so bytes that may start a secret are not held back.
  func fetch(_ statusReport: StatusReport, isOver: Bool) -> Bool {
    let key = statusReport.key
    var isGrown = false
    let isCovered = secrets.vault.covers(run.state.attempts[key]?.seal)
    let answers =
      run.state.attempts[key].map { secrets.conceal(statusReport.answers, of: $0.task) } ?? []
    for (answer, end) in zip(answers, statusReport.answerEnds) {
      isGrown = true
      let shown = isCovered ? answer : withheld(answer, of: key)
      run.record(.probeAnswered(key: key, shown, logOffset: end))
    }
    for stream in OutputStream.allCases {
      isGrown = fetch(key, stream, statusReport, isOver: isOver) || isGrown
    }
    return isGrown
  }

  private func fetch(
    _ key: AttemptKey, _ stream: OutputStream, _ statusReport: StatusReport, isOver: Bool
  ) -> Bool {
    guard let known = run.state.attempts[key]?[stream] else { return false }
    let size = stream == .output ? statusReport.outputSize : statusReport.errorSize
    let raw = stream == .output ? statusReport.output : statusReport.error
    if size < known.offset {
      // The action truncated its own file: what it writes from now on is a new generation.
      run.record(
        .outputReceived(
          key: key, stream, generation: known.generation + 1, offset: 0, length: 0))
      return true
    }
    let isCovered = secrets.vault.covers(run.state.attempts[key]?.seal)
    let isUnwanted =
      run.state.attempts[key].flatMap { run.state.index.step($0.task.step)?.keepsNothing } ?? false
    let share = OutputShare(
      limit: isCovered && !isUnwanted ? context.options.outputLimit : 0, known, size: size,
      isOver: isOver)
    if let end = share.skipsTo ?? statusReport.holes[stream].map({ known.offset + $0 }),
      end > known.offset
    {
      skip(
        key, stream, known, upTo: end,
        isUnwanted ? .unwanted : isCovered ? .limit : .secretChanged)
      return true
    }
    return keep(key, stream, known, raw, size: size, share, isOver: isOver)
  }

  private func keep(
    _ key: AttemptKey, _ stream: OutputStream, _ known: StreamState, _ raw: [UInt8], size: Int,
    _ share: OutputShare, isOver: Bool
  ) -> Bool {
    let printed: OutputDeclaration? = stream == .output ? printedOutput(of: key) : nil
    let redactor: Redactor =
      printed == nil ? secrets.vault.redactor : secrets.vault.redactor.sparingNames
    var bytes = redactor.redact(
      raw, isFinal: isOver && known.offset + raw.count >= size, room: share.room)
    if let printed, !raw.starts(with: bytes) { refuseMasked(printed, of: key) }
    var offset = known.offset
    if known.followsGap {
      // The redactor would not recognise a secret that the gap cut in two, so skip any possible remainder.
      let edge = redactor.mayContinueMatch(raw)
      if edge > 0 {
        skip(key, stream, known, upTo: offset + edge, .limit)
        offset += edge
        bytes = Array(bytes.dropFirst(edge))
      }
    }
    guard !bytes.isEmpty else { return offset > known.offset }
    run.record(
      .outputReceived(
        key: key, stream, generation: known.generation, offset: offset, length: bytes.count),
      output: bytes)
    punch(key, stream, from: known.offset, upTo: offset + bytes.count)
    return true
  }

  /// The output whose value is what the attempt prints.
  private func printedOutput(of key: AttemptKey) -> OutputDeclaration? {
    guard let attempt = run.state.attempts[key], attempt.attempt.purpose == .forward else {
      return nil
    }
    return run.state.index.step(attempt.task.step)?.outputs.first { $0.source == nil }
  }

  /// Fails a printed output that was partly masked: later steps would take the asterisks for the value.
  private func refuseMasked(_ output: OutputDeclaration, of key: AttemptKey) {
    guard let id = run.state.attempts[key]?.task, run.state.tasks[id]?.outputFailure == nil else {
      return
    }
    run.record(.outputUnreadable(id, name: output.name, problem: SecretKeeper.masked))
  }

  private func skip(
    _ key: AttemptKey, _ stream: OutputStream, _ known: StreamState, upTo end: Int,
    _ reason: SkipReason
  ) {
    run.record(
      .outputSkipped(
        key: key, stream, generation: known.generation, offset: known.offset,
        length: end - known.offset, reason: reason))
    punch(key, stream, from: known.offset, upTo: end)
  }

  /// Journals a gap if the host delivered less output than the attempt's final record says was printed.
  func recordLostOutput(_ key: AttemptKey, _ end: ExchangeEnd) {
    for (stream, size) in [(OutputStream.output, end.outputSize), (.error, end.errorSize)] {
      guard let known = run.state.attempts[key]?[stream], known.offset < size else { continue }
      skip(key, stream, known, upTo: size, .lost)
    }
    guard let known = run.state.attempts[key]?.output else { return }
    switch end.outputEnd {
    case .whole: break
    case .stillWritten: skip(key, .output, known, upTo: known.offset, .stillWritten)
    case .cut, .removed: skip(key, .output, known, upTo: known.offset, .lost)
    }
  }

  /// Hides an answer's text because a secret has changed, and its old value can't be masked. The values of
  /// outputs are kept, except a `not secret` one: no other journaled output comes from code with a secret.
  private func withheld(_ answer: ProbeAnswer, of key: AttemptKey) -> ProbeAnswer {
    var answer = answer
    if answer.stage != .output {
      answer.text = []
    } else if let id = run.state.attempts[key]?.task,
      let output = run.state.index.step(id.step)?.outputs.dropFirst(answer.index).first,
      output.isNotSecret == true
    {
      answer.text = []
      run.record(
        .outputUnreadable(id, name: output.name, problem: "a secret has changed since it was read"))
    }
    answer.errorText = Array("withheld: a secret has changed since".utf8)
    return answer
  }

  /// Frees disk space on the host in steps of 4 MiB, once the bytes are journaled or recorded as skipped.
  private func punch(_ key: AttemptKey, _ stream: OutputStream, from start: Int, upTo end: Int) {
    let step = 4 << 20
    guard end / step > start / step, let task = run.state.attempts[key]?.task,
      let link = hosts[run.state.site(of: task)]
    else { return }
    run.afterCommit { link.send(.punch(key: key, stream: stream, offset: end)) }
  }

  /// Reads what an action printed as the value of its outputs without `from`.
  func read(_ key: AttemptKey, _ group: inout DiscardingTaskGroup) {
    guard reading.insert(key).inserted else { return }
    group.addTask { [context] in
      do throws(JournalError) {
        let bytes = try await context.journal.output(
          of: key, .output, limit: Limits.outputBytes + 1)
        context.mailbox.put(.printed(key: key, bytes))
      } catch {
        context.mailbox.put(.journalFailed(error))
      }
    }
  }

  func printed(_ key: AttemptKey, _ bytes: [UInt8]) {
    reading.remove(key)
    guard let attempt = run.state.attempts[key], let step = run.state.index.step(attempt.task.step)
    else {
      return
    }
    let id = attempt.task
    if attempt.output.isCut, !isAccepted(id) {
      // Incomplete output may look like a valid value. Only a person may accept it.
      return run.record(.doubtRaised(id, .outputLost))
    }
    for output in step.outputs where output.source == nil {
      do throws(OutputProblem) {
        // The journal has the masked text, also after a further attempt has started.
        if run.state.tasks[id]?.problem(ofTextPrintedBy: key) == SecretKeeper.masked {
          throw OutputProblem(text: SecretKeeper.masked)
        }
        if !attempt.output.isCut, attempt.output.skipped > 0 {
          throw OutputProblem(
            text: "\(attempt.output.skipped) bytes of output were not kept")
        }
        let value = try Value(output: bytes, as: output.type)
        run.record(.outputSet(id, name: output.name, value: value))
      } catch {
        run.record(.outputUnreadable(id, name: output.name, problem: error.text))
      }
    }
  }

  private func isAccepted(_ id: TaskID) -> Bool {
    if case .polling(_, .accepted)? = run.state.tasks[id]?.phase { true } else { false }
  }
}
