import Foundation
import Testing

@testable import RunbookCore
@testable import RunbookRehearsal
@testable import RunbookReport
@testable import RunbookStore

@Suite struct EventCodingTests {
  @Test func everyEventIsReadBackAsItWasWritten() throws {
    for event in EventSamples.all {
      let bytes = EventCoding.encode(event)
      #expect(try EventCoding.decode(bytes) == event)
      #expect(bytes == EventCoding.encode(event))
    }
  }

  @Test func adjustmentsAreStoredWithTheirEvent() throws {
    let (task, place) = (EventSamples.task, EventSamples.instance)
    let all: [Adjustment] = [
      .tasks(.drop, [task]), .places(.forget, [place]), .batches(place, [["db-3"], ["db-4"]]),
      .remainder([task], reason: "it is sent"), .foreignFiles(["/srv/payload"]),
      .waive([MissedStep(path: "go", safeguard: .skippedGuard, correction: 2, recheck: "4.1")]),
      .edited(rollbacks: ["put"], definitions: ["$dir"]),
    ]
    for adjustments in [all, [], nil] {
      let fact = Fact(time: Timestamp(milliseconds: 1), event: .rewindEnded, adjustments: adjustments)
      let read = try EventCoding.encode(fact.event, adjustments).withUnsafeBytes {
        try EventCoding.fact(in: $0, at: fact.time)
      }
      #expect(read == fact)
    }
  }

  @Test func theSamplesHaveEveryEvent() {
    #expect(Set(EventSamples.all.map(EventSamples.name)).count == EventSamples.caseCount)
  }

  @Test func theNameOfACaseIsTheNameInTheJournal() throws {
    for event in EventSamples.all {
      let prefix = #"{"event":"\#(EventSamples.name(event))""#
      #expect(String(decoding: EventCoding.encode(event), as: UTF8.self).hasPrefix(prefix))
    }
  }

  @Test(arguments: [
    (
      Event.attemptStarted(
        TaskID("precheck/xfs", host: "db-1"), Attempt(key: "k1", number: 1, purpose: .forward)),
      #"{"event":"attemptStarted","task":{"step":"precheck/xfs","host":"db-1"},"#
        + #""attempt":{"key":"k1","number":1,"purpose":"forward"}}"#
    ),
    (
      .taskEnded(TaskID("plan", batch: [2]), .failed(.action(status: 137, timedOut: true))),
      #"{"event":"taskEnded","task":{"step":"plan","batch":[2]},"outcome":{"outcome":"failed","#
        + #""failure":{"failure":"action","status":137,"timedOut":true}}}"#
    ),
    (
      .probeAnswered(
        key: "k1",
        ProbeAnswer(
          stage: .check, index: 0, answer: .holds, status: 0, text: Array("xfs\n".utf8),
          errorText: [0xFF]), logOffset: 7),
      #"{"event":"probeAnswered","key":"k1","answer":{"stage":"check","index":0,"#
        + #""answer":"holds","status":0,"timedOut":false,"text":"xfs\n","#
        + #""errorText":{"base64":"/w=="},"truncated":false},"logOffset":7}"#
    ),
    (
      .stepStarted(Instance("a", batch: [1]), hosts: ["db-1", .local]),
      #"{"event":"stepStarted","step":{"path":"a","batch":[1]},"hosts":["db-1",null]}"#
    ),
  ])
  func theLayoutIsFixed(_ event: Event, _ expected: String) {
    #expect(String(decoding: EventCoding.encode(event), as: UTF8.self) == expected)
  }

  @Test func aFieldOfANewerVersionIsPassedOver() throws {
    let text = #" { "by": "root", "since": [1, {"x": null}], "event": "stopRequested" } "#
    #expect(try EventCoding.decode(Array(text.utf8)) == .stopRequested(by: "root"))
  }

