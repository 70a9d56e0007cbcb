import RunbookCore
import RunbookReport
import RunbookSystem

/// A receiver's URL, to which messages are posted with curl. Blocks the calling thread.
struct Webhook: Sendable {
  enum Outcome: Sendable {
    case responded(WebhookResponse)
    /// The description reveals nothing of the address.
    case noResponse(String)
    case lacksCurl

    var status: Int? {
      if case .responded(let response) = self { response.status } else { nil }
    }
  }

  let address: String

  /// Posts the message, and a short form of it if the receiver finds it too large.
  func post(_ message: ChatMessage) -> Outcome {
    let service = ChatMessage.Service(address: address)
    let whole = message.json(for: service)
    let outcome = post(whole)
    guard outcome.status == 413 else { return outcome }
    let short = message.json(for: service, limit: Limits.shortChatBytes)
    return short == whole ? outcome : post(short)
  }

  /// Passes the address to curl on standard input: it may be secret, and anyone can read a
  /// process's arguments.
  private func post(_ body: String) -> Outcome {
    let options = """
      url = \(quoted(address))
      header = "Content-Type: application/json"
      data-raw = \(quoted(body))
      output = "/dev/null"
      dump-header = "-"
      max-time = 10
      proto = "=http,https"
      globoff
      silent

      """
    do throws(Program.Failure) {
      let curl = try Program.run(
        "curl", ["--disable", "--config", "-"], input: Array(options.utf8), seconds: 15)
      switch curl.exitStatus {
      case 0:
        return WebhookResponse(headers: curl.output, now: SystemClock().now())
          .map(Outcome.responded) ?? .noResponse("sent an invalid response")
      case 6: return .noResponse("has a host name that can't be resolved")
      case 7: return .noResponse("can't be reached")
      case 28: return .noResponse("is not responding")
      case 35, 60: return .noResponse("has an untrusted certificate")
      case let code: return .noResponse("can't be contacted: curl exited with status \(code)")
      }
    } catch {
      switch error {
      case .notInstalled: return .lacksCurl
      case .late: return .noResponse("is not responding")
      case .reason(let reason): return .noResponse("can't be contacted: \(reason)")
      }
    }
  }

  private func quoted(_ text: String) -> String {
    let escaped = text.unicodeScalars.map { $0 == "\\" || $0 == "\"" ? "\\\($0)" : String($0) }
    return "\"" + escaped.joined() + "\""
  }
}
