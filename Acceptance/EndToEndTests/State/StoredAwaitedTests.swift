import Foundation
import Testing

@testable import Harness

@Suite("A stored run that has continued without a host")
struct StoredAwaitedTests {
  @Test(.timeLimit(.minutes(2))) func isShownAndResumed() async throws {
    let (place, directory) = (try Workplace(), "/tmp/reprise-awaited-run")
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let fixture = Repository.endToEndTests + "/Fixtures/stored/awaited/continued.sqlite"
    _ = try await place.shell("mkdir -p state \(directory) && cp '\(fixture)' state/reprise.sqlite")
    let shown = try await place.reprise("show", "work").text
    #expect(shown.contains("web was left behind") && shown.contains("it gave up"), "\(shown)")
    _ = try await place.shell("touch \(directory)/ready")
    let held = try await place.reprise("resume", "work", "--override", "reinstalled-host")
    #expect(held.status == 1 && held.text.contains("`look` had no host left"), "\(held.text)")
    #expect(try await place.reprise("resume", "work", "--override", "missed-step").status == 0)
    #expect(try await place.shell("cat \(directory)/mark").text == "done\n")
  }
}
