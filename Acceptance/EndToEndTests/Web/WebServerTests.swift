import Foundation
import Testing

@testable import Harness

@Suite("The web server's routes and guards", .serialized, .timeLimit(.minutes(3)))
struct WebServerTests {
  /// Sends raw bytes, and reads until the server closes the connection.
  private func send(_ text: String, to page: ServedPage, in place: Workplace) async throws -> String
  {
    try place.write("request", text.replacing("|", with: "\r\n"))
    let client = "exec 3<>/dev/tcp/127.0.0.1/\(page.port); cat request >&3; cat <&3"
    return try await place.shell("bash -c '\(client)'").text
  }

  @Test func refusesMalformedAndOversizedRequests() async throws {
    let place = try Workplace()
    let page = try await ServedPage(in: place)
    let (get, post) = ("GET / HTTP/1.1|Host: localhost|", "POST / HTTP/1.1|Host: localhost|")
    let examples: [(String, Int)] = [
      ("SSH-2.0-x||", 400), ("PUT / HTTP/1.1||", 405), ("GET / HTTP/1.1||", 403),
      ("GET http://x/ HTTP/1.1|Host: localhost||", 400),
      ("GET /%ff HTTP/1.1|Host: localhost||", 400), ("GET /?a=%z HTTP/1.1|Host: localhost||", 400),
      (get + "Host: localhost||", 400), (get + "Origin: a|Origin: b||", 400),
      (get + "Authorization: a|Authorization: b||", 400), (get + "A: b| c: d||", 400),
      (get + "A: b\nC: d||", 400), (get + "A: \u{1B}||", 400),
      (get + "A: " + String(repeating: "a", count: 20_000), 431),
      (post + "Content-Length: 1|Content-Length: 2||", 400), (post + "Content-Length: +1||", 400),
      (post + "Transfer-Encoding: chunked||", 411), (post + "Content-Length: 65537||", 413),
      (get + "|" + get + "|", 401), (get + "|garbage", 401),
    ]
    for (request, status) in examples {
      let response = try await send(request, to: page, in: place)
      let statuses = response.matches(of: /HTTP\/1.1 (\d+)/).map { Int($0.1) }
      #expect(statuses == [status], "\(request.prefix(80))")
    }
    let head = try await send("HEAD / HTTP/1.1|Host: localhost||", to: page, in: place)
    #expect(head.hasSuffix("\r\n\r\n") && head.contains("frame-ancestors 'none'"), "\(head)")
    let second = try await place.reprise("serve", "--listen", "127.0.0.1:\(page.port)")
    #expect(second.status == 64 && second.errorText.contains("in use"), "\(second.errorText)")
  }

  @Test func everyPageNeedsAnInvitation() async throws {
    let place = try Workplace()
    try place.writeRunbook("work", #"step work { run `echo hello` no rollback "a test" }"#)
    let id = try #require(
      try await place.reprise("run", "work").text.firstMatch(of: /run (\w+) done/)
    ).1
    let page = try await ServedPage(in: place)
    let audit = try await page.invite("audit", "--read-only")
    let pages = [
      "", "/step?step=work", "/history", "/report", "/graph", "/output?task=work",
      "/download?task=work",
    ]
    var statuses = [
      "/": 200, "/metrics": 200, "/api/v1/runs": 200, "/start": 403, "/start/work": 403,
    ]
    for path in pages { statuses["/run/\(id)\(path)"] = 200 }
    for path in ["", "/history", "/events"] { statuses["/api/v1/runs/\(id)\(path)"] = 200 }
    for path in ["/nothing", "/run/nothing", "/run/nothing/events"] { statuses[path] = 404 }
    for (path, status) in statuses {
      #expect(try await page.get(path, of: "").status == 401, "\(path)")
      let bearer = "-H 'Authorization: Bearer \(audit)'"
      #expect(try await page.get(path, of: "", bearer).status == status, "\(path)")
    }
    for path in ["/start/work", "/run/\(id)/resume", "/run/\(id)/answer"] {
      #expect(try await page.get(path, of: "", "-d do=run").status == 401, "\(path)")
      #expect(try await page.get(path, of: audit, "-d do=run").status == 403, "\(path)")
    }
  }

  @Test func trustsOneUserHeaderFromTheProxyOnly() async throws {
    let place = try Workplace()
    let page = try await ServedPage(in: place, "--user-header", "127.0.0.2=X-User")
    let (proxy, user) = ("--interface 127.0.0.2", " -H 'X-User: zoé'")
    #expect(try await page.get("/", of: "", proxy + user).text.contains("zoé"))
    for options in [user, proxy, proxy + user + user] {
      #expect(try await page.get("/", of: "", options).status == 401, "\(options)")
    }
  }
}
