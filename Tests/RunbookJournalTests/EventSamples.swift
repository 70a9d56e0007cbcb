@testable import RunbookCore

/// At least one of every event, and of every case of their parts.
enum EventSamples {
  static let task = TaskID("precheck/xfs", host: "db-1", batch: [2, 1])
  static let local = TaskID("plan")
  static let instance = Instance("reinstall", batch: [3])

  static let all: [Event] = runs + hosts + course + attempts + people

  /// Which case it is: a new case does not compile until it is named here, and `all` is held to
  /// have every name.
  static func name(_ event: Event) -> String {
    switch event {
    case .runStarted: "runStarted"
    case .rewindStarted: "rewindStarted"
    case .rewindEnded: "rewindEnded"
    case .wentBack: "wentBack"
    case .resultsKept: "resultsKept"
    case .taskReinstated: "taskReinstated"
    case .taskLifted: "taskLifted"
    case .endingBegan: "endingBegan"
    case .checksRetried: "checksRetried"
    case .ownerTook: "ownerTook"
    case .ownerLeft: "ownerLeft"
    case .runEnded: "runEnded"
    case .runCopied: "runCopied"
    case .backupsRemoved: "backupsRemoved"
    case .retired(let fields, _): fields["event"] ?? ""
    case .hostAbandoned: "hostAbandoned"
    case .cancelRequested: "cancelRequested"
    case .stopRequested: "stopRequested"
    case .closeRequested: "closeRequested"
    case .placesResolved: "placesResolved"
    case .hostGreeted: "hostGreeted"
    case .hostLost: "hostLost"
    case .hostAwaited: "hostAwaited"
    case .hostNoLongerAwaited: "hostNoLongerAwaited"
    case .hostGivenUp: "hostGivenUp"
    case .scopeEntered: "scopeEntered"
    case .scopeLeftOut: "scopeLeftOut"
    case .stepLeftOut: "stepLeftOut"
    case .omitted: "omitted"
    case .stepStarted: "stepStarted"
    case .stepFailed: "stepFailed"
    case .groupResolved: "groupResolved"
    case .rollbackSkipped: "rollbackSkipped"
    case .rollbackContinued: "rollbackContinued"
    case .batchesFixed: "batchesFixed"
    case .itemsFixed: "itemsFixed"
    case .fileFixed: "fileFixed"
    case .rollbackStarted: "rollbackStarted"
    case .rollbackEnded: "rollbackEnded"
    case .attemptStarted: "attemptStarted"
    case .secretsSealed: "secretsSealed"
    case .outputReceived: "outputReceived"
    case .outputSkipped: "outputSkipped"
    case .probeAnswered: "probeAnswered"
    case .exchangeEnded: "exchangeEnded"
    case .polled: "polled"
    case .retryScheduled: "retryScheduled"
    case .outputSet: "outputSet"
    case .outputHeld: "outputHeld"
    case .outputLost: "outputLost"
    case .outputUnreadable: "outputUnreadable"
    case .taskEnded: "taskEnded"
    case .rollbackTaskEnded: "rollbackTaskEnded"
    case .doubtRaised: "doubtRaised"
    case .rechecked: "rechecked"
    case .compared: "compared"
    case .confirmed: "confirmed"
    case .denied: "denied"
    case .doubtSettled: "doubtSettled"
    case .taskReopened: "taskReopened"
    case .conditionReopened: "conditionReopened"
    case .answered: "answered"
    case .rediscovered: "rediscovered"
    case .refreshed: "refreshed"
    case .roundBegun: "roundBegun"
    case .questionAsked: "questionAsked"
    case .rollbackHalted: "rollbackHalted"
    case .scopeReopened: "scopeReopened"
    case .noReturnOverridden: "noReturnOverridden"
    case .overridden: "overridden"
    case .stepsWaived: "stepsWaived"
    case .originalKept: "originalKept"
    case .filesRead: "filesRead"
    case .waitEnded: "waitEnded"
    case .approvalLapsed: "approvalLapsed"
    case .adopted: "adopted"
    case .annotated: "annotated"
    case .locksTaken: "locksTaken"
    case .hostLocked: "hostLocked"
    case .hostUnlocked: "hostUnlocked"
    case .hostLockRefused: "hostLockRefused"
    }
  }

