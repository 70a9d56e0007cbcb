/// The terminal of somebody who follows the page: which logins are open, and as whom.
struct PageTerminal {
  struct Session {
    /// Nil for the place where the runbook runs by default.
    var login: PageHosts.Login?
    var user: String?
    /// Whether it is the operator's machine, whatever `--on` says.
    var isHere: Bool = false
    /// The program and command that opened a shell which steps can't enter.
    var opener: (program: String, command: String)?
    /// Whether only a sentence or a prompt led here. Such a session ends with its section.
    var isImplied: Bool = false
    /// The answer without which nobody has logged in.
    var condition: String?
    /// The commands that opened this session under a condition, until a step uses it.
    var unusedLogins: [String] = []
    var shell: TypedShell = TypedShell(before: [], directory: nil, last: nil)
  }

  private var outer: [Session] = []
  var current: Session = Session()
  /// The last prompt that named a host; nil after a command that changes the prompt.
  private var prompt: CodeBlockReader.Prompt?
  private var expectsNewPrompt: Bool = false

  /// `On db-1 as root`; nil where the runbook runs by default.
  var place: String? {
    let parts: [String] = [
      current.login.map { "on " + $0.text }, current.user.map { "as " + $0 },
      current.opener.map { "inside `\($0.command)`" },
    ].compactMap(\.self)
    return parts.isEmpty ? nil : parts.joined(separator: " ")
  }

  mutating func follow(_ session: SessionCommand, command: String, condition: String?) {
    expectsNewPrompt = true
    switch session {
    case .login(let login):
      var session: Session = Session(login: login, condition: condition)
      if condition != nil {
        session.unusedLogins =
          (condition == current.condition ? [] : current.unusedLogins) + [command]
      }
      // Alternative logins: only a person knows which of them the next commands are for.
      if session.unusedLogins.count > 1 {
        (session.login, session.opener) = (
          nil, ("", session.unusedLogins.joined(separator: "` or `"))
        )
      }
      go(to: session)
    case .user(let user, let isLogin):
      outer.append(current)
      current.user = user
      guard isLogin else { return }
      current.shell = current.shell.login
      _ = current.shell.take("cd ~" + user)
    case .shell(let program):
      outer.append(current)
      current.opener = (program, command)
    case .exit: current = outer.popLast() ?? current
    case .client: break
    }
  }

  mutating func follow(_ mention: PageHosts.Mention) {
    switch mention {
    case .here:
      goHome()
      outer.append(current)
      (current.isHere, current.isImplied) = (true, true)
    case .same where current.login != nil || current.opener != nil: break
    case .host(let login) where login.host == current.login?.host: break
    case .host(let login), .same(let login):
      // The section's end returns to the login before it.
      while current.isImplied, let last = outer.popLast() { current = last }
      outer.append(current)
      current = Session(login: login, isImplied: true, shell: current.shell.login)
    }
  }

  /// Moves to the host and directory that a prompt shows.
  mutating func follow(_ new: CodeBlockReader.Prompt, isBeforeLogin: Bool) {
    guard let host = new.host else { return }
    defer { (prompt, expectsNewPrompt) = (new, false) }
    if host != prompt?.host || current.login == nil, !expectsNewPrompt, !isBeforeLogin {
      follow(PageHosts.isWorkstation(host) ? .here : .host(PageHosts.Login(host: host)))
    }
    if let directory = new.directory, directory != prompt?.directory ?? "~" {
      _ = current.shell.take("cd " + directory)
    }
  }

  /// Leaves a container's shell if the command can only be meant for outside it.
  mutating func leaveShell(before command: String) {
    let program: String? = command.words.first { $0 != "sudo" }
    guard let index = (outer + [current]).firstIndex(where: { $0.opener != nil }),
      (outer + [current])[index].opener?.program == program, index > 0
    else { return }
    current = outer[index - 1]
    outer.removeSubrange((index - 1)...)
  }

  mutating func endSection() {
    while current.isImplied, let last = outer.popLast() { current = last }
    (prompt, expectsNewPrompt) = (nil, false)
  }

  /// Pages seldom say `exit`, so a second login replaces the first.
  private mutating func go(to session: Session) {
    let shell: TypedShell = current.shell.login
    goHome()
    outer = [current]
    current = session
    current.shell = shell
  }

  private mutating func goHome() {
    current = outer.first ?? current
    outer = []
  }
}
