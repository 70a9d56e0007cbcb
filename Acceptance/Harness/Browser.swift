import Foundation
import Testing

extension Trait where Self == ConditionTrait {
  static var inBrowser: Self {
    .enabled(
      if: ["chromium", "chromedriver"].allSatisfy {
        FileManager.default.isExecutableFile(atPath: "/usr/bin/" + $0)
      }, "Debian's chromium and chromium-driver are not installed")
  }
}

/// A real browser without a screen, by its driver.
final class Browser {
  private let place: Workplace
  private let driver: SpawnedProcess
  private let address: String
  private var session = ""

  init() async throws {
    place = try Workplace()
    let (driver, port) = try await Self.startDriver(in: place.directory)
    self.driver = driver
    address = "http://127.0.0.1:\(port)/session"
    let arguments = [
      "--headless=new", "--no-sandbox", "--disable-gpu",
      "--user-data-dir=\(place.directory)/profile",
    ]
    let created = try await ask(
      "POST", "",
      [
        "capabilities": [
          "alwaysMatch": [
            "goog:chromeOptions": ["args": arguments], "goog:loggingPrefs": ["browser": "ALL"],
            // The certificate of a test's proxy is self-signed.
            "acceptInsecureCerts": true,
          ]
        ]
      ])
    session = "/" + ((created as? [String: Any])?["sessionId"] as? String ?? "")
  }

  deinit {
    // Without its driver the browser would live on.
    _ = try? SpawnedProcess.shell("curl -s --max-time 20 -X DELETE '\(address)\(session)'")
    driver.end()
  }

  func open(_ page: String) async throws { _ = try await ask("POST", "/url", ["url": page]) }

  /// Waits until the page shows the words, without being loaded again.
  func see(_ words: String) async throws {
    var text = ""
    for _ in 0..<600 {
      text = try await run("return document.body.innerText") as? String ?? ""
      if text.contains(words) { return }
      try await Task.sleep(for: .milliseconds(50))
    }
    throw TestFailure("the page never says \(words): \(text)")
  }

  /// Waits until an element has the words, whatever its style does to their case.
  func see(_ words: String, in selector: String) async throws {
    var text = ""
    for _ in 0..<600 {
      text = try await run("return document.querySelector('\(selector)')?.textContent") as? String ?? ""
      if text.contains(words) { return }
      try await Task.sleep(for: .milliseconds(50))
    }
    throw TestFailure("\(selector) never says \(words): \(text)")
  }

  /// The text of one element.
  func text(_ selector: String) async throws -> String {
    try await run("return document.querySelector('\(selector)').innerText") as? String ?? ""
  }

  /// Opens what a link leads to.
  func follow(_ selector: String) async throws {
    let place = try await run("return document.querySelector('\(selector)').href")
    try await open(place as? String ?? "")
  }

  func click(_ selector: String) async throws {
    _ = try await run("document.querySelector('\(selector)').click()")
  }

  /// Clicks with a real pointer, as soon as the element accepts that, and waits for the next page.
  func press(_ selector: String) async throws {
    _ = try await run("window.isOld = true")
    var problem = ""
    for _ in 0..<300 {
      do {
        _ = try await ask("POST", "/element/\(element(selector))/click", [:])
      } catch {
        problem = "\(error)"
      }
      if try await run("return !window.isOld && document.readyState == 'complete'") as? Bool == true {
        return
      }
      try await Task.sleep(for: .milliseconds(100))
      if try await run("return !window.isOld") as? Bool == true { return }
    }
    throw TestFailure("\(selector) can't be pressed: \(problem)\n\(try await text("body"))")
  }

  /// The texts of all elements that match.
  func texts(_ selector: String) async throws -> [String] {
    try await run("return [...document.querySelectorAll('\(selector)')].map(one => one.innerText)")
      as? [String] ?? []
  }

  /// Who decided what on a run's page, newest first and without the name of the machine.
  func decisions() async throws -> [String] {
    try await texts("#said p").map { $0.replacing(/@\S+/, with: "") }
  }

  func resize(width: Int) async throws {
    let metrics: [String: Any] = [
      "width": width, "height": 900, "deviceScaleFactor": 1, "mobile": false,
    ]
    _ = try await ask(
      "POST", "/goog/cdp/execute", ["cmd": "Emulation.setDeviceMetricsOverride", "params": metrics])
  }

  /// WebDriver's code for the Enter key.
  static let enter = "\u{E007}"

  /// Presses real keys, so that the browser's default actions apply.
  func type(_ keys: String, into selector: String) async throws {
    _ = try await ask("POST", "/element/\(element(selector))/value", ["text": keys])
  }

  private func element(_ selector: String) async throws -> String {
    let found = try await ask("POST", "/element", ["using": "css selector", "value": selector])
    return try #require((found as? [String: String])?.values.first)
  }

  func complaints() async throws -> [String] {
    let log = try await ask("POST", "/se/log", ["type": "browser"]) as? [[String: Any]] ?? []
    return log.compactMap { $0["message"] as? String }
  }

  func run(_ script: String) async throws -> Any? {
    try await ask("POST", "/execute/sync", ["script": script, "args": [String]()])
  }

  private func ask(_ method: String, _ path: String, _ body: [String: Any]? = nil) async throws
    -> Any?
  {
    let file = place.directory + "/request.json"
    if let body {
      try JSONSerialization.data(withJSONObject: body).write(to: URL(fileURLWithPath: file))
    }
    let data = body == nil ? "" : "-H 'Content-Type: application/json' -d @'\(file)'"
    let answer = try await place.shell(
      "curl -s --max-time 60 -X \(method) \(data) '\(address)\(session)\(path)'")
    let object = try JSONSerialization.jsonObject(with: Data(answer.text.utf8)) as? [String: Any]
    if let error = (object?["value"] as? [String: Any])?["error"] {
      throw TestFailure("\(error): \(answer.text)")
    }
    return object?["value"]
  }

  /// The driver takes a port that is free for one IP version, and exits if another test has it for the other.
  private static func startDriver(in directory: String) async throws -> (SpawnedProcess, Substring) {
    var text = ""
    for attempt in 1...3 {
      let log = directory + "/driver-\(attempt).log"
      let driver = try SpawnedProcess("/usr/bin/chromedriver", ["--port=0"], log: log)
      var port: Substring?
      _ = await waitUntil(.seconds(45)) {
        text = (try? String(contentsOfFile: log, encoding: .utf8)) ?? ""
        port = text.firstMatch(of: /successfully on port (\d+)/)?.1
        return port != nil || text.contains("Exiting")
      }
      if let port { return (driver, port) }
      driver.end()
    }
    throw TestFailure("chromedriver does not begin: " + text)
  }
}