  /// The number of cases that `name` knows.
  static let caseCount = 81

  private static let runs: [Event] =
    [
      .runStarted(
        RunDescription(
          id: "7f3c", runbook: "hello", title: "Réinstallation \"complète\"", operator: "root",
          machine: "install-01", directory: "/srv/runbooks",
          connection: ["--identity", "/root/.ssh/id_ed25519"],
          startsInDirectory: true)),
      .runStarted(
        RunDescription(id: "7f3c", runbook: "", title: nil, operator: "", machine: "\u{0}\u{7F}")),
      .ownerTook(epoch: 3, process: 4711, operator: "root"),
      .ownerTook(epoch: 4, process: 4711, operator: "root", only: ["db-1"]),
      .runStarted(
        RunDescription(
          id: "7f3c", runbook: "hello", title: nil, operator: "root", machine: "install-01",
          limit: ["db-1", "proxies"], place: "dc2", listedName: "examples/hello",
          startKey: "0a-1b")),
      .stopRequested(by: "ada"),
      .cancelRequested(by: "root@install-01"), .closeRequested(by: "root@install-01"),
    ] + reasons.map(Event.ownerLeft)
    + runOutcomes.map { Event.runEnded($0) }

  private static let runOutcomes: [RunOutcome] = [
    .succeeded, .failed, .cancelled, .rolledBack, .rollbackFailed, .closed,
  ]

  private static let reasons: [StopReason] = [
    .detached, .inDoubt, .waitingForPerson, .denied, .drifted,
    .hostUnreachable(["db-1", .local]), .hostUnreachable([]), .stateUnusable("no space left"),
    .stateUnusable("db-1 was reinstalled", isForgotten: true),
    .superseded, .lockHeld(host: "db-1", holder: "run 7f3c"), .queued, .lacking("a key"), .answered,
    .blackout(Blackout(safeguards: [.window, .freeze], reason: "prod is frozen")),
    .copied(to: "/var/lib/reprise"),
  ]

  private static let hosts: [Event] = [
    .hostGreeted(host: "db-1", bootID: "b", directoryID: "d", freeBytes: 1 << 50),
    .hostGreeted(host: .local, bootID: "", directoryID: "d\\\n\t\r/", freeBytes: 0),
    .hostAbandoned(host: "db-1", by: "ada@desk"), .runCopied(to: "/srv/archive"),
    .backupsRemoved([TaskID("config", on: .host("db-1"))], without: ["db-2"]),
    .retired(fields: ["event": "featureUsed", "feature": "directories"], meaning: []),
    .placesResolved([
      PlacedHost("db-1", machine: HostPlace(endpoint: "db port 22")),
      PlacedHost("cart", container: HostPlace(endpoint: "unix:///run/docker.sock")),
    ]),
      .runEnded(.succeeded, without: ["db-1"]), .taskEnded(TaskID("a", host: "db-1"), .abandoned),
      .hostLost(host: "db-1", reason: "broken pipe"), .hostLost(host: .local, reason: "😀"),
    .hostGivenUp(host: "db-1", reason: "no route"), .hostGivenUp(host: .local, reason: ""),
    .hostGivenUp(host: "db-1", reason: "no key", remedy: "name one"),
    .hostGivenUp(host: "db-1", reason: "it lies", cause: .distrusted),
  ]

  private static let failures: [Failure] = [
    .require(0), .unlessCannotTell(1), .action(status: 137, timedOut: true),
    .action(status: 1, timedOut: false), .check(2), .output("leader", "no number"),
    .notStarted("no space"), .group("standbys", "db-9 is no member"), .unreachable("timeout"),
    .cancelled, .unanswered,
  ]

