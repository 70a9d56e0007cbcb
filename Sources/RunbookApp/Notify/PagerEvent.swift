import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Triggers or resolves the incident of one subject.
struct PagerEvent: Sendable {
  private let notice: Notice
  private let key: String
  private let run: String
  private let identity: RunIdentity
  private let machine: String
  private let link: String?

  /// PagerDuty's limit. It counts characters, which are never more than the bytes.
  private static let summaryBytes: Int = 1024
  private static let detailBytes: Int = 16_000

  /// The events for a failure or a recovery.
  ///
  /// - Parameter store: gives each state its own incidents, since two machines may each have a `backup`.
  @MainActor static func all(
    for message: DueMessage, of state: RunState, link: String?, in store: any RunStore
  ) async throws(JournalError) -> [PagerEvent] {
    let machine: String = state.description?.machine ?? ""
    var scope: String = machine
    // A start that the state could not record has no valid id.
    if RunID.isValid(state.runID) {
      try await store.updateSetting("incident scope") { stored in
        scope = stored ?? String(UInt64.random(in: .min ... .max), radix: 16)
        return scope
      }
    }
    return message.subjects.map { subject in
      let words: [String] = [scope] + subject.words
      let digest = SHA256.hash(Array(words.map { "\($0.utf8.count) \($0)" }.joined().utf8))
      return PagerEvent(
        notice: message.notice, key: "reprise-" + digest.hexadecimal, run: state.runID,
        identity: state.identity, machine: machine, link: link)
    }
  }

  func json(routingKey: String, severity: String) -> String {
    JSONWriter.text {
      $0.fields(
        ("routing_key", routingKey), ("event_action", notice.isSuccess ? "resolve" : "trigger"),
        ("dedup_key", key))
      if notice.isSuccess { return }
      $0.fields(("payload", payload(severity)), ("client", "Reprise"), ("client_url", link))
    }
  }

  private func payload(_ severity: String) -> Object {
    let details = Object {
      $0.fields(("text", notice.plainText(bytes: Self.detailBytes)), ("run", run))
    }
    return Object {
      $0.fields(
        ("summary", summary), ("source", machine.isEmpty ? "reprise" : machine),
        ("severity", severity), ("timestamp", notice.time.rfc3339), ("component", identity.name),
        ("group", identity.environment), ("custom_details", details))
    }
  }

  /// The last line names the run and its failure. Any before it are the runbook's own result.
  private var summary: String {
    var line = notice
    line.text = notice.text.split(separator: "\n").last.map(String.init) ?? notice.text
    return line.plainText(bytes: Self.summaryBytes)
  }

  private struct Object: JSONWritable {
    let fields: (inout JSONWriter) -> Void
    func write(to json: inout JSONWriter) { json.object(fields) }
  }
}

extension Verdict.Subject {
  /// Open incidents are known by these, so they must not change.
  fileprivate var words: [String] {
    switch self {
    case .work(let work): ["work"] + work.words
    case .starts(let identity, let schedule): ["starts", identity.description, schedule]
    case .watchedStarts(let identity): ["watched", identity.description]
    case .overlaps(let identity, let schedule): ["overlaps", identity.description, schedule]
    }
  }
}
