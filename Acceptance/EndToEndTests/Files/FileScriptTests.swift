import Foundation
import Glibc
import Testing

@testable import Harness

/// Runs the cases in `Fixtures/files`: each in one of the hosts' shells, and in all of them in `make soak`.
@Suite(
  "File actions against real owners, attributes and mounts", .serialized,
  .enabled(if: system("unshare --mount true 2>/dev/null") == 0, "needs a mount namespace"))
struct FileScriptTests {
  private static let directory =
    Repository.endToEndTests + "/Fixtures/files"

  @Test(arguments: [
    "service-account", "metadata", "cleanup", "large-upload", "tools", "plain", "lost-backups",
  ])
  func everyCasePasses(_ name: String) async throws {
    let file = "\(Self.directory)/\(name).sh"
    let cases = try String(contentsOfFile: file, encoding: .utf8)
      .matches(of: /case_(\w+)\(\)/).map { String($0.1) }
    try #require(!cases.isEmpty)
    for name in cases {
      for shell in Sample.of(["sh", "bash", "busybox sh"], 1, for: name) {
        let place = try Workplace()
        let result = try await place.shell(
          """
          chmod 755 . && mkdir case && cd case &&
          HOST_SHELL='\(shell)' unshare --mount sh -eu '\(Self.directory)/harness.sh' '\(file)' \(name) 2>&1
          """)
        #expect(result.status == 0, "\(name) in \(shell): \(result.text)")
      }
    }
  }
}
