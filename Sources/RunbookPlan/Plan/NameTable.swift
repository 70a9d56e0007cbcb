/// What the names in code, strings and expressions of one scope mean.
///
/// A part's parameters, its own declarations and the site's are all resolved to one of these, so
/// that nothing after the compiler needs to know about parts.
package struct NameTable: Codable, Hashable, Sendable {
  package enum Meaning: Codable, Hashable, Sendable {
    case literal(Value)
    case input(String)
    case secret(SecretID)
    /// A group: `$db` (names) and `$db_addresses`, both made from this one entry.
    case group(GroupID)
    indirect case output(OutputReference)
    /// The current item of the enclosing loop with this `ItemSource.variable`.
    case item(String)
    /// An argument such as `"v$version"`.
    case joined([Meaning])
  }
  package var meanings: [String: Meaning] = [:]
  /// The `shell` declarations in scope, prepended to every piece of shell code.
  package var shell = ""
  /// For each input, secret, output or directory, the `shell` functions that mention it, directly or through calls.
  /// "" means a mention outside any function, which reaches all shell code. Plans of 1.1.0 list no inputs.
  package var shellCallers: [String: [String]]?
  /// The variables that `shell NAME from file` declares.
  package var shellTexts: [String]?
  /// The variables that `shell NAME from directory` declares, each with its `CodeDirectory.mark`.
  package var shellDirectories: [String: String]?
  /// In the order of `shell`.
  package var privateShell: [PrivateShell]?

  package init(
    meanings: [String: Meaning] = [:], shell: String = "", shellCallers: [String: [String]]? = nil,
    shellTexts: [String]? = nil
  ) {
    self.meanings = meanings
    self.shell = shell
    self.shellCallers = shellCallers
    self.shellTexts = shellTexts
  }

  /// The `shell` functions that mention `name`, directly or through calls.
  package func callers(of name: String) -> [String] { shellCallers?[name] ?? [] }
}

/// The names that a piece of code can read: those that appear in it as words, and those in the `shell`
/// functions that it calls.
package struct Mentions {
  private let table: NameTable
  private let words: Set<String>
  private let isShell: Bool

  package init(in code: Code, _ table: NameTable) {
    self.table = table
    words = SecretFlow.words(of: code.text)
    isShell = code.isShell
  }

  package func contains(_ name: String) -> Bool {
    words.contains(name) || isShell && isInFunctions(name)
  }

  func isInFunctions(_ name: String) -> Bool {
    table.callers(of: name).contains { $0.isEmpty || words.contains($0) }
  }

  /// The mentioned secrets, keyed by the name that the code uses.
  package var secrets: [String: SecretID] {
    var secrets: [String: SecretID] = [:]
    for (name, meaning) in table.meanings {
      if case .secret(let id) = meaning, contains(name) { secrets[name] = id }
    }
    return secrets
  }
}

/// Refers to an output through the steps that may write it. Only a `first of` gives it several writers.
package struct OutputReference: Codable, Hashable, Sendable {
  package var writers: [StepPath]
  package var name: String
  package var type: ValueType = .string
  package var defaultValue: Value?
  /// True: one value per host. False: a single value (a step without `on`, or on a group of one named host).
  package var isByHost: Bool

  package init(
    writers: [StepPath], name: String, type: ValueType = .string, defaultValue: Value? = nil,
    isByHost: Bool
  ) {
    self.writers = writers
    self.name = name
    self.type = type
    self.defaultValue = defaultValue
    self.isByHost = isByHost
  }
}
