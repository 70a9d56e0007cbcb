import RunbookPlan

/// The `shell` declarations in scope, and what is known about their functions and variables.
final class ShellLibrary {
  /// All the code, the site's first.
  private(set) var text: String = ""
  /// The stretches of `text` that others may not read.
  private(set) var privateParts: [PrivateShell] = []
  private(set) var privateNames: PrivateNames = PrivateNames()
  private(set) var assigned: Set<String> = []
  /// The variables that hold the text of a file.
  private(set) var textNames: [String] = []
  /// The variables that hold the path of a directory, each with its `CodeDirectory.mark`.
  private(set) var directories: [String: String] = [:]
  private(set) var functions: [String: ShellFunction] = [:]
  /// The functions that can't be called everywhere, including findings from the functions they call.
  private(set) var reach: [String: ShellFunction] = [:]
  /// For each word, the functions that mention it; "" for a mention outside all functions.
  private(set) var mentions: [String: [String]] = [:]
  /// Whether the code may set any variable, through `eval`, `source` or `.`.
  private(set) var setsAnything: Bool = false
  private(set) var takesSecret: Bool = false
  /// The files whose `#!` line names a richer shell than `sh`, until `takeDialects` returns them.
  private var dialects: [(shell: String, place: Place)] = []
  typealias BashUse = (name: String, place: Place)
  /// The first construct that needs bash, until `takeBashUse` returns it.
  private var bashUse: BashUse?
  /// The text of each function, and under "" the code outside all functions.
  private var bodies: [String: String] = [:]
  /// The functions that `takeColumns` has already visited.
  private var visited: Set<String> = []

  init(inheriting site: ShellLibrary?) {
    guard let site else { return }
    text = site.text
    privateParts = site.privateParts
    privateNames = site.privateNames
    dialects = site.dialects
    bashUse = site.bashUse
    textNames = site.textNames
    directories = site.directories
    assigned = site.assigned
    functions = site.functions
    reach = site.reach
    mentions = site.mentions
    bodies = site.bodies
    setsAnything = site.setsAnything
    takesSecret = site.takesSecret
  }

  func add(_ code: String, _ shell: ShellCode, from file: SourceFile?) {
    append(code, from: file)
    privateNames.add(code, mode: file?.privateMode)
    assigned.formUnion(shell.assigned)
    if shell.setsAnything { setsAnything = true }
    addWords(of: shell, code)
  }

  /// Adds a variable with literal text. Its words are data: they mention no name.
  func add(variable name: String, from file: SourceFile?) {
    let quoted = (file?.bytes ?? []).split(
      separator: UInt8(ascii: "'"), omittingEmptySubsequences: false
    )
    .map { String(decoding: $0, as: UTF8.self) }.joined(separator: #"'\''"#)
    append("\(name)='\(quoted)'", from: file)
    privateNames.add(variable: name, mode: file?.privateMode)
    assigned.insert(name)
    textNames.append(name)
  }

  private func append(_ code: String, from file: SourceFile?) {
    text += (text.isEmpty ? "" : "\n") + code
    guard let file, file.isPrivate else { return }
    let end: Int = text.utf8.count
    let name: String = file.name.split(separator: "/").last.map(String.init) ?? file.name
    privateParts.append(PrivateShell(file: name, range: (end - code.utf8.count)..<end))
  }

  func add(directory name: String, mark: String) {
    directories[name] = mark
    assigned.insert(name)
  }

  /// The names of `shell NAME from …`.
  var variables: [String] { textNames + directories.keys.sorted() }

  /// Records that a declaration could not be read, so that it might set any variable.
  func noteMissingCode() { setsAnything = true }

  /// As in the shell, a later function replaces an earlier one of the same name.
  func define(_ name: String, _ function: ShellFunction) { functions[name] = function }

  func noteSecret() { takesSecret = true }

  func noteDialect(_ shell: String, at place: Place) { dialects.append((shell, place)) }

  /// The files that are written for another shell than this one. Returns each only once.
  func takeDialects(otherThan shell: @autoclosure () -> String?) -> [(shell: String, place: Place)]
  {
    guard !dialects.isEmpty, let shell = shell() else { return [] }
    defer { dialects.removeAll { $0.shell != shell } }
    return dialects.filter { $0.shell != shell }
  }

  func note(_ use: BashUse) { bashUse = bashUse ?? use }

  func takeBashUse() -> BashUse? {
    defer { bashUse = nil }
    return bashUse
  }

  /// Computes `reach`, once all functions are defined.
  func resolveCalls() { reach = ShellFunction.reach(of: functions) }

  /// The inventory columns that a function and its callees read. Each function yields them once.
  func takeColumns(of command: String) -> [(name: String, place: Place)] {
    var columns: [(name: String, place: Place)] = []
    var waiting = [command]
    while let name = waiting.popLast() {
      guard let function = functions[name], visited.insert(name).inserted else { continue }
      columns += function.columns
      waiting += function.calls
    }
    return columns
  }

  /// What runs with these commands: the code outside functions, and the functions that they call.
  func text(reachedBy commands: [String]) -> String {
    var found: Set<String> = []
    var waiting = [""] + commands
    while let name = waiting.popLast() {
      if found.insert(name).inserted { waiting += functions[name]?.calls ?? [] }
    }
    return found.compactMap { bodies[$0] }.joined(separator: "\n")
  }

  /// Whether the text has `$NAME` or `${NAME`. It is long, and a search by characters would be slow.
  func expands(_ name: String) -> Bool {
    Array(text.utf8).split(separator: UInt8(ascii: "$"), omittingEmptySubsequences: false)
      .dropFirst().contains { rest in
        rest.dropFirst(rest.first == UInt8(ascii: "{") ? 1 : 0).starts(with: name.utf8)
      }
  }

  /// The `shell` functions that mention a word, directly or through calls. `[""]` means that all code does.
  func callers(of word: String) -> [String] {
    var found: Set<String> = []
    var waiting = mentions[word] ?? []
    while let name = waiting.popLast() {
      guard found.insert(name).inserted, !name.isEmpty else { continue }
      waiting += mentions[name] ?? []
    }
    return found.contains("") ? [""] : found.sorted()
  }

  /// Records which functions mention each word, so that a secret or output reaches only their callers.
  private func addWords(of shell: ShellCode, _ text: String) {
    var outside = Array(text.utf8)
    for function in shell.functions {
      let body = String(
        decoding: text.utf8.dropFirst(function.range.lowerBound).prefix(function.range.count),
        as: UTF8.self)
      bodies[function.name] = body
      // Calls are found by word. If the function's name is not a single word, all code counts as a caller.
      let isWord = SecretFlow.words(of: function.name) == [function.name]
      for word in SecretFlow.words(of: body) where word != function.name {
        mentions[word, default: []].append(isWord ? function.name : "")
      }
      for index in function.range where index < outside.count { outside[index] = 32 }
    }
    let rest = String(decoding: outside, as: UTF8.self)
    bodies["", default: ""] += rest + "\n"
    for word in SecretFlow.words(of: rest) {
      mentions[word, default: []].append("")
    }
  }
}
