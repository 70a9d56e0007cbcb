import RunbookCore

/// The storage of runs, used by all commands. Any number of processes may use it at once.
///
/// To follow a run, poll from the last sequence number or output position received.
package protocol RunStore: ArchiveSource {
  /// Runs, newest first.
  func runs(limit: Int) async throws(JournalError) -> [RunSummary]

  /// Runs that have not ended, oldest first.
  func openRuns() async throws(JournalError) -> [RunSummary]

  /// A mark for every run that matches, newest first. Far cheaper than their summaries.
  func marks(_ query: RunQuery) async throws(JournalError) -> [RunMark]

  /// All runs, counted by kind.
  func census() async throws(JournalError) -> [RunKind: RunCount]

  /// Files the runs that have ended, so that queries need not read them. Starting a run does this too.
  func shelve() async

  /// The ids that begin with this valid one, newest first.
  func ids(beginningWith prefix: String, limit: Int) async throws(JournalError) -> [String]

  /// These runs as they are now; nil for one that has been archived.
  func summaries(of marks: [RunMark]) async throws(JournalError) -> [RunSummary?]

  /// One run, by its whole id.
  func summary(of run: String) async throws(JournalError) -> RunSummary

  /// What a run was started with.
  func source(of run: String) async throws(JournalError) -> RunSource

  /// The hosts and inputs of a run: what it was started with, and what it has adopted since.
  func bindings(of run: String) async throws(JournalError) -> [Binding]

  /// The facts of a run after `sequence`, in order, at most `limit`.
  ///
  /// - Throws: `damaged`, naming the first corrupted event.
  func facts(
    of run: String, after sequence: Int, limit: Int
  ) async throws(JournalError) -> [StoredFact]

  /// The latest snapshot of a long run; nil if it has none that this build can use. It is for reading only: an
  /// owner verifies and replays every event.
  func snapshot(of run: String) async -> StoredSnapshot?

  /// At most `limit` bytes of an attempt's output from `start` on; empty if there are none (yet). Continue
  /// reading at the last piece's `end`.
  func output(
    of run: String, key: AttemptKey, _ stream: OutputStream, from start: OutputPosition, limit: Int
  ) async throws(JournalError) -> [OutputPiece]

  /// Reads a run from its first event to its last, its output too, and compares it with its hashes.
  func verify(_ run: String) async throws(JournalError) -> ChainVerdict

  /// Finds the event with this hash in any run. If a hash noted outside the store is found in an intact
  /// chain, everything up to that event is unchanged.
  func event(hash: [UInt8]) async throws(JournalError) -> (run: String, sequence: Int)?

  /// Creates a run that the caller owns. The run exists from the first `append` on, which must contain
  /// `runStarted` and `ownerTook` with epoch 1.
  ///
  /// - Throws: `owned` if another process is using the id, `other` if a run with that id exists.
  func createRun(_ source: RunSource) async throws(JournalError) -> any Journal

  /// Takes a run over by its full id, and loads it. The caller's first batch must contain `ownerTook` with
  /// the new epoch; from then on earlier owners can't append.
  ///
  /// - Throws: `owned`, `noSuchRun`, or `damaged`, naming the corrupted event.
  func takeOver(run: String) async throws(JournalError) -> (journal: any Journal, stored: StoredRun)

  /// Reserves a run without an owner for a process that is about to start; nil if another process was faster.
  func reserve(_ run: String) async throws(JournalError) -> Reservation?

  /// Copies a run that nobody drives to the state at `place`, byte for byte.
  ///
  /// - Parameter ownerIsGone: the operator vouches that nobody drives the run, although this store is
  ///   read-only and still names an owner.
  /// - Returns: whether the original was marked as copied; false if this store is read-only.
  /// - Throws: `other` if the destination already has a run with this id, unless that run was copied here.
  func copy(
    _ run: String, to place: String, ownerIsGone: Bool
  ) async throws(JournalError) -> Bool

  /// Adds an event to a run that nobody drives, unless the run has changed since `run` was read.
  func note(_ event: Event, in run: RunSummary) async throws(JournalError)

  /// Adds an annotation to a run that nobody drives.
  ///
  /// - Throws: `owned`, or `copied` if the run continues in another state.
  func annotate(_ run: String, with annotation: Annotation) async throws(JournalError)

  /// Leaves a request for the owner of a run, which finds it with `requests()`; returns its number.
  func request(
    _ kind: OperatorRequest.Kind, of run: String, by name: String
  ) async throws(JournalError) -> Int

  /// What became of a request; nil while it waits.
  func answer(to request: Int) async throws(JournalError) -> RequestAnswer?

  /// Takes a request back that no owner has answered.
  func withdraw(_ request: Int) async throws(JournalError)

  /// The `notify` receivers that are behind their run's last event, oldest runs first.
  func untold() async throws(JournalError) -> [ReceiverPosition]

  /// Updates a receiver's position. Returns false if another process was faster.
  func move(_ receiver: ReceiverPosition, to next: ReceiverPosition) async throws(JournalError)
    -> Bool

  /// A text that all processes of a state share; nil if it was never set.
  func setting(_ name: String) async throws(JournalError) -> String?

  /// Changes a setting, unless another process has changed it since it was read as `old`.
  func replaceSetting(_ name: String, old: String?, new: String) async throws(JournalError) -> Bool
}

