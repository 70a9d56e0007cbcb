import RunbookCore
import RunbookReport
import RunbookSystem

/// The keys to offer to one host, in order, and what became of them.
struct LoginKeys {
  enum Candidate {
    case file(PrivateKeyFile, text: [UInt8])
    case agent(SSHAgent.Key)

    var publicKey: HostKey? {
      switch self {
      case .file(let file, _): file.publicKey
      case .agent(let key): key.publicKey
      }
    }

    var described: String {
      let type = publicKey.map { " (\($0.shortType))" } ?? ""
      return switch self {
      case .file(let file, _): file.path + type
      case .agent(let key): "the agent's key \(key.comment)" + type
      }
    }
  }

  /// The connection to the agent, once it was asked.
  private(set) var agent: SSHAgent?
  /// Why libssh2 can't be used, if one of the user's keys has a certificate.
  private(set) var certificateReason: String?
  /// Whether a key may wait for the operator's touch.
  private(set) var hasSecurityKey: Bool = false
  /// Keys that were refused.
  var tried: [String] = []
  /// Keys that could not be offered, and why.
  var notes: [String] = []

  private let target: SSHTarget
  private let deadline: Deadline
  private var candidates: [Candidate] = []
  /// Offered last, since libssh2 may have to sign with SHA-1.
  private var rsaCandidates: [Candidate] = []
  /// Files that only the agent can use.
  private var locked: [PrivateKeyFile] = []
  private var files: [PrivateKeyFile] = []
  private var used: Set<HostKey> = []
  private var hasAskedAgent = false
  private var hasEncrypted = false
  /// Files that others can read.
  private var exposed: [String] = []
  private var needsOpenSSH: [String] = []

  /// Reads the key files. The agent is asked later, only if they don't get us in.
  init(target: SSHTarget, deadline: Deadline) {
    self.target = target
    self.deadline = deadline
    for path in target.identityFiles {
      if let file = PrivateKeyFile(path: path) {
        add(file)
      } else if !target.options.identities.isEmpty {
        notes.append("\(path) does not exist")
      }
    }
  }

  /// Asks the agent now, and offers its keys before the files that it does not hold, as `ssh` does. Keys
  /// that the operator has named come first all the same: a full agent would use up the server's attempts.
  mutating func orderLikeOpenSSH() {
    hasAskedAgent = true
    let held = addAgentKeys().map(\.publicKey)
    let named = Set(files.compactMap(\.publicKey))
    let chosen = target.options.identities.isEmpty ? [] : files.compactMap(\.publicKey)
    let first = held.filter(named.contains) + chosen + held.filter { !named.contains($0) }
    candidates.sort { one, other in
      let ranks = [one, other].map { $0.publicKey.flatMap(first.firstIndex) ?? first.count }
      return ranks[0] < ranks[1]
    }
  }

  /// A key that `ssh` would use and libssh2 can't, as the end of "libssh2 can't …".
  var gap: String? { certificateReason ?? needsOpenSSH.first }

  /// The key to offer next; nil: there is none left.
  mutating func next() -> Candidate? {
    if candidates.isEmpty && !hasAskedAgent {
      hasAskedAgent = true
      addAgentKeys()
    }
    if !candidates.isEmpty { return candidates.removeFirst() }
    return rsaCandidates.isEmpty ? nil : rsaCandidates.removeFirst()
  }

  private mutating func add(_ file: PrivateKeyFile) {
    files.append(file)
    if file.hasCertificate && certificateReason == nil {
      certificateReason = "offer the certificate \(file.path)-cert.pub"
    }
    if file.isSecurityKey {
      hasSecurityKey = true
      needsOpenSSH.append("sign with the security key \(file.path)")
      return
    }
    switch file.content {
    case .plain(let text):
      add(.file(file, text: text), named: file.path)
    case .encrypted, .publicOnly: locked.append(file)
    case .exposed:
      exposed.append(file.path)
      notes.append("\(file.path) can be read by others, so it is not used")
    case .unusable(let reason): notes.append("\(file.path) \(reason)")
    }
  }

  /// Adds first the agent's keys that match a key file, then the others unless `IdentitiesOnly` is set.
  @discardableResult
  private mutating func addAgentKeys() -> [SSHAgent.Key] {
    let keys = readAgent()
    for file in locked {
      if let key = keys.first(where: { $0.publicKey == file.publicKey }) {
        add(key)
      } else if case .encrypted = file.content {
        hasEncrypted = true
        if target.prompter != nil { needsOpenSSH.append("ask for the passphrase of \(file.path)") }
        notes.append("\(file.path) is encrypted and no agent has it")
      } else {
        notes.append("\(file.path) is a public key and no agent has the private one")
      }
    }
    if !target.configuration.isOn("identitiesonly") { for key in keys { add(key) } }
    return keys
  }

  private mutating func readAgent() -> [SSHAgent.Key] {
    guard let path = target.agentSocket else { return [] }
    do {
      let agent = try SSHAgent(path: path, deadline: deadline)
      self.agent = agent
      return try agent.keys()
    } catch {
      notes.append("the agent can't be queried (\(error.reason))")
      return []
    }
  }

  private mutating func add(_ key: SSHAgent.Key) {
    add(.agent(key), named: "\(key.comment) in the agent")
  }

  private mutating func add(_ candidate: Candidate, named name: String) {
    guard let key = candidate.publicKey else { return notes.append("\(name) is not a valid key") }
    guard used.insert(key).inserted else { return }
    if key.type.hasPrefix("sk-") { hasSecurityKey = true }
    let isAllowed = !target.configuration.acceptedSignatures(for: key.type).isEmpty
    let isSupported = LibSSH2Support.isSupported(keyType: key.type)
    if !isSupported { needsOpenSSH.append("sign with the \(key.shortType) key \(name)") }
    if !isAllowed {
      notes.append("PubkeyAcceptedAlgorithms forbids \(key.type) for \(candidate.described)")
    } else if isSupported {
      candidates.append(candidate)
    } else if ["ssh-rsa", "ssh-dss"].contains(key.type) {
      rsaCandidates.append(candidate)
    }
  }

  /// The error when no key was accepted: the keys tried, and the remedy.
  var failure: SSHFailure {
    var reason =
      tried.isEmpty
      ? "\(target.place): there is no key to log in with"
      : "\(target.place) refused " + tried.joined(separator: ", ")
    if !notes.isEmpty { reason += "; " + notes.joined(separator: "; ") }
    var remedies: [String] = []
    if !exposed.isEmpty {
      remedies.append("chmod 600 " + exposed.map(Commands.quoted).joined(separator: " "))
    }
    if hasEncrypted {
      remedies.append("unlock the encrypted key for this session: eval $(ssh-agent); ssh-add FILE")
    }
    if !tried.isEmpty {
      remedies.append(
        "add the public key to ~\(target.user)/.ssh/authorized_keys on \(target.address)")
    } else if remedies.isEmpty, needsOpenSSH.isEmpty {
      remedies.append("create one with ssh-keygen and install it with ssh-copy-id")
    }
    // Don't suggest another key if the only problem is a key file's permissions.
    if exposed.isEmpty || !tried.isEmpty {
      remedies.append("pass the right key with --identity KEY")
    }
    if !needsOpenSSH.isEmpty { remedies.append("use --transport openssh") }
    return SSHFailure(
      .refused(reason, remedy: remedies.joined(separator: ", or ")),
      beyondLibSSH2: needsOpenSSH.first)
  }
}
