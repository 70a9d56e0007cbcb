import Foundation
import HTTPTypes
import RunbookApp
import Testing

@testable import RunbookWeb

/// test_access.py tries each route in Acceptance/web/routes.txt with every kind of caller.
@Suite("The list of routes")
struct RouteListTests {
  @Test @MainActor func isWhatTheRouterServes() async throws {
    let file = URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "../../Acceptance/web/routes.txt")
    let served = try await servedRoutes()
    if ProcessInfo.processInfo.environment["REPRISE_REWRITE_FIXTURES"] == "1" {
      try served.map { $0 + "\n" }.joined().write(to: file, atomically: false, encoding: .utf8)
    }
    let listed = try String(contentsOf: file, encoding: .utf8).split(separator: "\n")
    let differing = Set(served).symmetricDifference(listed.map { String($0) })
    #expect(differing.isEmpty, "update Acceptance/web/routes.txt")
  }

  @MainActor private func servedRoutes() async throws -> [String] {
    let directory = FileManager.default.temporaryDirectory.appending(path: "routes-\(UUID())").path
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let location = StateLocation(given: directory)
    let store = try await location.openStore(forNewRun: true)
    let launcher = RunLauncher(
      store: store, location: location, runbooks: RunbookDirectory(path: directory), hostFlags: [])
    let application = WebApplication(
      store: store, location: location, launcher: launcher, publicURL: nil, proxy: nil)
    return application.routes.all
      .map { "\($0.method.rawValue) /\($0.path.joined(separator: "/"))" }.sorted()
  }
}
