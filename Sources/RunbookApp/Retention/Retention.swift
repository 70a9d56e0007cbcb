import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `serve --retain`: archives old runs and cleans up their hosts, in a process of its own.
///
/// A class because it remembers what it has complained of.
@MainActor package final class Retention {
  private let age: Int
  private let directory: String
  private let store: any RunStore
  private let launcher: RunLauncher
  private let failures: OldFailures
  private var lastComplaint: String?

  private static let person: String = "retention"
  private static let day: Int = 86_400_000

  /// - Parameter age: in milliseconds.
  package init(age: Int, directory: String, store: any RunStore, launcher: RunLauncher) {
    (self.age, self.directory, self.store, self.launcher) = (age, directory, store, launcher)
    failures = OldFailures(in: store)
  }

  package func start() {
    let pause = min(max(age / 100, 2000), 6 * 3_600_000)
    Task {
      repeat {
        let complaint: String?
        do {
          // First, since archiving removes the successes that have overcome them.
          try await closeSettledFailures()
          complaint = try await archive()
        } catch {
          say(CommandError(error).sentence(withHelp: false))
          continue
        }
        say(complaint)
      } while (try? await Task.sleep(for: .milliseconds(pause))) != nil
    }
  }

  private func archive() async throws -> String? {
    let old = RunQuery(limit: 1, idleSince: SystemClock.wall + -age, where: \.isOver)
    if try await store.marks(old).isEmpty { return nil }
    let text = age.isMultiple(of: Self.day) ? "\(age / Self.day)d" : "\(age / 1000)s"
    return try await launcher.perform(
      ["archive", "--older-than=" + text, "--to=" + directory, "--by-month", "--clean-hosts"],
      as: Self.person)
  }

  /// Nobody closes the failures of schedules and alerts, and they would stay for ever.
  private func closeSettledFailures() async throws {
    for run in try await failures.settled(idleSince: SystemClock.wall + -age) {
      // The next round tries again.
      try? await launcher.takeOver(run, ["close"], as: Self.person)
    }
  }

  private func say(_ complaint: String?) {
    defer { lastComplaint = complaint }
    guard let complaint, complaint != lastComplaint else { return }
    let lines = complaint.split(separator: "\n").map { Printable.text(String($0)) + "\n" }
    Output.error.write("warning: retention has not finished:\n" + lines.joined())
  }
}

extension Retention {
  /// For `doctor`. Nil for a state that few runs are added to, and those by hand.
  static func growth(of store: any RunStore) async throws(JournalError) -> Finding? {
    let counts = try await store.census()
    let recent = try await store.marks(RunQuery(activeSince: SystemClock.wall + -30 * day)).count
    guard recent >= 100 || recent > 0 && counts.keys.contains(where: \.isScheduled) else {
      return nil
    }
    let (bytes, all) = (try await store.usedBytes(), counts.values.reduce(0) { $0 + $1.runs })
    let text =
      "it takes \(Words.size(bytes)); the last 30 days added \(Words.count(recent, "run")), "
      + "or about \(Words.size(bytes / max(all, recent) * recent))"
    if let period = ServiceConfiguration.current?.content.values(of: "retain").last,
      period != "never"
    {
      return Finding(area: .state, grade: .good, text: text + "; runs are archived after \(period)")
    }
    return Finding(
      area: .state, grade: .note, text: text,
      help: "to limit that, give `reprise serve` the options --retain 30d and --archive-to DIR")
  }
}
