import Foundation
import Testing

@testable import RunbookStore
@testable import RunbookSystem

@Suite struct PortabilityTests {
  @Test(arguments: [DescriptorClosing.best, .oneByOne]) func aChildInheritsNoDescriptor(
    _ closing: DescriptorClosing
  ) {
    let inherited = fcntl(1, F_DUPFD, 700)
    defer { close(inherited) }
    var actions = posix_spawn_file_actions_t()
    posix_spawn_file_actions_init(&actions)
    defer { posix_spawn_file_actions_destroy(&actions) }
    closing.add(to: &actions)
    let words = ["test", "!", "-e", "/proc/self/fd/\(inherited)"].map { (word: String) in
      strdup(word)
    }
    defer { for word in words { free(word) } }
    var (pid, status): (pid_t, Int32) = (0, -1)
    #expect(posix_spawnp(&pid, "test", &actions, nil, words + [nil], environ) == 0)
    waitpid(pid, &status, 0)
    #expect(inherited >= 700 && status == 0)
  }

  @Test func theWALResetBugIsKnownByVersion() {
    let versions = [
      3_040_001, 3_044_005, 3_044_006, 3_045_000, 3_050_007, 3_051_002, 3_051_003, 3_053_004,
    ].map {
      SQLiteVersion(number: $0)
    }
    #expect(
      versions.filter(\.hasWALResetBug).map(\.description) == [
        "3.40.1", "3.44.5", "3.45.0", "3.51.2",
      ])
  }
}
