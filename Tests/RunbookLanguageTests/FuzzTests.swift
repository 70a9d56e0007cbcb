import Foundation
import RunbookTestSupport
import Testing

/// The short run of `fuzz-language`, with its limits of time and memory; `make fuzz` is the long one.
@Suite struct FuzzTests {
  @Test(.timeLimit(.minutes(3)), arguments: [1, 2])
  func brokenRunbooksBreakNothing(_ seed: Int) throws {
    let root = URL(filePath: #filePath)
      .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
    let built = URL(filePath: CommandLine.arguments[0]).deletingLastPathComponent().path
    let count = Sample.isWhole ? 3000 : 500
    let ended = try SpawnedProcess.shell(
      "'\(built)/fuzz-language' --count \(count) --seed \(seed)", in: root.path)
    #expect(ended.status == 0, "\(ended.text)")
    #expect(ended.text.contains("\(count) inputs of"), "\(ended.text)")
  }
}
