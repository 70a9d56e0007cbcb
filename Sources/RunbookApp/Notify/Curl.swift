import RunbookCore
import RunbookSystem

/// One call of curl. Its options go to standard input: they may be secret, and anyone can read a process's arguments.
struct Curl {
  static let arguments: [String] = ["--disable", "--config", "-"]

  private var options: [String] = ["dump-header = -", "connect-timeout = 10", "globoff", "silent"]
  private let seconds: Int

  /// - Parameter seconds: for the whole exchange.
  /// - Parameter keepsBody: the body follows the headers on standard output.
  init(url: String, protocols: String, seconds: Int = 10, keepsBody: Bool = false) {
    self.seconds = seconds
    if !keepsBody { set("output", "/dev/null") }
    set("max-time", String(seconds))
    set("url", url)
    set("proto", "=" + protocols)
  }

  mutating func set(_ flag: String) { options.append(flag) }

  /// - Parameter value: one line.
  mutating func set(_ option: String, _ value: String) {
    let escaped = value.unicodeScalars.map { $0 == "\\" || $0 == "\"" ? "\\\($0)" : String($0) }
    options.append("\(option) = \"\(escaped.joined())\"")
  }

  var input: [UInt8] { Array((options.joined(separator: "\n") + "\n").utf8) }

  /// Blocks the calling thread.
  ///
  /// - Parameter judge: is given curl's exit status and the server's responses. Nil if these tell nothing.
  func run(_ judge: (Int32, [UInt8]) -> Delivery?) -> Delivery {
    do throws(Program.Failure) {
      let curl = try Program.run("curl", Self.arguments, input: input, seconds: seconds + 5)
      return judge(curl.exitStatus, curl.output) ?? .failed(Self.problem(curl.exitStatus))
    } catch {
      switch error {
      case .notInstalled: return .lacksCurl
      case .late: return .failed("is not responding")
      case .reason(let reason): return .failed("can't be contacted: \(reason)")
      }
    }
  }

  static func problem(_ exitStatus: Int32) -> String {
    switch exitStatus {
    case 0: "sent an invalid response"
    case 6: "has a host name that can't be resolved"
    case 7: "can't be reached"
    case 28: "is not responding"
    case 35, 60: "has an untrusted certificate"
    default: "can't be contacted: curl exited with status \(exitStatus)"
    }
  }
}