  private static let course: [Event] =
    [
      .scopeEntered(instance), .scopeLeftOut(instance), .stepLeftOut(Instance("precheck/xfs")), .omitted(instance),
      .stepStarted(Instance("precheck/xfs"), hosts: ["db-1", .local, "db-2"]),
      .stepStarted(instance, hosts: []),
      .groupResolved("standbys", batch: [], members: ["db-1", "db-2"]),
      .groupResolved("standbys", batch: [1, 2], members: []),
      .batchesFixed(instance, batches: [["a", "b"], ["c"], []]),
      .batchesFixed(instance, batches: []),
      .itemsFixed(instance, items: ["a", "b c"], body: ["p/s"]),
      .outputSet(TaskID("s"), name: "names", value: .list(["a", "b c"])),
      .rollbackSkipped(TaskID("a", host: "db-1"), by: "root"),
      .rollbackContinued(TaskID("a", host: "db-1"), undone: ["3.1", "7.2"]),
      .fileFixed(
        "put", path: "/srv/app.tar", FileDigest(size: 1 << 40, sha256: "00ff")),
      .fileFixed("put", path: "/srv/item", FileDigest(size: 0, sha256: "00ff"), batch: [0, 2]),
      .fileFixed("put", path: "/srv/key", FileDigest(size: 0, sha256: "00ff", mode: 0o600)),
      .rollbackStarted(instance), .rollbackEnded(instance, succeeded: true),
      .rollbackEnded(instance, succeeded: false),
    ] + failures.map { .stepFailed(instance, $0) }

  private static let probes: [ProbeAnswer] = [
    ProbeAnswer(
      stage: .check, index: 0, answer: .holds, status: 0, text: Array("xfs\n".utf8),
      errorText: Array("é".utf8), duration: 12),
    ProbeAnswer(
      stage: .require, index: 1, answer: .doesNotHold, status: 255, timedOut: true,
      text: [0xFF, 0, 0x80], errorText: [0xC3], isTruncated: true),
    ProbeAnswer(stage: .unless, index: 2, answer: .cannotTell, status: -1),
    ProbeAnswer(stage: .output, index: 3, answer: .holds, status: 0, text: Array(0...255)),
  ]

  private static let verdicts: [ExchangeEnd.Verdict] = [
    .complete, .requireFailed(1), .unlessCannotTell(2), .satisfied, .actionFailed, .checkFailed(3),
    .outputFailed(4), .outputFailed(5, reason: "full"), .notStarted("EEXIST"), .alreadyClaimed,
    .interrupted,
  ]

  private static let outcomes: [TaskOutcome] =
    [.done, .doneByCheck, .accepted(by: "root"), .satisfied, .partlyUndone] + failures.map(TaskOutcome.failed)

  private static let ends: [ExchangeEnd] =
    verdicts.map { ExchangeEnd(verdict: $0) } + [
      ExchangeEnd(
        verdict: .complete, status: 0, timedOut: true, cancelled: true, outputSize: 1 << 40,
        errorSize: 2, logSize: 3)
    ]

  private static let attempts: [Event] = {
    var events: [Event] = [
      .attemptStarted(task, Attempt(key: "k1", number: 1, purpose: .forward)),
      .outputHeld(task, name: "token"),
      .outputLost(local, name: "token", problem: "its host can't be reached"),
      .secretsSealed(
        key: "k1", SecretSeal(salt: 1 << 52, checks: ["password": 65535, "site/token": 0])),
      .attemptStarted(local, Attempt(key: "k2", number: 7, purpose: .rollback)),
      .outputReceived(key: "k1", .output, generation: 0, offset: 0, length: 0),
      .outputReceived(key: "k1", .error, generation: 1, offset: 1 << 40, length: 65_536),
      .outputSkipped(key: "k1", .output, generation: 2, offset: 5, length: 6, reason: .limit),
      .outputSkipped(
        key: "k1", .error, generation: 0, offset: 0, length: 6, reason: .secretChanged),
      .outputSet(task, name: "leader", value: .string("db-1")),
      .outputSet(task, name: "n", value: .int(.min)),
      .outputSet(local, name: "n", value: .int(.max)),
      .outputSet(local, name: "b", value: .bool(true)),
      .outputSet(local, name: "b", value: .bool(false)),
      .outputSet(local, name: "d", value: .duration(1500)),
      .outputUnreadable(task, name: "n", problem: "\u{2028}no number"),
      .polled(task, ends[0], answers: []), .rechecked(task, ends[0], answers: probes),
      .compared(task, ends[0], answers: probes),
    ]
    events += probes.map { .probeAnswered(key: "k1", $0, logOffset: 99) }
    events += ends.flatMap { end -> [Event] in
      [
        .exchangeEnded(key: "k1", end, mayLackOutput: end.timedOut),
        .polled(local, end, answers: probes),
      ]
    }
    events += failures.map {
      .retryScheduled(task, at: Timestamp(milliseconds: 1_700_000_000_123), after: $0)
    }
    events += outcomes.flatMap { [.taskEnded(task, $0), .rollbackTaskEnded(local, $0)] }
    events += [
      Doubt.rebooted, .valueLost, .rebootedBeforeClaim, .directoryReplaced, .wrapperDied,
      .claimTorn,
      .unreachable, .changed, .cancelled,
    ].map { .doubtRaised(task, $0) }
    return events
  }()

