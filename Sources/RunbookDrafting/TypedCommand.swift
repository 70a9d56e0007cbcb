import RunbookCore
import RunbookReport
import RunbookSystem

/// Classifies a command by its words. If in doubt, it assumes that the command changes something.
struct TypedCommand {
  private let text: String
  /// The text without `2>&1` and `2>/dev/null`.
  private let plain: String
  /// The words of each command of a pipeline or list, without `sudo`.
  private let parts: [[Substring]]

  init(_ text: String) {
    self.text = text
    plain = text.replacing("2>&1", with: "").replacing("2>/dev/null", with: "")
    parts =
      plain.unicodeScalars
      .split { "|;&\n".unicodeScalars.contains($0) }
      .map { part in
        let words = part.split(separator: " ").map { Substring($0) }
        return words.first == "sudo" ? Array(words.dropFirst()) : words
      }.filter { !$0.isEmpty }
  }

  /// Whether the command can be written into a runbook: it is printable and contains no fence.
  var isText: Bool {
    !text.has(anyOf: "\u{FFFD}")
      && text.lines.allSatisfy { line in
        let plain: String = String(decoding: line.utf8.map { $0 == 9 ? 32 : $0 }, as: UTF8.self)
        return Printable.text(plain) == plain
          && !plain.utf8.drop { $0 == 32 }.starts(with: "```".utf8)
      }
  }

  private static let atTerminal: Set<Substring> = [
    "emacs", "htop", "less", "man", "more", "nano", "nvim", "screen", "su", "tmux", "top", "vi",
    "view", "vim", "visudo", "watch",
  ]
  private static let alone: Set<Substring> = [
    "bash", "mariadb", "mongosh", "mysql", "node", "psql", "python", "python3", "redis-cli", "sh",
    "sqlite3", "zsh",
  ]

  /// Whether the command is interactive, or runs until somebody stops it.
  var needsPerson: Bool {
    parts.contains { words in
      let options = words.dropFirst().filter { $0.hasPrefix("-") }
      let follows = options.contains { option in
        option == "--follow" || !option.hasPrefix("--") && option.contains { "fFw".contains($0) }
      }
      switch words[0] {
      case _ where Self.atTerminal.contains(words[0]): return true
      case _ where Self.alone.contains(words[0]): return words.count == 1 && parts.count == 1
      case "ssh": return words.count - options.count == 2 && !text.contains("<")
      case "ping": return !options.contains { $0.hasPrefix("-c") }
      case "tail", "journalctl", "dmesg": return follows
      default:
        return words.contains("logs") && follows
          || options.contains { ["-it", "-ti"].contains($0) }
      }
    }
  }

  /// Whether it kills a process by PID or job number, which will be different next time.
  var endsOneProcess: Bool {
    parts.contains { words in
      words[0] == "kill"
        && words.dropFirst().contains { $0.hasPrefix("%") || $0.allSatisfy(\.isNumber) }
    }
  }

  private static let looking: Set<Substring> = [
    "cat", "cut", "date", "df", "diff", "dig", "dmesg", "du", "env", "file", "free", "getent",
    "grep",
    "egrep", "head", "host", "hostname", "id", "journalctl", "jq", "last", "ls", "lsblk", "lsof",
    "netstat", "nslookup", "ping", "ps", "sha256sum", "sort", "ss", "stat", "tail", "tr", "uname",
    "uniq", "uptime", "w", "wc", "which", "who", "whoami", "zgrep",
  ]
  private static let lookingWith: [Substring: Set<Substring>] = [
    "docker": ["images", "inspect", "logs", "ps", "stats", "version"],
    "git": ["diff", "log", "show", "status"],
    "kubectl": ["describe", "get", "logs", "top"],
    "nginx": ["-t", "-T"], "ip": ["a", "r", "-br"],
    "systemctl": ["cat", "is-active", "list-units", "show", "status"],
  ]
  /// With more non-option arguments than this, these commands change something: `hostname web-2`,
  /// `ip a add …`.
  private static let mostWords: [Substring: Int] = [
    "date": 0, "env": 0, "hostname": 0, "ip": 1, "uniq": 1,
  ]
  private static let changingOptions: [Substring: [String]] = [
    "date": ["s", "--set"], "dmesg": ["c", "C", "--clear", "--read-clear"],
    "journalctl": ["--vacuum", "--rotate", "--flush"], "sort": ["o", "--output"],
    "ss": ["K", "--kill"],
  ]

