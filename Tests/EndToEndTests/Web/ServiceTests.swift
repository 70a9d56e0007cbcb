import Foundation
import RunbookTestSupport
import Testing

/// `reprise serve` as a team's service. The tests are in `Fixtures/web`.
@Suite("The service", .serialized, .timeLimit(.minutes(15)))
struct ServiceTests {
  @Test(arguments: ["test_roles", "test_finding", "test_correcting"])
  func scripts(module: String) async throws { try await APITests.run(module) }

  @Test(
    .enabled(
      if: system(Repository.endToEndTests + "/../../lab/patroni/lab check") == 0, "needs namespaces"
    ))
  func thePackageServesUnderSystemd() async throws { try await APITests.run("test_package") }
}
