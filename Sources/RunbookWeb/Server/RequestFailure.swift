import HTTPTypes
import Hummingbird
import RunbookApp
import RunbookCore
import RunbookReport

/// An error as a client learns of it.
struct RequestFailure {
  let status: HTTPResponse.Status
  /// A stable word for programs.
  let code: String
  let message: String
  private(set) var headers: HTTPFields = [:]

  init(_ error: any Error, commands: Commands) {
    switch error {
    case let error as HTTPError:
      (status, message) = (error.status, error.body ?? error.status.reasonPhrase)
      code = Self.codes[error.status] ?? "invalidRequest"
      headers = error.headers
    case let problem as RunFilter.Problem:
      (status, code, message) = (.badRequest, "invalidFilter", problem.text)
    case let refusal as RunControl.Refusal: (status, code, message) = Self.parts(of: refusal)
    case let refusal as RunLauncher.Refusal:
      message = refusal.reason
      switch refusal.kind {
      case .invalid: (status, code) = (.conflict, "invalidInput")
      case .invalidRunbook: (status, code) = (.conflict, "invalidRunbook")
      case .forbidden: (status, code) = (.forbidden, "forbidden")
      case .lockHeld: (status, code) = (.conflict, "lockHeld")
      case .keyReused: (status, code) = (.conflict, "keyReused")
      case .changed: (status, code) = (.conflict, "stale")
      case .failed: (status, code) = (.conflict, "notStarted")
      case .busy:
        (status, code) = (.tooManyRequests, "tooManyRequests")
        headers = [.retryAfter: "5"]
      }
    default:
      let error = CommandError(error)
      message = ErrorText(commands: commands, style: .plain).text(error)
      switch error {
      case .journal(.noSuchRun), .journal(.ambiguousRun), .noSuchRunbook:
        (status, code) = (.notFound, "notFound")
      case .journal(.owned), .journal(.superseded): (status, code) = (.conflict, "stale")
      case .journal(.copied), .journal(.outdated): (status, code) = (.conflict, "notAvailable")
      case .journal(.newerVersion): (status, code) = (.conflict, "newerVersion")
      case .mistakes: (status, code) = (.conflict, "invalidRunbook")
      case .journal(.away), .journal(.busy): (status, code) = (.serviceUnavailable, "unavailable")
      default: (status, code) = (.internalServerError, "internal")
      }
    }
  }

  func response(asJSON: Bool) -> Response {
    let text = String(message.reversed().drop(while: \.isNewline).reversed())
    let json = asJSON ? try? Response.json(Body(error: code, message: text), status: status) : nil
    var response = json ?? .text(text, status: status)
    response.headers.append(contentsOf: headers)
    return response
  }

  private struct Body: Encodable {
    let error: String
    let message: String
  }

  private static let codes: [HTTPResponse.Status: String] = [
    .unauthorized: "unauthorized", .forbidden: "forbidden", .notFound: "notFound",
    .contentTooLarge: "tooLarge", .tooManyRequests: "tooManyRequests",
  ]

  private static func parts(of refusal: RunControl.Refusal) -> (HTTPResponse.Status, String, String)
  {
    switch refusal {
    case .stale: (.conflict, "stale", "The run has changed since you read it. Nothing was done.")
    case .changed:
      (
        .conflict, "stale",
        "What you decided about has changed since you read the run. Nothing was done."
      )
    case .beingTakenOver:
      (.conflict, "notAvailable", "A process is still taking the run over. Nothing was done.")
    case .notAvailable:
      (.conflict, "notAvailable", "That decision is not available in the run's current state.")
    case .noSuchHost(let name):
      (.conflict, "invalidValue", "The run has no host `\(name.prefix(64))`.")
    case .notAsked: (.conflict, "notAsked", "That task is not waiting for an answer.")
    case .expired: (.conflict, "notAsked", "The time to answer that question has ended.")
    case .notApprover: (.forbidden, "notApprover", "You are not an approver for that question.")
    case .blackout(let blackout):
      (.conflict, blackout.isAboutOtherRuns ? "collision" : "blackout", blackout.refusal)
    case .edited(let edit):
      (
        .conflict, "edited",
        "Nothing was done, because somebody has edited \(edit.subject). Take the edit on the run's page, or send `\"original\": true` to go on without it."
      )
    case .lacks(let role): (.forbidden, "forbidden", role.lack)
    case .laterRuns(let ids): (.conflict, "laterRuns", Blackout(laterRuns: ids).refusal)
    case .forbiddenPath(let reason): (.conflict, "invalidValue", reason)
    case .invalidValue(let reason): (.conflict, "invalidValue", "Invalid answer: \(reason).")
    }
  }
}
