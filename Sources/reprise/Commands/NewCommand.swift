import ArgumentParser
import Glibc
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// `reprise new NAME`
struct NewCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "new", abstract: "Create a runbook, optionally from shell history.",
    discussion: """
      reprise new restart-app                            prompts for commands and hosts
      fc -ln -20 | reprise new restart-app --from -      from the last 20 commands
      reprise new restart-app --from notes.sh --on db    from a file, on the group db

      Prompts for each command's check and rollback. Enter skips a question and Ctrl-D skips the \
      rest. Without a terminal, or with --yes, there are no prompts. Gaps are marked in the \
      runbook and listed at the end.

      An interactive command, such as an editor, becomes a manual step with a confirmation. Values \
      that look like passwords are not saved: the runbook prompts for them. Review it before you \
      share it.
      """)

  static let isOutputOnly = false

  @Argument(help: "Lower-case letters, digits and `-`; or a path that ends in .runbook.")
  var name: String
  @Option(help: ArgumentHelp("Commands to turn into steps; - is standard input.", valueName: "file"))
  var from: String?
  @Option(
    help: ArgumentHelp("A group or hosts of the inventory, or all.", valueName: "hosts"))
  var on: String?
  @Flag(name: .customLong("yes"), help: "Don't prompt.") var asksNothing = false
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws(CommandError) -> ExitStatus {
    let (directory, file) = try target()
    let list = try from.map { (source) throws(CommandError) in try commands(of: source) }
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
    for index in draft.steps.indices where draft.steps[index].kind == .changes {
      try ask(about: index, of: &draft, &person, directory, file)
    }
    let text = try draft.mended(as: file, in: directory)
    if directory.path != "", !TextFile.exists(directory.path) {
      guard mkdir(directory.path, 0o777) == 0 else {
        throw .output(reason: "\(directory.path): " + String(cString: strerror(errno)))
      }
      Output.error.write(
        "\(directory.path) was created; its runs are stored in state/ beside it.\n")
    }
    try TextFile.create(text, at: file)
    tell(draft, file, known, isExample: typed == nil)
    if let caution = list?.caution { Output.error.write("warning: \(caution)\n") }
    return .done
  }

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
    let around = place.directory == BuiltInRunbooks.directory ? "runbooks" : place.directory
    let file = isPath ? name : Path.join(around, own + ".runbook")
    if TextFile.exists(file) {
      throw .usage("\(file) already exists", help: "edit it, or choose another name")
    }
    return (RunbookDirectory(of: file), file)
  }

  private static let nothing = CommandError.usage(
    "there are no commands to turn into steps",
    help: "the last 20 of this shell: `fc -ln -20 | reprise new NAME --from -`")

  private func commands(of source: String) throws(CommandError) -> CommandList {
    let list = try CommandList(
      TextFile.read(source == "-" ? "/dev/stdin" : source),
      shell: source == "-" ? Terminal.environment("SHELL").map(Path.name) : nil)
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
    while commands.count < CommandList.limit, let command = person?.ask(question) {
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
    while let answer = person?.ask("Which commands should it include? For example 3-7 9; Enter for all.") {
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
        person?.say(ErrorText(commands: common.commands, style: .plain).text(error))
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

  // MARK: - What became of it

  @MainActor private func tell(
    _ draft: DraftedRunbook, _ file: String, _ known: KnownHosts, isExample: Bool
  ) {
    let isFound = !name.hasSuffix(".runbook") && place.directoryOption == nil
    let run =
      "reprise run " + (isFound ? name : Commands.quoted(file))
      + (draft.needsStart ? " --input \(TypedShell.startInput)=DIR" : "")
    Output.standard.write(
      "\(file) has \(Words.count(draft.steps.count, "step")). Review it, then:  \(run)\n")
    var open: [String] = []
    if isExample { open.append("what it should do: its only step is an example") }
    let steps = draft.steps.filter { $0.kind == .changes }
    let names = { (steps: [DraftedRunbook.Step]) in Words.list(steps.map(\.name)) }
    let unchecked = steps.filter { $0.check == nil }
    if !unchecked.isEmpty {
      open.append("how to verify it (`check`): " + names(unchecked))
    }
    let undone = steps.filter { $0.undo == nil }
    if !undone.isEmpty { open.append("how to undo it (`rollback`): " + names(undone)) }
    if !draft.foreignVariables.isEmpty {
      open.append(
        "what is defined only in your shell, such as \(Words.list(draft.foreignVariables.map { "$" + $0 })): set it in the "
          + "step, or make it an `input`")
    }
    let byHand = draft.steps.filter { $0.isByHand }
    if !byHand.isEmpty { open.append("manual steps that ask for confirmation: " + names(byHand)) }
    for step in byHand {
      let words = step.command.split(separator: " ")
      guard words.count == 2, words[0] == "ssh" else { continue }
      let isKnown = known.selection(ofLogin: String(words[1])) != nil
      let host =
        isKnown
        ? words[1].split(separator: "@").last.map { " --on " + Commands.quoted(String($0)) } ?? ""
        : ""
      open.append(
        "what was typed there:  ssh \(Commands.quoted(String(words[1]))) 'tail -n 20 ~/.bash_history' | "
          + "reprise new NAME --from -" + host)
    }
    let remote = draft.steps.filter { !$0.isByHand && $0.command.hasPrefix("ssh ") }
    if !remote.isEmpty {
      open.append(
        "what calls `ssh` from here: \(names(remote)). Add its host to the inventory, then write the step with "
          + "`on` and without `ssh`")
    }
    if !open.isEmpty {
      Output.error.write("Still to fill in:\n" + open.map { "  \($0)\n" }.joined())
    }
    if draft.hosts == nil, known.hosts.isEmpty {
      let inventory = Path.join(Path.directory(of: file), "servers.tsv")
      Output.error.write(
        """
        It runs on this machine. To use other hosts, list them in \(inventory), tab-separated:
          name    address
          web-1   10.0.0.11
        and create a runbook with `reprise new NAME --on all`.

        """)
    }
  }
}

extension String {
  fileprivate func leftPadded(to width: Int) -> String {
    String(repeating: " ", count: max(0, width - count)) + self
  }
}
