import Foundation
import RunbookTestSupport
import Testing

/// The unit tests of the runbooks' Python and shell code, which are beside that code.
@Suite struct PythonUnitTests {
  @Test(arguments: ["patroni/tests/unit", "tests/unit"])
  func pass(_ directory: String) async throws {
    let runbooks = Repository.root + "/runbooks"
    let result = try await SpawnedProcess.shell(
      "PYTHONPATH='\(runbooks)/src:\(runbooks)/patroni/src' /usr/bin/python3 -B -m unittest",
      in: runbooks + "/" + directory)
    #expect(result.status == 0 && !result.text.contains("Ran 0 tests"), "\(result.text)")
  }
}
