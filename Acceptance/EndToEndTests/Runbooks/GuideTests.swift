import Foundation
import Glibc
import Testing

/// Every example of docs/guide does what its page shows, as it stands there. `ExampleTests` has the other pages, which
/// need real services.
@Suite("The guide")
struct GuideTests {
  /// Root may not have them either, in many containers.
  private static let hasMachines = system("unshare --mount --uts true 2>/dev/null") == 0

  /// Two pages at a time, since readers wait most of it.
  @Test(.enabled(if: hasMachines, "needs root and namespaces"), .timeLimit(.minutes(5)))
  func everyPageShowsWhatHappens() async throws {
    let pages = GuidePage.general
    #expect(!pages.isEmpty)
    await withTaskGroup(of: Void.self) { group in
      for first in 0..<2 {
        group.addTask {
          for index in stride(from: first, to: pages.count, by: 2) {
            do {
              try await Self.follow(pages[index])
            } catch {
              Issue.record("\(pages[index]): \(error)")
            }
          }
        }
      }
    }
  }

  private static func follow(_ name: String) async throws {
    let before = try name == "first" ? [] : GuidePage("first").shared
    try await GuideReader.read(before + GuidePage(name).pieces)
  }
}