extension RunStore {
  /// Resolves a RUN argument: an id, a unique id prefix, or a runbook's name for its latest run. Nil means
  /// the most recently active run.
  ///
  /// - Parameter isVisible: the other runs are taken not to exist.
  /// - Parameter isMeant: given a runbook's name, prefer its latest unfinished run that passes this test.
  /// - Throws: `ambiguousRun` with the ids where several fit; `noSuchRun` with names that are close (nil
  ///   where none was given).
  package func find(
    _ name: String?, among isVisible: @escaping @Sendable (RunKind) -> Bool = { _ in true },
    where isMeant: (@Sendable (RunSummary) -> Bool)? = nil
  ) async throws(JournalError) -> RunSummary {
    guard let name else {
      guard let last = try await lastActive(among: isVisible) else { throw .noSuchRun(nil, suggestions: []) }
      return last
    }
    // A runbook's name wins over an id that happens to start with it.
    if let run = try await summary(ifAny: name), isVisible(run.kind) { return run }
    if let run = try await latest(of: name, among: isVisible, where: isMeant) { return run }
    var fitting: [String] = []
    for id in RunID.isValid(name) ? try await ids(beginningWith: name, limit: 8) : [] {
      if try await isVisible(summary(of: id).kind) { fitting.append(id) }
    }
    guard let run = fitting.first else {
      let kinds = try await census().keys.filter { $0.hasStarted && isVisible($0) }
      let names = kinds.map(\.runbook).sorted() + kinds.map(\.identity.description).sorted()
      throw .noSuchRun(
        name,
        suggestions: [names, try await runs(RunQuery(limit: 1000, where: isVisible)).map(\.id)].compactMap {
          Suggestion.nearest(to: name, among: $0)
        })
    }
    guard fitting.count == 1 else { throw .ambiguousRun(name, matches: fitting) }
    return try await summary(of: run)
  }

  /// An id that no run has: four characters, more where many are taken.
  ///
  /// Two processes may be given the same one; `createRun` refuses the second.
  package func newRunID() async throws(JournalError) -> String {
    var source = SystemRandomNumberGenerator()
    for attempt in 0..<64 {
      let id = RunID.random(length: 4 + attempt / 16, using: &source)
      do throws(JournalError) {
        _ = try await summary(of: id)
      } catch .noSuchRun {
        return id
      }
    }
    throw .other("no free run id")
  }
}

/// Names of runs: short, to be typed at night.
package enum RunID {
  /// Digits and lower-case letters, except the easily confused i, l, o and u.
  private static let alphabet = Array("0123456789abcdefghjkmnpqrstvwxyz")

  /// `length` characters, with at least one digit so that the id never spells a word.
  package static func random(length: Int, using source: inout some RandomNumberGenerator) -> String
  {
    while true {
      let id = String((0..<length).map { _ in alphabet.randomElement(using: &source)! })
      if id.contains(where: \.isNumber) { return id }
    }
  }

  /// For `RunDescription.tag`.
  package static func newTag() -> String {
    var source = SystemRandomNumberGenerator()
    return random(length: 8, using: &source)
  }

  /// Whether the text is a valid run id. Anything else, such as a path, must never become a file name.
  package static func isValid(_ id: String) -> Bool {
    (1...64).contains(id.utf8.count)
      && id.utf8.allSatisfy {
        (0x30...0x39).contains($0) || (0x61...0x7A).contains($0) || $0 == 0x2D
      }
  }
}

/// Identifies a run at one length of its journal. While the mark is the same, only the run's owner can differ.
package struct RunMark: Hashable, Sendable {
  package let number: Int
  private let started: Int
  private let events: Int

  package init(number: Int, started: Int, events: Int) {
    (self.number, self.started, self.events) = (number, started, events)
  }
}

