import RunbookTestSupport
import Testing

@testable import Runbook
@testable import RunbookTransport

/// What browsers send, and what others send in their place.
@Suite("Requests over HTTP")
struct HTTPReaderTests {
  @Test(arguments: [1, 7, 4096])
  func aRequestIsReadHoweverItIsCut(size: Int) throws {
    let bytes = Array(
      """
      POST /run/7f3c/answer?note=%C3%A9t%C3%A9+1 HTTP/1.1\r
      Host: localhost:7171\r
      Cookie: a=1; reprise-7171=secret\r
      Via: 1.1 a\r
      via: 1.1 b\r
      Content-Length: 27\r
      \r
      task=go%40db-1&answer=yes+!ANOTHER
      """.utf8)
    var reader = HTTPReader()
    var read: HTTPRequest?
    for start in stride(from: 0, to: bytes.count, by: size) {
      if case .request(let request) = reader.take(Array(bytes[start...].prefix(size))) {
        read = request
        break
      }
    }
    let request = try #require(read)
    #expect(request.method == "POST")
    #expect(request.path == ["run", "7f3c", "answer"])
    // Each proxy on the way adds one.
    #expect(request.headers["via"] == "1.1 a, 1.1 b")
    #expect(request.query == ["note": "été 1"])
    #expect(request.cookie("reprise-7171") == "secret")
    // What stands behind the body belongs to no request.
    #expect(request.form == ["task": "go@db-1", "answer": "yes !"])
  }

  struct Refused: Sendable, CustomTestStringConvertible {
    var testDescription: String
    var text: String
    var status: Int
  }

  static let refused = [
    Refused(testDescription: "no HTTP", text: "SSH-2.0-x\r\n\r\n", status: 400),
    Refused(
      testDescription: "an address elsewhere", text: "GET http://x/ HTTP/1.1\r\n\r\n", status: 400),
    Refused(testDescription: "another method", text: "PUT / HTTP/1.1\r\n\r\n", status: 405),
    Refused(
      testDescription: "two lengths",
      text: "POST / HTTP/1.1\r\nContent-Length: 1\r\nContent-Length: 2\r\n\r\n", status: 400),
    Refused(
      testDescription: "a length that is none",
      text: "POST / HTTP/1.1\r\nContent-Length: +1\r\n\r\n", status: 400),
    Refused(
      testDescription: "pieces", text: "POST / HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n",
      status: 411),
    Refused(
      testDescription: "a header that goes on", text: "GET / HTTP/1.1\r\nA: b\r\n c: d\r\n\r\n",
      status: 400),
    Refused(
      testDescription: "a line end alone", text: "GET / HTTP/1.1\r\nA: b\nHost: c\r\n\r\n",
      status: 400),
    Refused(testDescription: "no character", text: "GET /%ff HTTP/1.1\r\n\r\n", status: 400),
    Refused(
      testDescription: "a long body",
      text: "POST / HTTP/1.1\r\nContent-Length: 99999999999999999999\r\n\r\n",
      status: 413),
    Refused(
      testDescription: "a long head",
      text: "GET / HTTP/1.1\r\nA: " + String(repeating: "a", count: 20_000), status: 431),
  ]

  @Test(arguments: refused) func whatIsNotPlainlyRightIsRefused(_ example: Refused) {
    var reader = HTTPReader()
    guard case .refused(let status) = reader.take(Array(example.text.utf8)) else {
      Issue.record("taken")
      return
    }
    #expect(status == example.status)
  }

  @Test func aServerOutlivesWhatItRefuses() async throws {
    let server = try HTTPServer(on: "127.0.0.1", port: 0) { _ in HTTPResponse(204) }
    let ask =
      "curl -s --max-time 20 -o /dev/null -w '%{http_code} ' http://127.0.0.1:\(server.port)/"
    let answers = try await SpawnedProcess.shell("\(ask) -X OPTIONS; \(ask)")
    await server.stop()
    #expect(answers.text == "405 204 ")
  }
}
