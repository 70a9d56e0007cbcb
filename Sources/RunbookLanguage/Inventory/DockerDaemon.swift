import RunbookPlan

/// The daemon that an inventory chooses for a Docker container.
enum DockerDaemon: Hashable {
  case context(String)
  /// `unix:///PATH` or `tcp://HOST:PORT`.
  case socket(String)
  /// `[user@]host[:port]`, where the client runs.
  case machine(String)

  /// Reads `--context NAME` or `--host URL`, in any of the client's spellings.
  init?(arguments: String) {
    if let name = arguments.wholeMatch(of: /(?:-c|--context)[ =](\w[\w.+-]*)/)?.1 {
      self = .context(String(name))
    } else if let url = arguments.wholeMatch(of: /(?:-H|--host)[ =]?(\S+)/)?.1 {
      self.init(url: String(url))
    } else {
      return nil
    }
  }

  init?(url: String) {
    if let login = url.wholeMatch(of: #/ssh://([^\s/]+)/#)?.1 {
      self = .machine(String(login))
    } else if ShellQuoting.word(url) != url {
      return nil
    } else if let path = url.wholeMatch(of: #/unix:///?(.+)/#)?.1 {
      // Docker's library for Python takes `unix://var/run/docker.sock` for an absolute path.
      self = .socket("unix:///" + path)
    } else if url.hasPrefix("tcp://") {
      self = .socket(url)
    } else {
      return nil
    }
  }

  var options: [String] {
    switch self {
    case .context(let name): ["--context=" + name]
    case .socket(let url): ["--host=" + url]
    case .machine: []
    }
  }

  var login: String? {
    if case .machine(let login) = self { login } else { nil }
  }
}
