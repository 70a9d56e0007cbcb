import RunbookCore
import RunbookLanguage
import RunbookReport

/// Adds the commands and instructions of a page to a draft, each in its place.
struct PageSteps {
  var draft: DraftedRunbook
  var hosts: PageHosts
  var terminal: PageTerminal = PageTerminal()
  var hints: PlaceHints = PlaceHints()
  /// The paragraph and the comments that lead to the next commands.
  var lead: [String] = []
  /// The last automated step of the section.
  private var last: (index: Int, command: String)?
  /// What the next step gets.
  var phases: [DraftedRunbook.Phase] = []
  var title: String?
  var condition: String?
  var isVerification: Bool = false
  /// The hosts of `--on`.
  private let usual: KnownHosts.Selection?
  /// Commands since the last step that only changed the shell's state.
  private var settings: [String] = []
  /// The values that variables were given since the last command that could read them.
  private var unread: [String: String] = [:]
  /// The input for each placeholder and unset variable, by its words in lower case.
  private var inputs: [[String]: String] = [:]

  init(_ name: String, hosts usual: KnownHosts.Selection?, known: KnownHosts) {
    draft = DraftedRunbook(name, hosts: nil, known: known, shell: terminal.current.shell)
    hosts = PageHosts(known)
    self.usual = usual
    if let usual { draft.names.reserve(value: usual.group) }
  }

  /// Keeps text as a comment before the next step.
  mutating func note(_ text: String, isWrapped: Bool = false) {
    let hidden: String = draft.secrets.hide(in: text)
    draft.notes.append(isWrapped && !text.has("\n") ? Words.wrapped(hidden, width: 90) : hidden)
  }

  /// Turns the settings that no step has taken up into comments.
  mutating func noteSettings() {
    for line in settings { note(line) }
    settings = []
  }

  /// Takes note of what the text suggests about the place of commands.
  mutating func hear(_ text: String) {
    let isRemote: Bool = usual != nil || terminal.current.login != nil
    let isGroup: Bool = usual != nil && terminal.current.login == nil
    for sentence in Prose(draft.secrets.hide(in: text)).sentences {
      for place in Place.suggested(
        by: sentence, known: hosts.known, isRemote: isRemote, isGroup: isGroup)
      {
        hints.add(sentence, about: place)
      }
    }
  }

  /// The words after a section's last command may be meant for it, or for the next section.
  mutating func endSection() {
    noteSettings()
    var rest: PlaceHints = hints
    if let last { draft.steps[last.index].hints += rest.take(for: last.command) }
    hints.endSection()
    (last, lead) = (nil, [])
  }

  /// Asks whether the following steps are wanted, and makes them depend on the answer.
  mutating func add(question: String) {
    add(manual: question)
    draft.steps[draft.steps.count - 1].instruction = draft.secrets.hide(in: question)
    let name: String = draft.names.value("do " + draft.secrets.hide(in: question))
    draft.steps[draft.steps.count - 1].decision = name
    condition = name
    // The rollback is a run of its own, which has to be told the answer.
    let step: String = draft.steps[draft.steps.count - 1].name
    draft.inputs.append(
      .init(name: name, origin: "The answer to \(step) in the procedure.", isDecision: true))
  }

  /// - Parameter reason: why code is not automated; empty for a sentence.
  mutating func add(manual text: String, reason: String = "", name: String? = nil) {
    let words: String = reason.isEmpty ? text : title ?? text
    let name: String = name ?? stepName(for: words, otherwise: "by-hand")
    var step = DraftedRunbook.Step(name: name, kind: .byHand(reason), command: "")
    step.instruction = instruction(
      text, isCode: reason != "", isWarning: reason == CodeBlockReader.warned)
    if reason != "" { last = nil }
    noteSettings()
    append(step)
  }