/// A run reserved for a process. That process takes it over with `word` in the environment `variable`.
package struct Reservation: Sendable {
  package static let variable = "REPRISE_RESERVED"
  package var word: String
  /// Call when that process has ended, whatever its result.
  package var giveUp: @Sendable () -> Void

  package init(word: String, giveUp: @escaping @Sendable () -> Void) {
    self.word = word
    self.giveUp = giveUp
  }
}

/// What a run was started with. Never holds a secret.
package struct RunSource: Hashable, Sendable {
  package var description: RunDescription
  package var plan: Plan
  /// Text of every file that the plan was compiled from, by its path: the runbook, its parts, the
  /// site file.
  package var sources: [String: String]
  package var binding: Binding

  package init(
    description: RunDescription, plan: Plan, sources: [String: String], binding: Binding
  ) {
    self.description = description
    self.plan = plan
    self.sources = sources
    self.binding = binding
  }
}

/// A run as its new owner finds it.
package struct StoredRun: Hashable, Sendable {
  package var source: RunSource
  /// Every fact from the first on, in order.
  package var facts: [Fact]
  /// The new owner's epoch: one more than the last owner's.
  package var epoch: Int

  package init(source: RunSource, facts: [Fact], epoch: Int) {
    self.source = source
    self.facts = facts
    self.epoch = epoch
  }
}

/// A fact with its number in the run, from 1.
package struct StoredFact: Hashable, Sendable {
  package var sequence: Int
  package var fact: Fact

  package init(sequence: Int, fact: Fact) {
    self.sequence = sequence
    self.fact = fact
  }
}

/// The state of a run after the event `sequence`.
package struct StoredSnapshot: Sendable {
  package var sequence: Int
  package var state: RunState

  package init(sequence: Int, state: RunState) {
    self.sequence = sequence
    self.state = state
  }
}

/// A place in the output of one stream of an attempt.
package struct OutputPosition: Hashable, Sendable {
  /// Incremented each time the action truncates its own output.
  package var generation = 0
  /// Bytes from the generation's start, as the action wrote them.
  package var offset = 0

  package init(generation: Int = 0, offset: Int = 0) {
    self.generation = generation
    self.offset = offset
  }
}

/// A part of an attempt's output.
package enum OutputPiece: Hashable, Sendable {
  case bytes([UInt8], at: OutputPosition)
  /// Bytes that were printed and are not in the journal.
  case gap(length: Int, at: OutputPosition)

  /// The position after it.
  package var end: OutputPosition {
    switch self {
    case .bytes(let bytes, let position):
      OutputPosition(generation: position.generation, offset: position.offset + bytes.count)
    case .gap(let length, let position):
      OutputPosition(generation: position.generation, offset: position.offset + length)
    }
  }
}

/// The delivery position of one `notify` receiver of a run.
package struct ReceiverPosition: Hashable, Sendable {
  package var run: String
  /// The index in the plan's `receivers`.
  package var number: Int
  /// The receiver is up to date as of this event.
  package var event: Int
  /// Until this time, a process is sending the next message or waiting to retry it.
  package var until: Timestamp
  /// The last event of the run.
  package var last: Int

  package init(run: String, number: Int, event: Int, until: Timestamp, last: Int) {
    self.run = run
    self.number = number
    self.event = event
    self.until = until
    self.last = last
  }
}

package enum RequestAnswer: Hashable, Sendable {
  /// The sequence number of the event that resulted from the request.
  case event(Int)
  /// The run was not waiting for this request, so there is no event.
  case refused
}

/// The result of verifying every stored byte of a run.
package enum ChainVerdict: Hashable, Sendable {
  /// Everything is as it was written; `head` is the hash of the last event, for a report.
  case intact(events: Int, head: [UInt8])
  /// The first corruption found.
  case broken(ChainBreach)
}

/// The part of a stored run that is corrupted.
package enum ChainBreach: Error, Hashable, Sendable {
  /// The description, plan, sources or binding that it was started with.
  case source
  /// The row of an event: its time, its bytes, a digest or a hash.
  case event(Int)
  /// The row of an event is not there.
  case missing(Int)
  /// The output bytes that an event refers to.
  case output(event: Int)

  /// For the detail of `JournalError.damaged`.
  package func detail(_ run: String) -> String {
    switch self {
    case .source: "run \(run): what it was started with"
    case .event(let sequence): "run \(run): event \(sequence)"
    case .missing(let sequence): "run \(run): event \(sequence) is missing"
    case .output(let sequence): "run \(run): output of event \(sequence)"
    }
  }
}
