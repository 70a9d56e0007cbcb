import RunbookCore
import RunbookEngine
import RunbookReport
import Synchronization

/// Asks the operator for passwords, passphrases and one-time codes, one prompt at a time.
///
/// Passwords and passphrases stay in memory, so that uploads and reconnections don't ask again. A password is
/// never sent to another host unless the operator says so.
package final class LoginPrompter: Sendable {
  /// Shows a prompt and returns the typed line; nil if the operator declines or the second argument turns true.
  package typealias Ask = @Sendable (String, () -> Bool) -> [UInt8]?

  struct Prompt: Hashable, Sendable {
    var text: String
    /// The server that wrote the text; nil if the client did. A server can imitate any other prompt.
    var author: String?

    var isPassphrase: Bool { author == nil && text.hasPrefix("Enter passphrase for ") }
    var isPassword: Bool { ["'s password: ", ") Password: "].contains(where: text.hasSuffix) }
  }

  /// The prompts of one connection.
  final class Login: Sendable {
    private let prompter: LoginPrompter
    private let given: Mutex<[Prompt: [UInt8]]> = Mutex([:])

    init(_ prompter: LoginPrompter) { self.prompter = prompter }

    /// A prompt that comes again means that the last answer was wrong.
    func answer(_ prompt: Prompt) -> [UInt8]? {
      let answer = prompter.answer(prompt, rejected: given.withLock { $0[prompt] })
      given.withLock { $0[prompt] = answer }
      return answer
    }

    /// Only now are passwords reused: a typo repeated by many connections could lock the account.
    func succeeded() {
      let passwords = given.withLock { $0 }.filter(\.key.isPassword)
      prompter.known.withLock { $0.merge(passwords) { $1 } }
    }
  }

  /// The program that `ssh` starts for a prompt. It must call `Askpass.serveIfRequested`.
  let askpass: String
  private let ask: Ask
  private let known: Mutex<[Prompt: [UInt8]]> = Mutex([:])
  /// Locked while a prompt is open.
  private let lastPassword: Mutex<[UInt8]?> = Mutex(nil)
  private let asked: Atomic<Bool> = Atomic(false)
  private let closed: Atomic<Bool> = Atomic(false)

  package init(askpass: String, ask: @escaping Ask) {
    self.askpass = askpass
    self.ask = ask
  }

  /// Whether any login has needed the operator.
  var hasAsked: Bool { asked.load(ordering: .relaxed) }
  var isClosed: Bool { closed.load(ordering: .relaxed) }

  /// Withdraws an open prompt, and waits until the terminal is restored.
  package func close() {
    closed.store(true, ordering: .relaxed)
    lastPassword.withLock { $0 = nil }
  }

  private func answer(_ prompt: Prompt, rejected: [UInt8]?) -> [UInt8]? {
    asked.store(true, ordering: .relaxed)
    return lastPassword.withLock { last in
      if let answer = known.withLock({ $0[prompt] }), answer != rejected { return answer }
      known.withLock { $0[prompt] = nil }
      let suggestion = prompt.isPassword && rejected == nil ? last : nil
      let text =
        (rejected == nil ? "" : "Try again. ")
        + Printable.text(
          prompt.text.prefix(1000).split(whereSeparator: \.isNewline).joined(separator: " "))
        + (suggestion == nil ? "" : "[Enter: same as before] ")
      guard !isClosed, let typed = ask(text, { isClosed }) else {
        // One Ctrl-C declines for all hosts.
        closed.store(true, ordering: .relaxed)
        return nil
      }
      let answer = typed.isEmpty ? suggestion ?? [] : typed
      if prompt.isPassword { last = answer }
      if prompt.isPassphrase { known.withLock { $0[prompt] = answer } }
      return answer
    }
  }
}

extension SSHTarget {
  /// Nil if nobody may be asked.
  var prompter: LoginPrompter? { configuration.isOn("batchmode") ? nil : options.prompter }

  var loginDeclined: TransportError {
    .refused("\(place): the login prompt was cancelled", remedy: "answer it, or log in with a key")
  }
}