  var isReadOnly: Bool {
    !plain.has(anyOf: ">`") && !plain.has("$(")
      && parts.allSatisfy { words in
        let options = words.dropFirst().filter { $0.hasPrefix("-") || $0.hasPrefix("+") }
        let isChange =
          words.count - 1 - options.count > Self.mostWords[words[0]] ?? .max
          || Self.changingOptions[words[0], default: []].contains { change in
            options.contains {
              $0.hasPrefix("--") ? $0.hasPrefix(change) : $0.contains(change)
            }
          }
        return !isChange
          && (Self.looking.contains(words[0])
            || words.count > 1 && Self.lookingWith[words[0]]?.contains(words[1]) ?? false)
      }
  }

  private static let everywhere: Set<Substring> = [
    "apt", "apt-get", "date", "df", "dmesg", "free", "hostname", "id", "ip", "journalctl",
    "kill", "killall", "last", "lsblk", "mount", "netstat", "pkill", "ps", "reboot", "service",
    "ss",
    "sysctl", "systemctl", "umount", "uname", "uptime", "w", "who",
  ]
  private static let filters: Set<Substring> = [
    "awk", "cut", "egrep", "grep", "head", "jq", "sort", "tail", "uniq", "wc",
  ]

  private static let ofDirectory: Set<Substring> = [
    "ansible-playbook", "bundle", "cargo", "docker-compose", "git", "go", "ls", "make", "npm",
    "terraform", "yarn",
  ]
  private static let readingFiles: Set<Substring> = [
    "apply", "build", "compose", "cp", "create", "run",
  ]

  /// Whether the command does not depend on the current directory.
  var worksAnywhere: Bool {
    let isAbsolute: (Substring) -> Bool = { $0.hasPrefix("/") }
    return !plain.has(anyOf: "<>`(")
      && parts.enumerated().allSatisfy { index, words in
        let arguments = words.dropFirst().filter { !$0.hasPrefix("-") }
        if Self.ofDirectory.contains(words[0]) || words.contains(where: { $0.hasPrefix(".") }) {
          return false
        }
        switch words[0] {
        case "docker", "kubectl", "podman":
          return !arguments.contains(where: Self.readingFiles.contains)
        case "curl": return !words.contains { $0.prefixMatch(of: /@|-.*[oOT]/) != nil }
        case _ where Self.everywhere.contains(words[0]): return true
        case _ where Self.filters.contains(words[0]): return index > 0 && arguments.count < 2
        default: return !words[0].has("/") && !arguments.isEmpty && arguments.allSatisfy(isAbsolute)
        }
      }
  }

  /// The target user of `sudo` and the command without it; nil unless `sudo` covers the whole line.
  var asUser: (user: String, command: String)? {
    var words = text.split(separator: " ")[...]
    guard words.first == "sudo", !text.has(anyOf: "|;&<>\n`"), !text.has("$(") else { return nil }
    words.removeFirst()
    var user: Substring = "root"
    if words.first == "-u", words.count > 2 {
      user = words[words.startIndex + 1]
      words = words.dropFirst(2)
    }
    guard let first = words.first, !first.hasPrefix("-"), !first.contains("="),
      !user.has(anyOf: "$'\"\\")
    else { return nil }
    return (String(user), String(text[first.startIndex...]))
  }

  /// The login and the remote command of `ssh LOGIN COMMAND`; nil if `ssh` has options, or if the local shell
  /// would interpret part of the line.
  var remote: (login: String, command: String)? {
    let words = text.split(separator: " ", maxSplits: 2)
    guard words.count == 3, words[0] == "ssh",
      words[1].allSatisfy({ $0.isASCII && ($0.isLetter || $0.isNumber || "@._-".contains($0)) }),
      words[1].first != "-", let first = words[2].first
    else { return nil }
    var command = words[2]
    var special = "'\"|;&<>()$`\\*?[]{}~#!\n"
    if first == "'" || first == "\"" {
      guard command.count > 2, command.last == first else { return nil }
      command = command.dropFirst().dropLast()
      special = first == "'" ? "'" : "\"$`\\!"
    }
    return command.has(anyOf: special)
      ? nil : (String(words[1]), CommandList.trimmed(String(command)))
  }

  /// `systemctl restart nginx` as `systemctl-restart-nginx`.
  var name: String {
    var result = ""
    for word in parts.joined()
    where !word.hasPrefix("-") && !word.contains(where: { "$='\"{".contains($0) }) {
      let plain = Path.name(of: String(word)).lowercased()
        .map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" }
      let part = plain.split(separator: "-").map { String($0) }.joined(separator: "-")
      if part.isEmpty || result.count + part.count > 40 { break }
      result += (result.isEmpty ? "" : "-") + part
      if result.split(separator: "-").count > 3 { break }
    }
    return result.first?.isLetter ?? false ? result : "step" + (result.isEmpty ? "" : "-" + result)
  }
}
