import RunbookApp
import RunbookCore
import RunbookReport
import RunbookStore
import RunbookSystem

/// Lines with a time, for pipes and terminals that can't move their cursor.
struct PlainRenderer: Renderer {
  var log: PlainLog
  let style: Style
  /// A person is there and can be asked.
  var isAttended = false
  /// Nobody is at the terminal, but the run waits for answers anyway (`--wait-for-answers`).
  var isPatient = false
  /// Nil without `--yes`.
  var unseen: UnseenQuestions?
  /// The question currently shown.
  var asked: ShownQuestion?
  /// Questions already written to the log.
  var told: Set<ShownQuestion> = []
  var prompt: Prompt = .init()
  var chunks: ChunkJoiner = .init()

  var question: ShownQuestion? { prompt.question }

  mutating func take(_ updates: [ScreenUpdate], at now: Timestamp) {
    var lines: [Line] = []
    for update in updates {
      if case .unclear = update { asked = nil }
      guard case .engine(let update) = update else { continue }
      switch update {
      case .facts(let facts): lines += take(facts)
      case .state(let state): log.state = state
      case .reconnecting(let host, let reason, _, let until):
        lines += log.failedToConnect(to: host, reason: reason, until: until, at: now)
      case .notMet(let host, let reason):
        let words = "\(Words.host(host)) is not responding: \(reason); will retry when needed"
        lines.append(log.notice(words, at: now))
      // It is shown at the end, folded.
      case .output where log.state.binding.command != nil: break
      case .output(let task, let stream, let bytes):
        lines += log.printed(task, chunks.join(bytes, of: task, stream), at: now)
      case .asking(let task): lines += log.asking(task, at: now)
      case .bringing(let task, let count, let size):
        lines += log.brought(task, count, of: size, at: now)
      case .notice(let text): lines.append(log.notice(text, at: now))
      case .connecting, .unreachable: break
      }
    }
    if isAttended { prompt.willShow(ShownQuestion(log.state.question, in: log.state)) }
    if question != asked {
      asked = question
      if let asked { lines += log.question(asked.task, at: now) }
    }
    if !isAttended {
      // The run also waits for a question with a time limit.
      let open = log.state.questions.filter { id in log.state.answerDeadline(of: id).map { now < $0 } ?? isPatient }
        .filter { unseen == nil || log.state.index.step($0.step)?.askedValue != nil || !log.state.mayAnswerHere($0.step) }
        .compactMap { ShownQuestion($0, in: log.state) }
      lines += log.asked(open.filter { told.insert($0).inserted }.map(\.task))
    }
    if !lines.isEmpty { Output.standard.write(lines.rendered(style)) }
  }

  /// A question that nobody has seen comes just before its answer.
  private mutating func take(_ facts: [Fact]) -> [Line] {
    var (lines, start) = ([Line](), facts.startIndex)
    for (place, fact) in facts.enumerated() where unseen != nil {
      guard case .confirmed = fact.event else { continue }
      lines += log.take(Array(facts[start..<place]))
      lines += unseen?.lines(for: fact, in: log.state) ?? []
      start = place
    }
    return lines + log.take(Array(facts[start...]))
  }

  mutating func tick(at now: Timestamp) {}
  mutating func close(at now: Timestamp) {}
}

/// One JSON object for each event, as it is committed.
struct JSONRenderer: Renderer {
  let run: String
  /// Number of the last event that is in the journal.
  var sequence: Int

  var question: ShownQuestion? { nil }

  mutating func take(_ updates: [ScreenUpdate], at now: Timestamp) {
    for case .engine(let update) in updates {
      switch update {
      case .facts(let facts):
        for fact in facts {
          sequence += 1
          Output.standard.write(EventCoding.line(run: run, sequence: sequence, fact) + [0x0A])
        }
      case .notice(let text): Output.error.write(Printable.text(text) + "\n")
      case .connecting, .notMet, .reconnecting, .unreachable, .asking, .output, .bringing, .state:
        break
      }
    }
  }

  mutating func tick(at now: Timestamp) {}
  mutating func close(at now: Timestamp) {}
}

/// Shows nothing.
struct SilentRenderer: Renderer {
  var question: ShownQuestion? { nil }

  mutating func take(_ updates: [ScreenUpdate], at now: Timestamp) {}
  mutating func tick(at now: Timestamp) {}
  mutating func close(at now: Timestamp) {}
}
