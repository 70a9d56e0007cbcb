import Foundation
import RunbookTestSupport
import Testing

/// The code in `runbooks/lib`. Its tests are Python modules in `Fixtures/site`.
@Suite struct VerdictTests {
  @Test(arguments: ["test_verdict", "test_member", "test_edit_config", "test_shell"])
  func passes(_ module: String) async throws {
    let tests = Repository.endToEndTests + "/Fixtures/site"
    let result = try await SpawnedProcess.shell(
      """
      cd '\(tests)' && PYTHONPATH=../../../../runbooks/lib /usr/bin/python3 -B -m unittest \(module)
      """)
    #expect(result.status == 0 && !result.text.contains("Ran 0 tests"), "\(result.text)")
  }
}
