/// A command that changes where the following ones run.
enum SessionCommand {
  /// `ssh` without a command.
  case login(PageHosts.Login)
  /// `sudo -i`, `su - postgres`
  case user(String, isLogin: Bool)
  /// A shell that steps can't enter, as in a container.
  case shell
  /// A database client or the like, which reads the rest of the block.
  case client
  case exit

  init?(_ command: String) {
    guard !command.has("\n") else { return nil }
    let masked: String = Placeholders(command).masked
    let words: [String] = TypedShell.outer(masked).words
    guard let first = words.first else { return nil }
    if ["exit", "logout"].contains(first), words.count == 1 {
      self = .exit
    } else if let user = Self.user(words) {
      self = user
    } else if first == "ssh", !TypedShell.outer(masked).has(anyOf: "|<>;&") {
      guard let session = Self.ssh(command) else { return nil }
      self = session
    } else if Self.opensShell(words) {
      self = .shell
    } else if Self.opensClient(words) {
      self = .client
    } else {
      return nil
    }
  }

  private static let shells: Set<String> = ["bash", "sh", "zsh", "/bin/bash", "/bin/sh", "ash"]

  private static func user(_ words: [String]) -> SessionCommand? {
    guard words[0] == "sudo" || words[0] == "su" else { return nil }
    var user: String = "root"
    var isLogin: Bool = false
    var opens: Bool = false
    var expectsUser: Bool = false
    for word in words {
      switch word {
      case "sudo", "-E", "-H": break
      case "su": (opens, expectsUser) = (true, true)
      case "-", "-l", "--login", "-i":
        guard word != "-l" || opens else { return nil }
        (opens, isLogin) = (true, true)
      case "-s": opens = true
      case "-u", "--user": expectsUser = true
      case "-iu", "-su": (opens, isLogin, expectsUser) = (true, word == "-iu", true)
      case _ where shells.contains(word): opens = true
      case _ where expectsUser && !word.hasPrefix("-"): (user, expectsUser) = (word, false)
      default: return nil
      }
    }
    guard opens else { return nil }
    // A masked placeholder, a variable or a quoted word names no user that a step could have.
    return user == "x" || user.has(anyOf: "$;&|") || user.hasPrefix("_")
      ? .shell : .user(user, isLogin: isLogin)
  }

  private static func ssh(_ command: String) -> SessionCommand? {
    // A placeholder may have blanks in it.
    let joined: String = Placeholders(command).replaced { label, _ in
      label.identifiers.joined(separator: "_")
    }
    var rest: ArraySlice<String> = joined.words.dropFirst()
    var login: PageHosts.Login = PageHosts.Login(host: "")
    var isPlain: Bool = true
    while let word = rest.popFirst() {
      if word == "-p" {
        login.port = rest.popFirst()
      } else if word == "-l" {
        login.user = rest.popFirst()
      } else if word.hasPrefix("-") {
        if word.has(anyOf: "NfVGO"), !word.hasPrefix("-o") { return nil }
        if word.count == 2, word.has(anyOf: "bcDEeFiJLmoRSWw") { _ = rest.popFirst() }
        isPlain = isPlain && word.dropFirst().allSatisfy("AtqvC46".contains)
      } else if login.host.isEmpty {
        let parts: [String] = word.split(separator: "@").map(String.init)
        login.host = parts.last ?? ""
        if parts.count > 1 { login.user = parts[0] }
      } else {
        let remote: [String] = ([word] + rest).map { $0.filter { !"'\"".contains($0) } }
        return user(remote) != nil || opensShell(remote)
          || remote.count == 1 && shells.contains(remote[0])
          ? .shell : nil
      }
    }
    if login.host.isEmpty { return nil }
    if login.user?.has(anyOf: "$'\"`") == true { login.user = nil }
    let hasPlainPort: Bool = login.port.map { UInt16($0) ?? 0 > 0 } ?? true
    return isPlain && hasPlainPort ? .login(login) : .shell
  }

  private static func opensShell(_ all: [String]) -> Bool {
    let words: [String] = Array(all.drop { $0 == "sudo" })
    guard let first = words.first, let last = words.last, !words.contains("|") else { return false }
    let endsInShell: Bool = shells.contains(last)
    let hasTerminal: Bool = words.contains {
      ["-it", "-ti", "-t", "--tty", "--stdin"].contains($0)
    }
    let operands: Int = words.indices.count { index in
      !words[index].hasPrefix("-")
        && (index == 0 || words[index - 1].count != 2 || !words[index - 1].hasPrefix("-"))
    }
    switch first {
    case "chroot": return words.count == 2 || endsInShell
    case "nsenter", "mosh", "toolbox": return endsInShell || operands < 3
    case "gcloud", "tsh", "vagrant", "minikube", "az":
      return words.contains("ssh") && !words.contains { $0 == "--" || $0.hasPrefix("--command") }
    case "aws": return words.contains("start-session")
    case "kubectl", "oc":
      return endsInShell || words.contains("rsh") && operands < 4
        || words.contains("debug") && !words.contains("--")
    default: return endsInShell && hasTerminal
    }
  }

  private static func opensClient(_ words: [String]) -> Bool {
    func program(_ word: String) -> Substring { word.split(separator: "/").last ?? "" }
    guard
      !words.contains(where: {
        $0.has(anyOf: "|<>;&=") && !$0.hasPrefix("-") && !CommandWords.isAssignment($0)
      }),
      let index = words.firstIndex(where: { word in
        word.hasSuffix("psql")
          || ["mysql", "mariadb", "mongo", "mongosh", "redis-cli", "cqlsh"].contains(program(word))
      }),
      index == 0 || words[0] == "sudo" && (index == 1 || index == 3 && words[1].hasSuffix("u"))
        || CommandWords.isAssignment(words[0])
    else { return false }
    let arguments: [String] = Array(words[(index + 1)...])
    if program(words[index]) == "redis-cli" {
      // Any word but an option or its value is a command.
      return arguments.indices.allSatisfy { position in
        ["-h", "-p", "-a", "-n", "-c", "-u", "--tls"].contains(arguments[position])
          || position > 0 && ["-h", "-p", "-a", "-n", "-u"].contains(arguments[position - 1])
      }
    }
    return !arguments.contains { word in
      ["--command", "--file", "--execute", "--eval", "--list", "--version"].contains(
        where: word.hasPrefix)
        || word.hasPrefix("-") && !word.hasPrefix("--") && !word.hasPrefix("-p") && word.count < 7
          && word.has(anyOf: "cfelV")
        || word.hasSuffix(".js")
    }
  }
}
