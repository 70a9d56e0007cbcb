import Foundation
import RunbookTestSupport
import Testing

@testable import RunbookCore

@Suite("Processes that are still running")
struct LivenessTests {
  /// A request that finds no claim reads KEY.w next. A FIFO there pauses it while the claim appears.
  @Test(arguments: Flavour.allCases)
  func anActionThatStartsDuringAStatusRequestIsAlive(_ flavour: Flavour) async throws {
    try await Stand.run(flavour) { stand in
      let first = try await stand.connect()
      try stand.write("wait")
      first.send("k", [.run("echo begin; while [ -e wait ]; do sleep 0.05; done")])
      _ = try await first.look("k") { $0.outputSize == 6 }
      let second = try await stand.connect(epoch: 2)
      let (claim, lock) = (stand.directory() + "/k.c", stand.directory() + "/k.w")
      try #require(rename(claim, stand.path("claim")) == 0 && mkfifo(lock, 0o600) == 0)

      async let report = second.look("k")
      var pause: Int32 = -1
      await waitUntil(.seconds(20)) {
        if pause < 0 { pause = open(lock, O_WRONLY | O_NONBLOCK | O_CLOEXEC) }
        return pause >= 0
      }
      #expect(rename(stand.path("claim"), claim) == 0 && unlink(lock) == 0 && close(pause) == 0)

      let seen = try await report
      #expect(seen.claim == .present)
      #expect(seen.wrapperIsAlive && seen.actionIsAlive == true)
    }
  }

  @Test(arguments: Flavour.allCases)
  func aDaemonOutlivesTheLinkAndFillsNoFile(_ flavour: Flavour) async throws {
    try await Stand.run(flavour) { stand in
      let station = try await stand.connect()
      try stand.write("wait")
      try stand.write(
        "daemon",
        """
        while [ -e wait ]; do sleep 0.05; done
        head -c 1000000 /dev/zero && head -c 1000000 /dev/zero >&2 && echo yes >survived
        """)
      #expect(try await station.run("nohup sh daemon & echo early").output == "early\n")
      let files = try FileManager.default.contentsOfDirectory(atPath: stand.directory())
        .filter { $0.hasPrefix("s") }
        .compactMap { FileHandle(forReadingAtPath: stand.directory() + "/" + $0) }
      station.link.send(.cleanUp(mark: nil))
      await station.link.close()

      try FileManager.default.removeItem(atPath: stand.path("wait"))
      #expect(await waitUntil(.seconds(20)) { stand.text("survived") == "yes\n" })
      #expect(try files.map { try $0.seekToEnd() }.sorted() == [0, 6])
    }
  }
}
