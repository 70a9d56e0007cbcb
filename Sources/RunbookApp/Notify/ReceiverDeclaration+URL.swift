import RunbookCore
import RunbookEngine

extension ReceiverDeclaration {
  /// The receiver's URL, with its secrets read afresh.
  @MainActor func url(in state: RunState) async throws(Receiver.Problem) -> String {
    let reader = SecretReading(
      state.plan, state.binding, directory: state.description?.directory ?? "")
    var url = ""
    for (position, piece) in address.pieces.enumerated() {
      var text = ""
      if case .name(let name) = piece, let secret = secrets.first(where: { $0.id == name }) {
        do throws(SecretProblem) {
          text = String(decoding: try await reader.read(secret), as: UTF8.self)
        } catch {
          throw Receiver.Problem("the secret \(error.name) can't be read: \(error.reason)")
        }
      } else {
        text = state.text(Template([piece]), for: TaskID(""), environment: environment)
      }
      url += isMailValue(at: position, after: url) ? text.percentEncoded(keeping: ":,") : text
    }
    return url
  }

  /// Whether the piece is a name in the login or in a parameter of a mail address. Its value is then taken as it is: a
  /// password may have any character, and a recipient must not add a parameter.
  private func isMailValue(at position: Int, after start: String) -> Bool {
    guard case .name = address.pieces[position], MailRelay.isNamed(by: start) else { return false }
    if let query = start.firstIndex(of: "?") {
      return start[query...].split(separator: "&", omittingEmptySubsequences: false).last?
        .contains("=") == true
    }
    let rest: [String] = address.pieces[position...].compactMap {
      if case .text(let text) = $0 { text } else { nil }
    }
    return rest.joined().prefix { $0 != "?" }.contains("@")
  }
}
