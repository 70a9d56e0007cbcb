// What the journal costs, in a directory in $TMPDIR:
// `.ci/build bench-journal && .build/release/bench-journal`
import Foundation
import RunbookStore

@testable import RunbookCore
@testable import RunbookEngine

func measure(_ what: String, _ work: () async throws -> Void) async rethrows {
  let start = ContinuousClock.now
  try await work()
  print(String(format: "%9.1f ms  ", (ContinuousClock.now - start) / .milliseconds(1)) + what)
}

func entry(_ event: Event, output: [UInt8] = []) -> JournalEntry {
  JournalEntry(Fact(time: Timestamp(milliseconds: 1_700_000_000_000), event: event), output: output)
}

func printed(_ bytes: [UInt8], by key: AttemptKey, at offset: Int = 0) -> JournalEntry {
  entry(
    .outputReceived(key: key, .output, generation: 0, offset: offset, length: bytes.count),
    output: bytes)
}

/// The three events that a task leaves.
func task(_ number: Int) -> [JournalEntry] {
  let id = TaskID("greet", host: "db-\(number)")
  return [
    entry(.attemptStarted(id, Attempt(key: "k\(number)", number: 1, purpose: .forward))),
    printed(Array("hello\n".utf8), by: "k\(number)"), entry(.taskEnded(id, .done)),
  ]
}

func begin(_ run: String, in store: DatabaseStore) async throws -> any Journal {
  let description = RunDescription(
    id: run, runbook: "bench", title: nil, operator: "bench", machine: "bench")
  let plan = Plan(
    name: "bench", title: nil, documentation: "", origin: Origin(file: "bench", line: 1, column: 1))
  let journal = try await store.createRun(
    RunSource(description: description, plan: plan, sources: [:], binding: Binding()))
  try await journal.append([
    entry(.runStarted(description)), entry(.ownerTook(epoch: 1, process: 1, operator: "bench")),
  ])
  return journal
}

func measureCommits(_ store: DatabaseStore) async throws {
  let journal = try await begin("commits", in: store)
  try await measure("2,000 commits of one event") {
    for _ in 0..<2000 { try await journal.append([entry(.stopRequested(by: "bench"))]) }
  }
  try await measure("500 concurrent appends of three events") {
    try await withThrowingDiscardingTaskGroup { group in
      for number in 0..<500 { group.addTask { try await journal.append(task(number)) } }
    }
  }
}

func measureOutput(_ store: DatabaseStore) async throws {
  let journal = try await begin("output", in: store)
  let chunk = [UInt8](repeating: 65, count: 128 << 10)
  try await measure("write 50 MiB of output") {
    for number in 0..<400 {
      try await journal.append([printed(chunk, by: "k", at: number * chunk.count)])
    }
  }
  try await measure("read it back") {
    var position = OutputPosition()
    while let last = try await store.output(of: "output", key: "k", .output, from: position).last {
      position = last.end
    }
  }
}

func measureLongRun(_ store: DatabaseStore) async throws {
  let journal = try await begin("long", in: store)
  let entries = (0..<33_334).flatMap(task).prefix(100_000)
  try await measure("write 100,000 events") {
    for start in stride(from: 0, to: entries.count, by: 1000) {
      try await journal.append(Array(entries[start..<start + 1000]))
    }
  }
  await journal.release()
  try await measure("load them to resume") { _ = try await store.takeOver(run: "long") }
  try await measure("read them for history") { _ = try await store.facts(of: "long") }
  try await measure("1,000 polls for new events") {
    for _ in 0..<1000 { _ = try await store.facts(of: "long", after: 100_002) }
  }
  try await measure("list the runs") { _ = try await store.runs() }
  var encoded: [[UInt8]] = []
  await measure("encode 100,000 events") {
    encoded = entries.map { EventCoding.encode($0.fact.event) }
  }
  try await measure("decode them") { for bytes in encoded { _ = try EventCoding.decode(bytes) } }
}

do {
  let directory = NSTemporaryDirectory() + "bench-journal-" + UUID().uuidString
  defer { try? FileManager.default.removeItem(atPath: directory) }
  let store = try await DatabaseStore.open(forWriting: true, at: directory)
  try await measureCommits(store)
  try await measureOutput(store)
  try await measureLongRun(store)
}
