import Foundation
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookTransport

@Suite("Output that travels with the end of an exchange")
struct AttachmentTests {
  @Test(arguments: Flavour.allCases) func needsNoFurtherWordFromTheHost(_ flavour: Flavour)
    async throws
  {
    try await Stand.run(flavour) { stand in
      let station = try await stand.connect()
      _ = try await station.exchange(
        "k",
        [
          .ask(.require, "echo ready"), .run(#"printf ' a\\\n\n* '; echo oops >&2"#),
          .ask(.check, "exit 3"),
        ])
      var request = StatusRequest(key: "k", outputOffset: 1)
      let fromHost = try await station.look(request)
      #expect(fromHost.output == Array("a\\\n\n* ".utf8) && fromHost.answers.count == 2)
      try FileManager.default.removeItem(atPath: stand.directory())
      request.isAfterEnd = true
      #expect(try await station.look(request) == fromHost)
    }
  }

  @Test(arguments: Flavour.allCases, ["C", "C.UTF-8"])
  func isWhatTheActionPrinted(_ flavour: Flavour, locale: String) async throws {
    let samples: [[UInt8]] = [
      Array(0...255), Array(1...255), Array(1...255).reversed(), [0],
      [0xC3, 10, 0xE2, 0x82, 10, 0xC3, 1, 0x7F],
      Array(repeating: 10, count: 2048), Array(repeating: 97, count: 2048),
      Array(repeating: 97, count: 2049),
    ]
    try await Stand.run(flavour) { stand in
      let station = try await stand.connect(environment: ["LC_ALL": locale])
      // All at once, so that several wrappers write to one stream.
      for (number, bytes) in samples.enumerated() {
        try Data(bytes).write(to: URL(fileURLWithPath: stand.path("\(number)")))
        station.send("k\(number)", [.run("cat \(number)")])
      }
      for (number, bytes) in samples.enumerated() {
        _ = try await station.look("k\(number)") { $0.end != nil }
        #expect(
          try await station.look(StatusRequest(key: "k\(number)", isAfterEnd: true)).output == bytes
        )
      }
    }
  }
}
