import RunbookCore
import RunbookReport
import RunbookSystem

/// Reading the values of an environment, a schedule or an alert.
extension ConfigurationFile.Section {
  typealias Mistake = ConfigurationFile.Mistake

  func refuseAll(but known: [String]) throws(Mistake) {
    if let garbled = settings.first(where: { $0.value?.unicodeScalars.contains("\u{FFFD}") == true }
    ) {
      throw garbled.mistake(
        "the value of `\(garbled.name)` is not UTF-8", help: "save the file as UTF-8")
    }
    guard let other = settings.first(where: { !known.contains($0.name) }) else { return }
    throw other.mistake(
      "[\(kind) \(name)] has no setting `\(other.name.prefix(64))`",
      help: Suggestion.nearest(to: other.name, among: known).map { "did you mean `\($0)`?" }
        ?? "it has " + Words.list(known, most: known.count))
  }

  func all(_ key: String) -> [ConfigurationFile.Setting] { settings.filter { $0.name == key } }

  func all<Parsed>(_ key: String, _ form: String, _ parse: (String) -> Parsed?) throws(Mistake)
    -> [Parsed]
  {
    try all(key).map { setting throws(Mistake) in try setting.read(form, parse) }
  }

  func one(_ key: String) throws(Mistake) -> ConfigurationFile.Setting? {
    let found = all(key)
    guard found.count > 1 else { return found.first }
    throw found[1].mistake("`\(key)` is already set in line \(found[0].line)", help: "remove one")
  }

  func lacks(_ key: String, example: String) -> Mistake {
    Mistake(
      line: line, text: "[\(kind) \(name)] needs `\(key)`",
      help: "add a line such as `\(key) = \(example)`")
  }

  func flag(_ key: String) throws(Mistake) -> Bool {
    guard let setting = try one(key) else { return false }
    if setting.value != nil {
      throw setting.mistake("`\(key)` takes no value", help: "write it alone, or remove it")
    }
    return true
  }

  func zone() throws(Mistake) -> Zone? {
    try one("time-zone")?.read(
      "UTC or a name of the package tzdata, such as Europe/Paris", Zone.init(named:))
  }

  func environment(among environments: [Environment]) throws(Mistake) -> Environment? {
    try one("environment")?.read("the name of an [environment NAME] of this file") { name in
      environments.first { $0.name == name }
    }
  }

  func runbook(in environment: Environment?) throws(Mistake) -> RunIdentity {
    guard let runbook = try one("runbook") else {
      throw lacks("runbook", example: "patroni/verify-backup")
    }
    return try runbook.read(
      "a name from `reprise list`" + (environment.map { " that \($0.name) offers" } ?? "")
    ) { name in
      let isName: Bool =
        name.wholeMatch(of: /\w[\w.\-]*(\/\w[\w.\-]*)?/) != nil && !name.hasSuffix(".runbook")
      return isName && environment?.offers(name) != false
        ? RunIdentity(name, in: environment?.name) : nil
    }
  }

  func inputs(_ key: String = "input", form: String = "NAME=VALUE") throws(Mistake) -> [String:
    String]
  {
    try named(key, form) { text, _ in
      text.wholeMatch(of: /([a-z][a-z0-9_]*)\s*=\s*(.*)/.matchingSemantics(.unicodeScalar)).map {
        (String($0.1), String($0.2))
      }
    }
  }

  /// Settings that each give a value to a name.
  func named<Parsed>(
    _ key: String, _ form: String, _ parse: (String, _ line: Int) -> (String, Parsed)?
  )
    throws(Mistake) -> [String: Parsed]
  {
    var values: [String: Parsed] = [:]
    for setting in all(key) {
      let (name, value) = try setting.read(form) { parse($0, setting.line) }
      guard values.updateValue(value, forKey: name) == nil else {
        throw setting.mistake("the \(key) `\(name)` is set twice", help: "remove one")
      }
    }
    return values
  }
}

extension Zone {
  package init?(named name: String) {
    if name == Self.utc.name {
      self = .utc
      return
    }
    let path = Path.join(Terminal.environment("TZDIR") ?? "/usr/share/zoneinfo", name)
    // `localtime` would differ from server to server.
    guard name.wholeMatch(of: /[A-Z][\w+\-\/]{1,63}/) != nil,
      let file = try? TextFile.bytes(of: path, mayWait: false)
    else { return nil }
    self.init(name: name, file: file)
  }
}
