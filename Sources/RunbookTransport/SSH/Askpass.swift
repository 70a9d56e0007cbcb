import Glibc
import RunbookSystem

/// Carries the prompts of one `ssh` to this process, which has the terminal.
///
/// `ssh` starts this program again as its `SSH_ASKPASS`. Prompt and answer pass through two named pipes in a
/// private directory, so no secret appears in an argument, the environment or a file.
package final class Askpass {
  private static let variable: String = "REPRISE_ASKPASS"
  /// `PIPE_BUF`: a message of this size is written and read in one piece.
  private static let limit: Int = 4096

  /// Answers the prompt and exits if `ssh` started this process; otherwise does nothing.
  package static func serveIfRequested() {
    guard let path = environmentVariable(variable), CommandLine.arguments.count == 2 else { return }
    // A notification, such as "touch your security key", takes no answer.
    if environmentVariable("SSH_ASKPASS_PROMPT") == "none" { exit(0) }
    let answers = open(path + ".answer", O_RDONLY | O_NONBLOCK)
    send(CommandLine.arguments[1].utf8, to: open(path + ".prompt", O_WRONLY | O_NONBLOCK))
    _ = fcntl(answers, F_SETFL, 0)
    guard let answer = receive(answers) else {
      // The engine is gone. Left alone, `ssh` would try empty passwords.
      if getpgid(getppid()) == getsid(0) { kill(getppid(), SIGTERM) }
      exit(1)
    }
    send(answer, to: 1)
    exit(0)
  }

  let login: LoginPrompter.Login
  /// Readable when `ssh` waits for an answer.
  let prompts: Int32
  /// To add to the environment of `ssh`.
  let environment: [String: String]
  private let answers: Int32
  private let path: String

  /// - Parameter path: the prefix of the pipes' names.
  init?(_ prompter: LoginPrompter, path: String) {
    func pipe(_ name: String) -> Int32 {
      mkfifo(name, 0o600) == 0 ? open(name, O_RDWR | O_NONBLOCK | O_CLOEXEC) : -1
    }
    self.path = path
    login = LoginPrompter.Login(prompter)
    (prompts, answers) = (pipe(path + ".prompt"), pipe(path + ".answer"))
    environment = [
      Self.variable: path, "SSH_ASKPASS": prompter.askpass, "SSH_ASKPASS_REQUIRE": "force",
      // OpenSSH before 8.4 asks only if there is a display.
      "DISPLAY": environmentVariable("DISPLAY") ?? "none",
    ]
    guard prompts >= 0, answers >= 0 else { return nil }
  }

  deinit {
    for suffix in [".prompt", ".answer"] { unlink(path + suffix) }
    for descriptor in [prompts, answers] { close(descriptor) }
  }

  /// Answers the waiting prompt. False: the operator declined.
  ///
  /// - Parameter prefix: names the login in a server's prompt, as OpenSSH itself does since 8.5.
  func answer(author: String?, prefix: String) -> Bool {
    var text = String(decoding: Self.receive(prompts) ?? [], as: UTF8.self)
    if !text.hasPrefix("(") { text = prefix + text }
    guard let answer = login.answer(.init(text: text, author: author)) else { return false }
    Self.send(answer, to: answers)
    return true
  }

  private static func send(_ bytes: some Collection<UInt8>, to descriptor: Int32) {
    Output(descriptor: descriptor).write(Array(bytes.prefix(limit - 1)) + [10])
  }

  private static func receive(_ descriptor: Int32) -> [UInt8]? {
    var buffer = [UInt8](repeating: 0, count: limit)
    let count = read(descriptor, &buffer, limit)
    return count > 0 ? Array(buffer[..<(count - 1)]) : nil
  }
}
