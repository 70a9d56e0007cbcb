/// The terminal of somebody who follows the page: which logins are open, and as whom.
struct PageTerminal {
  struct Session {
    /// Nil for the place where the runbook runs by default.
    var login: PageHosts.Login?
    var user: String?
    /// The command that opened a shell which steps can't enter.
    var opener: String?
    /// What led here, if it holds only after this answer or, without one, only where the prompt is shown.
    var origin: (text: String, answer: String?)?
    /// The lines that changed the directory, as the page has them.
    var moves: [String] = []
    var shell: TypedShell = TypedShell(before: [], directory: nil, last: nil)
  }

  private var outer: [Session] = []
  var current: Session = Session()
  /// The directory that the last prompt showed.
  private var shown: String = "~"

  /// ` on db-1 as root`; empty where the runbook runs by default.
  var place: String {
    let moves: String = current.moves.joined(separator: "`, `")
    let isTracked: Bool = moves.isEmpty || current.opener == nil && current.shell.knowsPlace
    return [
      current.login.map { "on " + $0.text }, current.user.map { "as " + $0 },
      current.opener.map { "inside `\($0)`" }, isTracked ? nil : "after `\(moves)`",
    ].compactMap { $0.map { " " + $0 } }.joined()
  }

  /// Why a command under this condition may not be meant for the current session.
  func doubts(under condition: String?) -> [String] {
    guard let (text, answer) = current.origin, answer ?? "" != condition else { return [] }
    return ["`\(text)`, which may not apply here"]
  }

  mutating func follow(_ session: SessionCommand, command: String, condition: String?) {
    switch session {
    case .login(let login):
      // Pages seldom say `exit`, so a second login replaces the first.
      outer = [outer.first ?? current]
      (current, shown) = (Session(login: login, shell: current.shell.login), "~")
    case .user(let user, let isLogin):
      outer.append(current)
      current.user = user
      if isLogin {
        (current.shell, current.moves) = (current.shell.login, [])
        _ = current.shell.take("cd ~" + user)
      }
    case .shell:
      outer.append(current)
      (current.opener, current.moves) = (command, [])
    case .exit:
      let isPaired: Bool = current.origin?.answer == condition
      current = outer.popLast() ?? current
      if isPaired { return }
    case .client: return
    }
    if condition != nil { current.origin = (command, condition) }
  }

  /// Moves to the directory that a prompt shows, and to its host if the inventory has it.
  mutating func follow(_ prompt: CodeBlockReader.Prompt, known: KnownHosts) {
    if let host = prompt.host.flatMap(known.host), current.opener == nil,
      host != current.login.flatMap({ known.host($0.host) })
    {
      follow(.login(.init(host: host)), command: "", condition: nil)
      current.origin = (prompt.text, nil)
    }
    guard let directory = prompt.directory, directory != shown else { return }
    _ = current.shell.take("cd " + directory)
    shown = directory
  }
}
