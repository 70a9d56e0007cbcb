import CLibSSH2
import Glibc
import Synchronization

/// The `keyboard-interactive` and `password` methods, on the connection whose keys were not enough. Starting
/// over with `ssh` would leave a failed login in the server's log.
struct PasswordLogin {
  private let connection: SSHConnection
  private let prompter: LoginPrompter
  private let login: LoginPrompter.Login
  private var target: SSHTarget { connection.target }

  /// Nil if nobody can be asked.
  init?(_ connection: SSHConnection) {
    guard let prompter = connection.target.prompter else { return nil }
    self.connection = connection
    self.prompter = prompter
    login = LoginPrompter.Login(prompter)
  }

  /// Tries the server's `methods` in OpenSSH's order. False: none of them applies.
  func logIn(by methods: [String]) throws(SSHFailure) -> Bool {
    let tries = target.configuration["numberofpasswordprompts"].flatMap { Int($0) } ?? 3
    var hasAsked = false
    for (method, option) in [
      ("keyboard-interactive", "kbdinteractiveauthentication"),
      ("password", "passwordauthentication"),
    ] where methods.contains(method) && target.configuration.isOn(option) {
      for _ in 0..<max(0, tries) where !LibSSH2.hasSentDisconnect(connection.session) {
        let didAsk = try method == "password" ? sendPassword() : answerChallenges()
        if connection.isLoggedIn {
          login.succeeded()
          return true
        }
        if prompter.isClosed { throw SSHFailure(target.loginDeclined) }
        if connection.hasEnded, !LibSSH2.hasSentDisconnect(connection.session) {
          throw connection.unreachable("the connection ended at the login prompt (LoginGraceTime?)")
        }
        guard didAsk else { break }
        hasAsked = true
      }
    }
    guard hasAsked else { return false }
    throw SSHFailure(
      .refused(
        "\(target.place) refused the password", remedy: "check the user name and the password"))
  }

  /// Returns whether an answer was sent.
  private func sendPassword() throws(SSHFailure) -> Bool {
    let text = "\(target.user)@\(target.address)'s password: "
    guard let password = login.answer(.init(text: text, author: target.place)) else { return false }
    connection.restartTimeout()
    _ = try connection.drive("logging in with a password") {
      libssh2_userauth_password_ex(
        connection.session, target.user, UInt32(target.user.utf8.count),
        password.map { CChar(truncatingIfNeeded: $0) }, UInt32(password.count), nil)
    }
    return true
  }

  /// Returns whether the server asked anything.
  private func answerChallenges() throws(SSHFailure) -> Bool {
    let slot = Int(bitPattern: libssh2_session_abstract(connection.session))
    let responder = Responder(login: login, target: target, socket: connection.socket)
    responders.withLock { $0[slot] = responder }
    defer { responders.withLock { $0[slot] = nil } }
    var hasAsked = false
    _ = try connection.drive("answering the server's login prompts") {
      let code = libssh2_userauth_keyboard_interactive_ex(
        connection.session, target.user, UInt32(target.user.utf8.count)
      ) { _, _, _, _, count, prompts, responses, slot in
        guard let prompts, let responses,
          let responder = responders.withLock({ $0[Int(bitPattern: slot)] })
        else { return }
        for index in 0..<Int(count) { responses[index] = responder.response(to: prompts[index]) }
      }
      if responder.hasAsked.exchange(false, ordering: .relaxed) {
        hasAsked = true
        connection.restartTimeout()
      }
      return code
    }
    return hasAsked
  }
}

/// By the address of the session's `abstract` pointer, the only context that libssh2 gives the callback.
private let responders: Mutex<[Int: Responder]> = Mutex([:])

private final class Responder: Sendable {
  let hasAsked: Atomic<Bool> = Atomic(false)
  private let login: LoginPrompter.Login
  private let target: SSHTarget
  private let socket: Int32

  init(login: LoginPrompter.Login, target: SSHTarget, socket: Int32) {
    self.login = login
    self.target = target
    self.socket = socket
  }

  /// libssh2 frees the text.
  func response(to prompt: LIBSSH2_USERAUTH_KBDINT_PROMPT) -> LIBSSH2_USERAUTH_KBDINT_RESPONSE {
    hasAsked.store(true, ordering: .relaxed)
    let bytes = UnsafeRawBufferPointer(start: prompt.text, count: Int(prompt.length))
    let text = "(\(target.user)@\(target.address)) " + String(decoding: bytes, as: UTF8.self)
    guard let answer = login.answer(.init(text: text, author: target.place)),
      let copy = malloc(answer.count + 1)
    else {
      // The callback can't fail, and an empty response would count as a wrong password.
      shutdown(socket, Int32(SHUT_RDWR))
      return .init()
    }
    copy.copyMemory(from: answer, byteCount: answer.count)
    return .init(text: copy.assumingMemoryBound(to: CChar.self), length: UInt32(answer.count))
  }
}