  private static let people: [Event] = [
    .confirmed(task, by: "root"), .denied(local, by: "root"),
    .confirmed(task, by: "ada", comment: "é\n"), .denied(local, by: "ada", comment: "not now"),
    .doubtSettled(task, .accept, by: .person("root")),
    .doubtSettled(task, .rerun, by: .person("root")),
    .taskReopened(task, by: "root"), .conditionReopened(instance),
    .answered(local, name: "n", value: .int(3), by: "root"),
    .rediscovered(task, name: "leader", value: .string("db-2")),
    .roundBegun(task, .checks),
    .stepsWaived(["backup", "save/copy"], by: "root"), .originalKept(mark: "0a1b2c3d", by: "root"),
    .overridden(.lastingCheck, by: "root"), .waitEnded, .approvalLapsed(task),
    .hostAwaited(host: "db-1", reason: "no route", until: Timestamp(milliseconds: 1_700_000_300_000)), .hostNoLongerAwaited(host: "db-1"),
    .filesRead(["/srv/a": "00ff", "/srv/b/": ""], .approval), .filesRead([:], .upload),
    .questionAsked(task, until: Timestamp(milliseconds: 1_700_000_000_000)),
    .refreshed(task, values: ["state": .string("paused"), "lag": .int(3)]),
    .annotated(Annotation(.note("« disk » \"full\""), by: "ada", at: Timestamp(milliseconds: 1_700_000_000_000))),
    .annotated(Annotation(.shellOpened(task, command: "`true`", check: "check 1"), by: "ada", at: Timestamp(milliseconds: 1))),
    .annotated(Annotation(.shellOpened(local, command: nil, check: nil), by: "ada", at: Timestamp(milliseconds: 2))),
    .annotated(Annotation(.shellClosed(task, command: "false", status: 3), by: "ada", at: Timestamp(milliseconds: 3))),
    .rollbackHalted(instance, at: "upgrade"), .scopeReopened(instance),
    .noReturnOverridden(by: "root"), .noReturnOverridden(by: "root", file: "/var/tmp/undo"),
    .adopted(
      Adoption(
        plan: sampleSource("7f3c").plan, binding: sampleSource("7f3c").binding,
        sources: ["a.runbook": "runbook a {}\n"], renamed: ["a": "b", "c/\"d\"": "e"],
        opened: ["x"], rerun: [task, local], inventory: "/srv/a.tsv", by: "root")),
    .rewindStarted(Rewind(places: [instance], kept: [task], by: "root")),
    .rewindStarted(
      Rewind(
        places: [instance],
        adoption: Adoption(
          plan: sampleSource("7f3c").plan, binding: sampleSource("7f3c").binding, sources: [:], by: "root"),
        by: "root")),
    .ownerLeft(.deferred(until: Timestamp(milliseconds: 1_800_000_000_000))),
    .annotated(Annotation(.answeredAhead(local, isApproved: true, comment: "CHG-1"), by: "bob", at: Timestamp(milliseconds: 4))),
    .rewindEnded, .ownerLeft(.rewound), .wentBack(repeating: ["room"]), .resultsKept(from: [instance], files: ["/srv/payload"]), .taskReinstated(task),
    .checksRetried(task, by: "root"),
    .taskLifted(TaskID("drain", on: .delegated("web-1", to: "lb-2"), batch: [1])),
    .stepStarted(instance, hosts: ["web-1", .delegated("web-1", to: "lb-2")]),
    .endingBegan(.outcome(.failed)), .endingBegan(.stop(.hostUnreachable(["db-1"]))),
    .locksTaken(["patroni:a", "b"]), .hostLocked(host: "db-1"),
    .hostUnlocked(host: "db-1", problem: nil),
    .hostUnlocked(host: "db-2", problem: "rm: Device or resource busy"),
    .hostLockRefused(host: "db-1", holder: "held by \"7f3c\""),
  ]
}
