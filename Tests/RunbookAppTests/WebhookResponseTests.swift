import Testing

@testable import RunbookApp
@testable import RunbookCore

@Suite struct WebhookResponseTests {
  @Test(
    arguments: [
      ("retry-after: 30", 30_000), ("Retry-After:99999999999999999999999", 3_600_000),
      ("Retry-After: Thu, 01 Jan 1970 00:02:00 GMT", 110_000),
      ("Date: Fri, 25 Dec 2026 18:00:00 GMT\r\nRetry-After: Fri, 25 Dec 2026 18:00:07 GMT", 7000),
      ("Retry-After: Thu, 01 Jan 1970 00:00:01 GMT", 0), ("Retry-After: -5", nil),
      ("Date: Sunday, 06-Dec-26 18:00:00 GMT\r\nRetry-After: Sun Dec  6 18:01:00 2026", 60_000),
      ("Retry-After: nan", nil), ("Retry-After:", nil),
    ] as [(String, Int?)])
  func readsRetryAfter(header: String, milliseconds: Int?) throws {
    let headers = "HTTP/1.1 200 Connected\r\nRetry-After: 1\r\n\r\nHTTP/2 429\r\n\(header)\r\n\r\n"
    let response = try #require(
      WebhookResponse(headers: Array(headers.utf8), now: Timestamp(milliseconds: 10_000)))
    #expect(response.status == 429 && !response.isRefusal)
    #expect(response.retryAfter == milliseconds)
  }
}
