import RunbookPlan

/// The `ssh` arguments of an inventory, as configuration options.
///
/// An inventory is data, so options that run a program or load a library are refused. So are unknown ones:
/// ignoring one could lead to a different machine.
struct SSHArguments {
  /// Completes "the variable …". Never contains a value, which may be a password.
  struct Refusal: Error {
    let reason: String
  }

  /// Names are in lower case. As in `ssh`, the first value of an option wins.
  private(set) var options: [(name: String, value: String)] = []
  private var operands: [String] = []
  private var forwardsToHost: Bool = false

  private static let supported: Set<String> = [
    "addressfamily", "batchmode", "bindaddress", "bindinterface", "certificatefile",
    "challengeresponseauthentication", "checkhostip", "ciphers", "compression", "connecttimeout",
    "forwardagent", "globalknownhostsfile", "gssapiauthentication", "gssapidelegatecredentials",
    "hashknownhosts", "hostkeyalgorithms", "hostkeyalias", "identitiesonly", "identityagent",
    "identityfile", "ipqos", "kbdinteractiveauthentication", "kexalgorithms", "macs",
    "passwordauthentication", "port", "preferredauthentications", "proxycommand", "proxyjump",
    "pubkeyacceptedalgorithms", "pubkeyacceptedkeytypes", "pubkeyauthentication", "sendenv",
    "setenv", "stricthostkeychecking", "updatehostkeys", "user", "userknownhostsfile",
    "verifyhostkeydns",
  ]
  /// Reprise manages its own connections, logs and terminals.
  private static let irrelevant: Set<String> = [
    "connectionattempts", "controlmaster", "controlpath", "controlpersist", "forwardx11",
    "loglevel", "requesttty", "serveralivecountmax", "serveraliveinterval", "tcpkeepalive",
  ]
  private static let switches: [Character: String] = [
    "4": "addressfamily=inet", "6": "addressfamily=inet6", "A": "forwardagent=yes",
    "a": "forwardagent=no", "C": "compression=yes",
  ]
  private static let prefixes: [Character: String] = [
    "b": "bindaddress=", "c": "ciphers=", "i": "identityfile=", "J": "proxyjump=", "l": "user=",
    "m": "macs=", "o": "", "p": "port=",
  ]

  init(_ text: String) throws(Refusal) {
    try self.init(words: Self.words(of: text)[...])
    if forwardsToHost || !operands.isEmpty {
      throw Refusal(reason: "has an argument that is not a connection option")
    }
  }

  private init(words: ArraySlice<String>) throws(Refusal) {
    var words = words
    while let word = words.popFirst() {
      guard word.hasPrefix("-") else {
        operands.append(word)
        continue
      }
      var letters = word.dropFirst()
      while let letter = letters.popFirst() {
        if "qtTvx".contains(letter) { continue }
        if let setting = Self.switches[letter] {
          try add(setting)
          continue
        }
        let value = letters.isEmpty ? words.popFirst() ?? "" : String(letters)
        letters = ""
        if letter == "W", ["%h:%p", "[%h]:%p"].contains(value) {
          forwardsToHost = true
        } else if let prefix = Self.prefixes[letter] {
          try add(prefix + (letter == "i" && value.contains(" ") ? "\"\(value)\"" : value))
        } else {
          throw Refusal(reason: "has the unsupported option `-\(letter)`")
        }
      }
    }
  }

  private mutating func add(_ setting: String) throws(Refusal) {
    let written = setting.drop { $0 == " " }.prefix { !" =".contains($0) }
    let name = written.lowercased()
    let value = String(setting[written.endIndex...].drop { " =".contains($0) })
    // An inventory can't turn off the detection of changed host keys.
    if Self.irrelevant.contains(name) || name.hasSuffix("knownhostsfile") && value == "/dev/null" {
      return
    }
    guard Self.supported.contains(name) else {
      throw Refusal(reason: "has the unsupported option `\(written)`")
    }
    guard !value.isEmpty, !value.utf8.contains(where: { $0 < 0x20 }),
      name != "proxyjump" || value.split(separator: ",").allSatisfy({ Self.isPlain($0) })
    else { throw Refusal(reason: "has an invalid value for `\(written)`") }
    if name == "proxycommand", value != "none", !Self.isJump(value) {
      throw Refusal(reason: "has a ProxyCommand other than `ssh -W %h:%p HOST`")
    }
    options.append((name, value))
  }

  /// Whether neither a shell nor `ssh` can take the word for anything but a name.
  static func isPlain(_ word: some StringProtocol) -> Bool {
    word.first != "-" && word.allSatisfy { $0.isLetter || $0.isNumber || "@:._-/[]".contains($0) }
  }

  /// Whether the command is the long form of ProxyJump.
  private static func isJump(_ command: String) -> Bool {
    let rest = command.replacing("%h", with: "").replacing("%p", with: "")
    guard isPlain(rest.filter { !" '\"=~,+".contains($0) }),
      let words = try? words(of: command), ["ssh", "/usr/bin/ssh"].contains(words.first),
      let jump = try? SSHArguments(words: words.dropFirst())
    else { return false }
    return jump.forwardsToHost && jump.operands.count == 1
  }

  /// Splits as Ansible does, with the rules of Python's `shlex.split`.
  private static func words(of text: String) throws(Refusal) -> [String] {
    var words: [String] = [""]
    var quote: Character?
    var rest = text[...]
    while var character = rest.popFirst() {
      if character == quote {
        quote = nil
      } else if quote == nil, "'\"".contains(character) {
        quote = character
      } else if quote == nil, character.isWhitespace {
        words.append("")
      } else {
        if character == "\\", let next = rest.first,
          quote == nil || quote == "\"" && "\"\\".contains(next)
        {
          character = rest.removeFirst()
        }
        words[words.count - 1].append(character)
      }
    }
    if quote != nil { throw Refusal(reason: "has an unclosed quote") }
    return words.filter { !$0.isEmpty }
  }
}