  mutating func add(
    command written: String, prompt: CodeBlockReader.Prompt? = nil, isScript: Bool = false
  ) {
    if let prompt { hear(prompt) }
    let placeholders: Placeholders = Placeholders(written)
    let moves: [String] = written.lines.filter { TypedShell.moves(in: $0) > 0 }
    defer { terminal.current.moves += moves }
    if written.prefixMatch(of: /cd +[\/~$"<]/) != nil, condition == nil {
      let target: String = written.words[1].filter { $0 != "\"" && $0 != ";" }
      hints.settle(.directory, at: target, known: hosts.known)
      terminal.current.moves = []
    }
    if let reason = doubt(written, placeholders) {
      let name: String = TypedCommand(draft.secrets.hide(in: placeholders.masked)).name
      add(manual: written, reason: reason, name: draft.names.step(name))
      if !moves.isEmpty, terminal.current.opener == nil { terminal.current.shell.losePlace() }
      return
    }
    let command: String = withoutAlternatives(placeholders.replaced { input($0, origin: $1) })
    defineVariables(of: command)
    let shown: String = instruction(written, isCode: true)
    guard var step = step(command, isScript: isScript) else {
      return settings.append(written)
    }
    step.instruction = shown
    step.isTest = isVerification
    if let condition { step.before = step.before.map { TypedShell.unguarded($0, by: condition) } }
    let session: PageTerminal.Session = terminal.current
    if step.hosts == nil {
      step.hosts = session.login.map { hosts.selection($0, &draft.names) } ?? usual
      let user: String? = Self.services.contains(prompt?.user) ? prompt?.user : nil
      step.user = step.user ?? session.user ?? user ?? session.login.flatMap(hosts.user)
    }
    let doubts: [String] = prompt?.host == nil ? terminal.doubts(under: condition) : []
    if !step.isByHand {
      step.hints = hints.take(for: written) + doubts.map { draft.secrets.hide(in: $0) }
    }
    last = step.isByHand ? nil : (draft.steps.count, written)
    settings.removeAll(where: step.before.contains)
    noteSettings()
    append(step)
  }

  private static let services: [String?] = ["mysql", "oracle", "postgres", "redis", "root"]

  /// What a prompt shows, and a step can't follow, is a suggestion too.
  private mutating func hear(_ prompt: CodeBlockReader.Prompt) {
    guard let host = prompt.host else { return }
    let (login, known) = (terminal.current.login, hosts.known)
    let users: [String?] = [nil, terminal.current.user, login?.user, known.users[host]]
    hints.settle(.host, at: host, known: known)
    if host != login?.host, known.host(host) == nil { hints.add(prompt.text, about: .host) }
    if !(users + Self.services).contains(prompt.user) { hints.add(prompt.text, about: .user) }
    // `[ada@db-1 app]$` shows only the end of the path.
    if prompt.directory == nil, prompt.text.has("]") { hints.add(prompt.text, about: .directory) }
  }

  /// A name is made of the text's words, which must not include a password.
  private mutating func stepName(for text: String, otherwise: String) -> String {
    let hidden: String = draft.secrets.hide(in: text)
    return draft.names.step(for: hidden, otherwise: otherwise)
  }

  private mutating func append(_ new: DraftedRunbook.Step) {
    var step: DraftedRunbook.Step = new
    (step.phases, step.condition, step.notes) = (phases, condition, draft.notes)
    if step.decision == nil, step.kind != .byHand("") { unread = [:] }
    if step.command != "" { (step.title, title) = (title.map { draft.secrets.hide(in: $0) }, nil) }
    draft.notes = []
    draft.steps.append(step)
  }

  /// The text for a person, after the page's words that lead to it, its place and the settings that it depends on.
  private mutating func instruction(_ text: String, isCode: Bool, isWarning: Bool = false) -> String
  {
    var lines: [String] = lead
    for words in Place.allCases.compactMap({ hints.latest[$0] }) + terminal.doubts(under: condition)
    {
      let said: String = (lines + [text]).flatMap(\.words).joined(separator: " ")
      if !said.has(String(words.dropLast())) { lines.insert("Earlier: " + words, at: 0) }
    }
    let session: PageTerminal.Session = terminal.current
    let hasCode: Bool = isCode || text.has("`")
    let setup: [String] = session.shell.lines(shownBefore: text, inPlace: session.opener == nil)
      .filter { hasCode || !$0.hasPrefix("export ") }
    let isUsual: Bool = hasCode && session.login == nil && hints.latest[.host] == nil
    let place: String = (usual.flatMap { isUsual ? " on " + $0.group : nil } ?? "") + terminal.place
    let heading: String = isWarning ? "The page warns against" : "By hand"
    if isCode || place != "" || setup != [] {
      lines.append(heading + (place == "" ? ":" : ",\(place):"))
    }
    return (lines + setup + [text]).map { draft.secrets.hide(in: $0) }.joined(separator: "\n")
  }

  /// Nil if the command only changes the shell's state.
  private mutating func step(_ command: String, isScript: Bool) -> DraftedRunbook.Step? {
    let assignment: String = String(command.trimmingPrefix("export "))
    let captured: String? = TypedShell.captured(assignment)?.name
    terminal.current.shell.condition = condition
    defer { terminal.current.shell.condition = nil }
    // An output is journaled, so each step that needs a password fetches it again.
    if let captured, TypedSecrets.isSecret(name: captured) {
      terminal.current.shell.assign(captured, draft.secrets.hide(in: assignment))
      if assignment != command { _ = terminal.current.shell.take("export " + captured) }
      return nil
    }
    let count: Int = draft.steps.count
    draft.shell = terminal.current.shell
    // Any other command that gives a value runs once, not before each later step.
    draft.add(captured == nil ? command : assignment, isScript: isScript)
    let step: DraftedRunbook.Step? = draft.steps.count > count ? draft.steps.removeLast() : nil
    if let captured, let output = step?.output {
      if assignment != command { draft.add("export " + captured) }
      // The rollback is a run of its own, which has to be told the value.
      draft.inputs.append(
        .init(name: output, origin: "The value of $\(captured) in the procedure."))
    }
    terminal.current.shell = draft.shell
    return step
  }

  /// Why the command can't run as it is written.
  private func doubt(_ command: String, _ placeholders: Placeholders) -> String? {
    if terminal.current.opener != nil { return "it runs in a shell that a step can't enter" }
    if !TypedCommand(command).isText { return "it contains unsupported characters" }
    if !placeholders.areReplaceable { return "its quoted here-document has a placeholder" }
    let outer: String = TypedShell.outer(placeholders.masked.lines[0])
    if outer.has(anyOf: "“”‘’–—") { return "it has typographic quotes or dashes" }
    let words: [String] = outer.words
    if words.contains(where: {
      ["...", "…", "[...]"].contains($0) || $0.hasPrefix("[-")
        || $0.has("XXX") && words[0] != "mktemp"
    }) {
      return "the page leaves part of it open"
    }
    if command.hasPrefix("<") || command.hasPrefix("{{") {
      return "the page leaves the command open"
    }
    let program: String = words.first { $0 != "sudo" } ?? ""
    let stops: Set<String> = ["halt", "kexec", "poweroff", "reboot", "shutdown"]
    if terminal.current.login == nil, usual == nil,
      stops.contains(program) || program == "systemctl" && words.contains(where: stops.contains)
    {
      return "it would stop this machine"
    }
    let isInteractive: Bool =
      ["read", "passwd", "alias", "$EDITOR", "fdisk"].contains(program) && !words.contains("-l")
      || program == "crontab" && words.contains("-e")
      || words.prefix(6).contains { $0 == "edit" || $0 == "port-forward" || $0 == "edit-config" }
      || words.contains("get") && words.contains { $0 == "-w" || $0 == "--watch" }
    return isInteractive ? "it is interactive" : nil
  }

  // MARK: - Inputs

  private mutating func input(_ label: String, origin: String) -> String {
    let key: [String] = label.lowercased().split { !$0.isLetter && !$0.isNumber }.map(String.init)
    if let name = inputs[key] { return name }
    let name: String = draft.names.value(label)
    inputs[key] = name
    draft.inputs.append(.init(name: name, origin: "The page's \(origin)."))
    return name
  }

  /// A second value for a variable that nothing has read is an alternative, so the operator chooses.
  private mutating func withoutAlternatives(_ command: String) -> String {
    let line: String = String(command.trimmingPrefix("export "))
    for name in QuotedCode(command).variables { unread[name] = nil }
    guard condition == nil, let (name, value) = TypedShell.assignment(line),
      !TypedShell.substitutes(value)
    else { return command }
    if unread[name, default: value] == value {
      unread[name] = value
      return command
    }
    let input: String = input(name, origin: "$\(name), for which it gives several values")
    return (line == command ? "" : "export ") + "\(name)=\"${\(input)}\""
  }

  /// Makes an input of each variable that the command reads and that nothing has set.
  private mutating func defineVariables(of command: String) {
    let words: [String] = command.identifiers
    for (name, hasFallback) in QuotedCode(command).reads where !hasFallback {
      let isSetHere: Bool =
        TypedShell.assignment(command) == nil && Self.assigns(name, in: command)
        || command.has("for \(name) ")
        || words.indices.contains { words[$0] == "read" && words[$0...].prefix(8).contains(name) }
      guard !isSetHere, !terminal.current.shell.defines(name), !Self.isStandard(name),
        !draft.inputs.contains(where: { $0.name == name })
      else { continue }
      let input: String = input(name, origin: "$" + name)
      if input != name { terminal.current.shell.set(name, "\(name)=$\(input)") }
    }
  }

  /// `--name=$name` and `-e NAME=$NAME` assign nothing.
  private static func assigns(_ name: String, in command: String) -> Bool {
    command.split { ";&|\n({".contains($0) }.contains { part in
      part.words.first { !["do", "then", "else", "local", "export"].contains($0) }?
        .hasPrefix(name + "=") ?? false
    }
  }

  private static func isStandard(_ name: String) -> Bool {
    name == "_" || name.hasPrefix("BASH") || name == "PIPESTATUS"
      || name == name.uppercased() && ShellCode.foreignVariables("echo $" + name).isEmpty
  }
}
