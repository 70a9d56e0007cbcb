import Testing

@testable import RunbookApp
@testable import RunbookSystem

@Suite("What travels between a caller and a server")
struct RemoteTests {
  @Test func framesSurviveEveryCut() {
    let long = [UInt8](repeating: 7, count: Frame.mostBytes)
    let stream =
      Frame.encoded(.output, long) + Frame.encoded(.heartbeat) + [99, 0, 1, 5]
      + Frame.encoded(.exit, [75])
    for cut in Array(0...4) + Array(stream.count - 16...stream.count) {
      var buffer = Array(stream[..<cut])
      var frames = Frame.take(from: &buffer)
      buffer += stream[cut...]
      frames += Frame.take(from: &buffer)
      #expect(frames.map(\.kind) == [.output, .heartbeat, nil, .exit])
      #expect(frames.map(\.bytes) == [long, [], [5], [75]])
      #expect(frames.map(\.length).reduce(0, +) == stream.count - 3 && buffer.isEmpty)
    }
  }

  @Test(arguments: [
    ("https://Runs.Example.org/reprise/", "https://runs.example.org/reprise"),
    (" http://127.0.0.1:7171\n", "http://127.0.0.1:7171"), ("http://[::1]:80", "http://[::1]:80"),
    ("http://localhost", "http://localhost"),
  ])
  func anAddressHasOneForm(typed: String, form: String) throws {
    #expect(try ServerAddress(typed).description == form)
  }

  @Test(arguments: [
    "http://runs.example.org", "http://127.0.0.1.example.org", "http://localhost.example.org",
    "http://127.0.0.1@example.org", "http://128.0.0.1", "ftp://localhost", "localhost:7171", "",
    "https://example.org/?x=1", "https://example.org/enter/0123456789abcdef0123456789abcdef",
  ])
  func noTokenGoesTo(address: String) {
    #expect(throws: CommandError.self) { try ServerAddress(address) }
  }
}