  @Test(arguments: [
    (#"{"event":"hostDanced","host":"a"}"#, "event", "hostDanced"),
    (#"{"event":"runEnded","outcome":"paused"}"#, "outcome", "paused"),
    (#"{"event":"ownerLeft","reason":"bored"}"#, "reason", "bored"),
  ])
  func whatOnlyANewerVersionWritesIsNamed(_ text: String, _ what: String, _ name: String) {
    #expect(throws: EventCodingError.unknown(what: what, name: name)) {
      try EventCoding.decode(Array(text.utf8))
    }
  }

  @Test(arguments: [
    "", "{", #"{"event":"#, "[]", "7", "null", #"{"event":7}"#, #"{"event":"stopRequested"}"#,
    #"{"event":"stopRequested","by":7}"#, #"{"event":"stopRequested","by":"x"}}"#,
    #"{"event":"stopRequested","by":"\ud800"}"#, #"{"event":"stopRequested","by":"\q"}"#,
    #"{"event":"stepStarted","step":{"path":"a"},"hosts":[1]}"#,
    #"{"event":"ownerTook","epoch":99999999999999999999,"process":1,"operator":"x"}"#,
    String(repeating: "[", count: 5000),
  ])
  func damagedBytesAreNoEvent(_ text: String) {
    #expect {
      try EventCoding.decode(Array(text.utf8))
    } throws: { error in
      if case EventCodingError.malformed = error { true } else { false }
    }
  }

  /// Foundation's parser is the judge of what is still JSON.
  @Test func aChangedByteIsRefusedUnlessTheResultIsStillAnEvent() throws {
    var source = Choices(seed: 88)
    var accepted = 0
    for event in EventSamples.all {
      for _ in 0..<20 {
        var bytes = EventCoding.encode(event)
        let place = Int.random(in: bytes.indices, using: &source)
        guard bytes[place] < 128 else { continue }
        bytes[place] = .random(in: 32...126, using: &source)
        guard let read = try? EventCoding.decode(bytes) else { continue }
        accepted += 1
        // Our reader, which also reads inventories, allows leading zeros.
        let text = String(decoding: bytes, as: UTF8.self).replacing(/:0+(?=\d)/, with: ":")
        let object = try? JSONSerialization.jsonObject(with: Data(text.utf8)) as? [String: Any]
        #expect(object?["event"] as? String == EventSamples.name(read), "\(text)")
        #expect(try EventCoding.decode(EventCoding.encode(read)) == read, "\(text)")
      }
    }
    #expect(accepted > EventSamples.all.count)
  }

  @Test func everyMillisecondIsWrittenExactly() {
    for millisecond in 0..<1000 {
      let time = Timestamp(milliseconds: 1_795_469_236_000 + millisecond)
      #expect(time.rfc3339 == String(format: "2026-11-23T21:27:16.%03dZ", millisecond))
      #expect(ClockText.utc.dateAndTime(time) == "2026-11-23 21:27:16")
    }
  }

  @Test func aLineHasTheRunTheNumberAndTheTime() {
    let fact = Fact(
      time: Timestamp(milliseconds: 1_795_469_236_042), event: .stopRequested(by: "root"))
    let line = String(decoding: EventCoding.line(run: "7f3c", sequence: 12, fact), as: UTF8.self)
    #expect(
      line == #"{"run":"7f3c","sequence":12,"time":"2026-11-23T21:27:16.042Z","#
        + #""event":"stopRequested","by":"root"}"#)
  }

  @Test(arguments: [
    (0, "1970-01-01T00:00:00.000Z"), (951_782_400_000, "2000-02-29T00:00:00.000Z"),
    (-1, "1969-12-31T23:59:59.999Z"), (4_107_542_399_999, "2100-02-28T23:59:59.999Z"),
  ])
  func timesAreWrittenInUTC(_ milliseconds: Int, _ text: String) {
    #expect(Timestamp(milliseconds: milliseconds).rfc3339 == text)
  }
}
