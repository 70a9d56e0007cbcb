/// The fields of `TaskState` that most tasks never set. They take no memory until one is.
enum TaskDetails: Codable, Hashable, Sendable {
  struct Fields: Codable, Hashable, Sendable {
    var condition: Expression?
    var undoneAt: Timestamp?
    var undoAnswers: [ProbeAnswer] = []
    var rollbackSkippedBy: String?
    var lastPollAt: Timestamp?
    var lastPoll: ExchangeEnd?
    var heldSince: Timestamp?
    var confirmedBy: String?
    var approvedValues: String?
    var knownEdits: Int = 0
    var editsAtStart: Int = 0
    var hasLapsed: Bool = false
    var outputsSet: Set<String> = []
    var secretChecks: [String: Int] = [:]
    var changedSecrets: Set<String> = []
    var outputFailure: Failure?
    var earlierOutputs: [OutputSlot: Value] = [:]
    var changeLog: ChangeLog = .init()
    var isCheckingOutputs: Bool = false
    var answerDeadline: Timestamp?
    var ruling: Ruling?
    var rechecks: Int = 0
    var uncheckedRollback: String?
    var earlierFailure: EarlierFailure?

    static let unset: Fields = .init()
  }

  case usual
  indirect case special(Fields)

  @inline(__always)
  fileprivate func read<Field>(_ field: (Fields) -> Field) -> Field {
    if case .special(let fields) = self { field(fields) } else { field(.unset) }
  }

  fileprivate mutating func change(_ change: (inout Fields) -> Void) {
    var fields = read { $0 }
    change(&fields)
    self = fields == .unset ? .usual : .special(fields)
  }
}

extension TaskState {
  /// The step's `where` at the time the last forward attempt started.
  var condition: Expression? {
    get { details.read { $0.condition } }
    set { if newValue != condition { details.change { $0.condition = newValue } } }
  }

  /// When the rollback ended, its checks included.
  package var undoneAt: Timestamp? {
    get { details.read { $0.undoneAt } }
    set { if newValue != undoneAt { details.change { $0.undoneAt = newValue } } }
  }

  /// The last answer of each check of its rollback.
  package var undoAnswers: [ProbeAnswer] {
    get { details.read { $0.undoAnswers } }
    set { if newValue != undoAnswers { details.change { $0.undoAnswers = newValue } } }
  }

  /// Who skipped the rollback. It then counts as ended, but the task's change stays.
  package var rollbackSkippedBy: String? {
    get { details.read { $0.rollbackSkippedBy } }
    set { if newValue != rollbackSkippedBy { details.change { $0.rollbackSkippedBy = newValue } } }
  }

  package var lastPollAt: Timestamp? {
    get { details.read { $0.lastPollAt } }
    set { if newValue != lastPollAt { details.change { $0.lastPollAt = newValue } } }
  }

  /// How the last poll ended; nil before the first one.
  package var lastPoll: ExchangeEnd? {
    get { details.read { $0.lastPoll } }
    set { if newValue != lastPoll { details.change { $0.lastPoll = newValue } } }
  }

  /// The time since which all checks have held without a break. Valid only if they held in the last poll.
  package var heldSince: Timestamp? {
    get { details.read { $0.heldSince } }
    set { if newValue != heldSince { details.change { $0.heldSince = newValue } } }
  }

  package var confirmedBy: String? {
    get { details.read { $0.confirmedBy } }
    set { if newValue != confirmedBy { details.change { $0.confirmedBy = newValue } } }
  }

  /// The mark of the outputs that the question showed when it was last answered.
  package var approvedValues: String? {
    get { details.read { $0.approvedValues } }
    set { if newValue != approvedValues { details.change { $0.approvedValues = newValue } } }
  }

  /// How many edits the proposal had when the question was answered, or else when the work began that ended the task.
  package var knownEdits: Int {
    get { details.read { $0.knownEdits } }
    set { if newValue != knownEdits { details.change { $0.knownEdits = newValue } } }
  }

  /// How many edits the proposal had when the last forward attempt started.
  var editsAtStart: Int {
    get { details.read { $0.editsAtStart } }
    set { if newValue != editsAtStart { details.change { $0.editsAtStart = newValue } } }
  }

  /// The question is asked again because of an edit. Its checks have held, and the run may since have made them false.
  package var hasLapsed: Bool {
    get { details.read { $0.hasLapsed } }
    set { if newValue != hasLapsed { details.change { $0.hasLapsed = newValue } } }
  }

  /// The outputs have been read, and polls ask the checks that read them.
  package var isCheckingOutputs: Bool {
    get { details.read { $0.isCheckingOutputs } }
    set { if newValue != isCheckingOutputs { details.change { $0.isCheckingOutputs = newValue } } }
  }

  var answerDeadline: Timestamp? {
    get { details.read { $0.answerDeadline } }
    set { if newValue != answerDeadline { details.change { $0.answerDeadline = newValue } } }
  }

  var earlierFailure: EarlierFailure? {
    get { details.read { $0.earlierFailure } }
    set { if newValue != earlierFailure { details.change { $0.earlierFailure = newValue } } }
  }

  var ruling: Ruling? {
    get { details.read { $0.ruling } }
    set { if newValue != ruling { details.change { $0.ruling = newValue } } }
  }

  /// How often the checks have run without the action since the task was last reopened.
  var rechecks: Int {
    get { details.read { $0.rechecks } }
    set { if newValue != rechecks { details.change { $0.rechecks = newValue } } }
  }

  /// The code of a rollback that has exited with 0, but whose checks have failed.
  var uncheckedRollback: String? {
    get { details.read { $0.uncheckedRollback } }
    set { if newValue != uncheckedRollback { details.change { $0.uncheckedRollback = newValue } } }
  }

  /// Outputs that the present attempt has set.
  package var outputsSet: Set<String> {
    get { details.read { $0.outputsSet } }
    set { if newValue != outputsSet { details.change { $0.outputsSet = newValue } } }
  }

  /// Fingerprints of the values that the task gave its secret outputs, by name.
  package var secretChecks: [String: Int] {
    get { details.read { $0.secretChecks } }
    set { if newValue != secretChecks { details.change { $0.secretChecks = newValue } } }
  }

  /// The secret outputs that had another value when they were last reloaded.
  package var changedSecrets: Set<String> {
    get { details.read { $0.changedSecrets } }
    set { if newValue != changedSecrets { details.change { $0.changedSecrets = newValue } } }
  }

  /// An output could not be read as a value; ends the attempt.
  package var outputFailure: Failure? {
    get { details.read { $0.outputFailure } }
    set { if newValue != outputFailure { details.change { $0.outputFailure = newValue } } }
  }

  var changeLog: ChangeLog {
    get { details.read { $0.changeLog } }
    set { if newValue != changeLog { details.change { $0.changeLog = newValue } } }
  }

  /// The values that the last forward attempt saw, for outputs that have changed or were lost since.
  package var earlierOutputs: [OutputSlot: Value] {
    get { details.read { $0.earlierOutputs } }
    set { if newValue != earlierOutputs { details.change { $0.earlierOutputs = newValue } } }
  }
}
