import Foundation
import RunbookTestSupport

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookStore

/// A run of one step as its journal grows, written by a test in place of an engine: on more hosts than a
/// machine carries, or with more output than there is time for.
///
/// A class because it owns the run until it goes away.
package final class WrittenRun {
  private static let step = "work"

  private let journal: any Journal
  /// Bytes that its first host has printed.
  private var printed = 0

  /// The step runs on the hosts `db1`, `db2` and so on.
  ///
  /// - Parameter state: the directory of the runs.
  package init(hosts count: Int, in state: String) async throws {
    let binding = TestPlan.binding(hosts: count)
    let description = RunDescription(
      id: "7f3c", runbook: "work", title: nil, operator: "test", machine: "here")
    let source = RunSource(
      description: description, plan: TestPlan.make([TestPlan.step(Self.step)]), sources: [:],
      binding: binding)
    journal = try await DatabaseStore.open(forWriting: true, at: state).createRun(source)
    let hosts = binding.hosts.map(\.name)
    try await append(
      [
        .runStarted(description),
        .ownerTook(epoch: 1, process: Int(getpid()), operator: "test"),
        .stepStarted(Instance(Self.step), hosts: hosts.map(Target.host)),
      ]
        + hosts.map {
          .attemptStarted(
            TaskID(Self.step, host: $0), Attempt(key: $0, number: 1, purpose: .forward))
        })
  }

  /// Its first host prints a file, from where it was up to the byte `end`.
  package func print(_ path: String, upTo end: Int) async throws {
    let file = try FileHandle(forReadingFrom: URL(fileURLWithPath: path))
    defer { try? file.close() }
    try file.seek(toOffset: UInt64(printed))
    while printed < end {
      // Some megabytes are one commit.
      var entries: [JournalEntry] = []
      for _ in 0..<32 where printed < end {
        let bytes = [UInt8](try file.read(upToCount: min(end - printed, 250_000)) ?? Data())
        if bytes.isEmpty { throw TestFailure("\(path) has only \(printed) bytes") }
        entries.append(
          entry(
            .outputReceived(
              key: "db1", .output, generation: 0, offset: printed, length: bytes.count),
            output: bytes))
        printed += bytes.count
      }
      try await journal.append(entries)
    }
  }

  /// The action ends on these hosts.
  package func end(on hosts: some Sequence<Int>, status: Int = 0) async throws {
    let outcome: TaskOutcome =
      status == 0 ? .done : .failed(.action(status: status, timedOut: false))
    let end = ExchangeEnd(verdict: status == 0 ? .complete : .actionFailed, status: status)
    try await append(
      hosts.flatMap { number -> [Event] in
        [
          .exchangeEnded(key: "db\(number)", end, mayLackOutput: false),
          .taskEnded(TaskID(Self.step, host: "db\(number)"), outcome),
        ]
      })
  }

  private func append(_ events: [Event]) async throws {
    try await journal.append(events.map { entry($0) })
  }

  private func entry(_ event: Event, output: [UInt8] = []) -> JournalEntry {
    JournalSamples.entry(
      event, at: Int(Date().timeIntervalSince1970 * 1000), output: output)
  }
}
