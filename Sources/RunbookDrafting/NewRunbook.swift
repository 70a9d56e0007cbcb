import Glibc
import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// The work of `reprise new`: reads commands or a page, asks the author, and writes the draft.
package struct NewRunbook {
  private let name: String
  private let from: String?
  private let on: String?
  private let asksNothing: Bool
  private let runbooks: String?
  private let commands: Commands

  /// The arguments are those of the command line; `runbooks` is nil without `--runbooks`.
  package init(
    name: String, from: String?, on: String?, asksNothing: Bool, runbooks: String?,
    commands: Commands
  ) {
    self.name = name
    self.from = from
    self.on = on
    self.asksNothing = asksNothing
    self.runbooks = runbooks
    self.commands = commands
  }

  @MainActor package func create() throws(CommandError) {
    let (directory, file) = try target()
    let source: SourceFile? = try from.map { (path) throws(CommandError) in
      try TextFile.read(path == "-" ? "/dev/stdin" : path)
    }
    if let source, MarkdownPage.recognizes(source) {
      return try draft(from: MarkdownPage(source), directory, file)
    }
    let list = try source.map { (source) throws(CommandError) in try commandList(of: source) }
    var typed = list?.commands
    var person = asksNothing ? nil : Questions(isInputTaken: from == "-")
    let known = KnownHosts(directory)

    var wanted = Set(0..<max(1, typed?.count ?? 1))
    if typed == nil {
      typed = asked(&person)
      if let typed { wanted = Set(typed.indices) }
    } else if let all = typed {
      wanted = chosen(of: all, &person)
    }
    // Commands like `ssh web-1 reboot` already name their hosts, so don't ask.
    let isSaid = typed.map { all in wanted.allSatisfy { all[$0].hasPrefix("ssh ") } } ?? false
    let selection = isSaid && on == nil ? nil : try hosts(known, &person)
    var draft = DraftedRunbook(
      Path.name(of: String(file.dropLast(".runbook".count))), hosts: selection, known: known,
      shell: shell(for: list, isLocal: selection == nil))
    for (index, command) in (typed ?? ["uname -a"]).enumerated() {
      draft.add(command, isWanted: wanted.contains(index), doubt: list?.doubts[command])
    }
    if draft.steps.isEmpty { throw Self.nothing }
    try finish(&draft, &person, directory, file, isExample: typed == nil)
    if let caution = list?.caution { Output.error.write("warning: \(caution)\n") }
  }

  @MainActor package func create(repeating run: RunState) throws(CommandError) {
    let (directory, file) = try target()
    var person = asksNothing ? nil : Questions(isInputTaken: false)
    var draft = try DraftedRunbook(
      Path.name(of: String(file.dropLast(".runbook".count))), repeating: run,
      known: KnownHosts(directory))
    try finish(&draft, &person, directory, file, isExample: false)
  }

  @MainActor private func finish(
    _ draft: inout DraftedRunbook, _ person: inout Questions?, _ directory: RunbookDirectory,
    _ file: String, isExample: Bool
  ) throws(CommandError) {
    for index in draft.steps.indices where draft.steps[index].kind == .changes {
      try ask(about: index, of: &draft, &person, directory, file)
    }
    let text = try draft.mended(as: file, in: directory)
    try write([(file, text)], in: directory)
    let summary: DraftSummary = DraftSummary(draft: draft, file: file, isFound: isFound)
    summary.write(gaps: summary.gaps(ofHistory: draft.known, isExample: isExample))
    if draft.command == nil { summary.suggestInventory(draft.known) }
  }

  @MainActor private func draft(
    from page: MarkdownPage, _ directory: RunbookDirectory, _ file: String
  ) throws(CommandError) {
    var person: Questions? = asksNothing ? nil : Questions(isInputTaken: from == "-")
    let known: KnownHosts = KnownHosts(directory)
    let drafted: PageDraft = try PageDraft(
      page, name: Path.name(of: String(file.dropLast(".runbook".count))),
      hosts: hosts(known, &person), known: known)
    guard drafted.drafts.contains(where: { !$0.steps.isEmpty }) else {
      throw .usage(
        "the page has no commands and no instructions",
        help: "put commands in code blocks, and other steps in a numbered list")
    }
    let beside: (String) -> String = { Path.join(Path.directory(of: file), $0) }
    var files: [(path: String, text: String)] = []
    var summaries: [DraftSummary] = []
    for var draft in drafted.drafts {
      let path: String = files.isEmpty ? file : beside(draft.name + ".runbook")
      try Self.refuseExisting(path)
      var text: String = try draft.mended(as: path, in: directory)
      if person != nil {
        for index in draft.steps.indices where draft.steps[index].kind == .changes {
          try ask(about: index, of: &draft, &person, directory, path)
        }
        text = try draft.mended(as: path, in: directory)
      }
      files.append((path, text))
      summaries.append(DraftSummary(draft: draft, file: path, isFound: isFound, page: drafted))
    }
    if let (name, rows) = drafted.hosts.file {
      try Self.refuseExisting(beside(name))
      files.append(
        (beside(name), (["name\taddress\tuser\tport"] + rows).map { $0 + "\n" }.joined()))
    }
    try write(files, in: directory)
    for summary in summaries { summary.write(gaps: summary.gapsOfPage) }
  }

  private func write(
    _ files: [(path: String, text: String)], in directory: RunbookDirectory
  ) throws(CommandError) {
    if directory.path != "", !TextFile.exists(directory.path) {
      guard mkdir(directory.path, 0o777) == 0 else {
        throw .output(reason: "\(directory.path): " + String(cString: strerror(errno)))
      }
      Output.error.write(
        "\(directory.path) was created; its runs are stored in state/ beside it.\n")
    }
    for (path, text) in files { try TextFile.create(text, at: path) }
  }

  private static func refuseExisting(_ file: String) throws(CommandError) {
    if TextFile.exists(file) {
      throw .usage("\(file) already exists", help: "edit it, or choose another name")
    }
  }

  /// Whether `reprise run` finds the new runbook by its name.
  private var isFound: Bool { !name.hasSuffix(".runbook") && runbooks == nil }

  /// The file to create: beside the other runbooks, or else in a new `runbooks` directory.
  private func target() throws(CommandError) -> (RunbookDirectory, file: String) {
    let isPath = name.hasSuffix(".runbook")
    let own = isPath ? Path.name(of: String(name.dropLast(".runbook".count))) : name
    let plain = own.lowercased().map { $0.isASCII && ($0.isLetter || $0.isNumber) ? $0 : "-" }
    let fitting = String(plain).split(separator: "-").joined(separator: "-")
    guard own == fitting, own.first?.isLetter ?? false, own != "site" else {
      throw .usage(
        "a runbook can't be called `\(own)`",
        help: "use lower-case letters, digits and `-`"
          + (fitting.first?.isLetter ?? false && fitting != own ? ", such as `\(fitting)`" : ""))
    }
    let directory = runbooks ?? DefaultPlaces.runbooks
    let around = directory == BuiltInRunbooks.directory ? "runbooks" : directory
    let file = isPath ? name : Path.join(around, own + ".runbook")
    try Self.refuseExisting(file)
    return (RunbookDirectory(of: file), file)
  }

  private static let nothing = CommandError.usage(
    "there are no commands to turn into steps",
    help: "the last 20 of this shell: `fc -ln -20 | reprise new NAME --from -`")

  private func commandList(of source: SourceFile) throws(CommandError) -> CommandList {
    let list = try CommandList(
      source, shell: from == "-" ? Terminal.environment("SHELL").map(Path.name) : nil)
    if list.commands.isEmpty { throw Self.nothing }
    return list
  }

  /// The state of the shell before the first command.
  private func shell(for list: CommandList?, isLocal: Bool) -> TypedShell {
    if let format = list?.format, format.isFile || format == .transcript { return .startingAtInput }
    // A listing is the calling shell's history, which led to the current directory.
    let isListing = from == "-" || list?.format == .tabbed || list?.format == .numbered
    return TypedShell(
      before: isListing ? list?.commands ?? [] : [], directory: isLocal ? Path.absolute(".") : nil,
      last: Terminal.environment("OLDPWD"))
  }

  // MARK: - Questions

  /// Asks for commands one by one; nil if none is given.
  private func asked(_ person: inout Questions?) -> [String]? {
    var commands: [String] = []
    var question = "What should it do? Type a command."
    while commands.count < Limits.draftCommands, let command = person?.ask(question) {
      commands.append(command)
      question = "Next command? Enter to finish."
    }
    return commands.isEmpty ? nil : commands
  }

  /// Asks which commands become steps, and returns their indices.
  private func chosen(of commands: [String], _ person: inout Questions?) -> Set<Int> {
    let all = Set(commands.indices)
    guard person != nil else { return all }
    var secrets = TypedSecrets()
    for (index, command) in commands.enumerated() {
      person?.say("\(index + 1)  ".leftPadded(to: 5) + Printable.text(secrets.hide(in: command)))
    }
    if commands.count == 1 { return all }
    while let answer = person?.ask(
      "Which commands should it include? For example 3-7 9; Enter for all.")
    {
      let numbers = answer.split { " ,".contains($0) }.map { part -> ClosedRange<Int>? in
        let ends = part.split(separator: "-", omittingEmptySubsequences: false).map { Int($0) }
        guard let first = ends.first ?? nil, let last = ends.last ?? nil, ends.count < 3,
          1 <= first, first <= last, last <= commands.count
        else { return nil }
        return first...last
      }
      if !numbers.contains(nil) {
        return Set(numbers.compactMap(\.self).joined().map { $0 - 1 })
      }
      person?.say("Numbers from 1 to \(commands.count).")
    }
    return all
  }

  private func hosts(
    _ known: KnownHosts, _ person: inout Questions?
  ) throws(CommandError) -> KnownHosts.Selection? {
    if let on { return try known.selection(on) }
    if known.hosts.isEmpty { return nil }
    while let answer = person?.ask(
      "On which hosts? \(known.list); Enter: on this machine.")
    {
      do throws(CommandError) {
        return try known.selection(answer)
      } catch {
        person?.say(ErrorText(commands: commands, style: .plain).text(error))
      }
    }
    return nil
  }

  /// Asks for the check and the rollback of a step.
  private func ask(
    about index: Int, of draft: inout DraftedRunbook, _ person: inout Questions?,
    _ directory: RunbookDirectory, _ file: String
  ) throws(CommandError) {
    guard person != nil else { return }
    person?.say("\n" + Printable.text(draft.steps[index].command))
    let questions: [(WritableKeyPath<DraftedRunbook.Step, String?>, String)] = [
      (\.check, "Which command checks that it worked? Enter to rely on its exit status."),
      (\.undo, "Which command undoes it? Enter to skip."),
    ]
    for (field, question) in questions {
      while let answer = person?.ask(question) {
        draft.answer(answer, for: field, of: index)
        guard let problem = try draft.problem(of: index, in: directory, as: file) else { break }
        draft.answer(nil, for: field, of: index)
        person?.say(Printable.text(problem))
      }
    }
  }
}

extension String {
  fileprivate func leftPadded(to width: Int) -> String {
    String(repeating: " ", count: max(0, width - count)) + self
  }
}
