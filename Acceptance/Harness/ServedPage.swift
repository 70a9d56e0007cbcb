import Foundation
import Testing

/// A server of pages, and those who ask it.
final class ServedPage {
  let address: String
  let process: RepriseProcess
  private let place: Workplace

  init(in place: Workplace, _ options: String...) async throws {
    self.place = place
    let process = try place.start(["serve", "--listen", "127.0.0.1:0"] + options)
    self.process = process
    guard await waitUntil(.seconds(20), { process.outputSoFar.contains("/enter/") }) else {
      throw TestFailure("it does not serve: \(process.outputSoFar)")
    }
    address = String(
      process.outputSoFar.prefix(upTo: process.outputSoFar.range(of: "/enter/")!.lowerBound))
  }

  deinit { process.kill(SIGTERM) }

  /// The secret of a guest.
  func invite(_ words: String...) async throws -> String {
    let result = try await place.start(["invite"] + words).wait()
    return result.text.split(separator: "/").last.map {
      $0.trimmingCharacters(in: .whitespacesAndNewlines)
    } ?? ""
  }

  var port: Int { address.split(separator: ":").last.flatMap { Int($0) } ?? 0 }

  /// A line of shell that asks for a page.
  func curl(_ path: String, of secret: String, _ options: String = "") -> String {
    "curl -s --max-time 30 -b 'reprise-\(port)=\(secret)' \(options) '\(address)\(path)'"
  }

  func get(
    _ path: String, of secret: String, _ options: String = ""
  ) async throws -> (status: Int, text: String) {
    let answer = try await place.shell(curl(path, of: secret, options + " -w '\\n%{http_code}'"))
    let parts = answer.text.split(separator: "\n", omittingEmptySubsequences: false)
    return (Int(parts.last ?? "") ?? 0, parts.dropLast().joined(separator: "\n"))
  }

  /// The page in a browser of its own.
  ///
  /// - Parameter port: the one of this machine that leads to the server.
  func browse(_ path: String, of secret: String, by port: Int? = nil) async throws -> Browser {
    let browser = try await Browser()
    let address = "http://127.0.0.1:\(port ?? self.port)"
    try await browser.open("\(address)/enter/\(secret)")
    try await browser.open(address + path)
    return browser
  }

  /// The page once it says something, whichever way leads to it.
  func text(_ path: String, of secret: String, until words: String) async throws -> String {
    for _ in 0..<200 {
      let answer = try await get(path, of: secret, "-L")
      if answer.text.contains(words) { return answer.text }
      try await Task.sleep(for: .milliseconds(50))
    }
    throw TestFailure("\(path) never says \(words)")
  }

  /// What a page has for an answer.
  struct Form {
    var run: String
    var task: String
    var token: String
    var seen: String

    init(_ page: String) throws {
      run = String(try #require(page.firstMatch(of: /action="(\/run\/[^\/]+)\/answer"/)).1)
      task = try Self.value("task", in: page)
      token = try Self.value("token", in: page)
      let form = try #require(page.range(of: "\(run)/answer\"")).upperBound
      seen = try Self.value("seen", in: String(page[form...]))
    }

    static func value(_ name: String, in page: String) throws -> String {
      let start = try #require(page.range(of: "name=\"\(name)\" value=\"")).upperBound
      return String(page[start...].prefix { $0 != "\"" })
    }
  }

  func post(
    _ form: Form, answer: String, of secret: String, origin: String? = nil, comment: String = ""
  ) async throws -> Int {
    try await get(
      form.run + "/answer", of: secret,
      "-H 'Origin: \(origin ?? address)' -d 'token=\(form.token)&seen=\(form.seen)&task=\(form.task)&answer=\(answer)&comment=\(comment)'"
    ).status
  }

  struct Message: Equatable {
    var event: Int
    var parts: [String: String]
  }

  /// What comes within two seconds.
  func messages(_ run: String, of secret: String, after event: Int) async throws -> [Message] {
    try Self.messages(
      await get(run + "/events?after=\(event)", of: secret, "-N --max-time 2").text)
  }

  static func messages(_ text: String) throws -> [Message] {
    try text.components(separatedBy: "\n\n").compactMap { message in
      let lines = message.split(separator: "\n")
      guard lines.count == 2, let id = Int(lines[0].dropFirst(4)) else { return nil }
      let data = try JSONSerialization.jsonObject(with: Data(lines[1].dropFirst(6).utf8))
      let parts = (data as? [String: Any])?["parts"] as? [String: String]
      return Message(event: id, parts: parts ?? [:])
    }
  }
}
