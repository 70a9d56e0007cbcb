import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookLanguage
import RunbookReport

/// A runbook made of commands that somebody typed.
///
/// Every step has its own shell, so shell state such as a `cd` is repeated before each later command.
struct DraftedRunbook {
  struct Step {
    enum Kind: Equatable {
      case looks, changes
      /// A manual step, with the reason why it can't be automated.
      case byHand(String)
    }
    var name: String
    var kind: Kind
    var command: String
    /// The target user of `sudo`.
    var user: String?
    /// The output that the command gives: `name=$(command)`.
    var output: String?
    /// Earlier commands that set up the shell: `cd`, `export`, variables.
    var before: [String] = []
    /// The commands that check the step and undo it.
    var check: String?
    var undo: String?
    /// The step's hosts, if they differ from the runbook's.
    var hosts: KnownHosts.Selection?
    /// Whether the site's shell can't run the code as it was typed.
    var needsBash = false
    /// Whether a read-only command stops the run if it fails.
    var isTest: Bool = false
    /// The shellcheck codes to disable, for each piece of code.
    var silenced: [String: Set<String>] = [:]
    var title: String?
    /// The phases around the step, from the outermost.
    var phases: [Phase] = []
    /// Lines of comment before the step.
    var notes: [String] = []
    /// All that a person is shown if the step is manual; nil for the beginning of the command.
    var instruction: String?
    /// The earlier answers, joined by `and`, without which the step is skipped.
    var condition: String?
    /// The name of the answer, if the step asks whether others are wanted.
    var decision: String?
    /// The words of the page that suggest another host, user or directory.
    var hints: [String] = []

    var isByHand: Bool { if case .byHand = kind { true } else { false } }
  }

  struct Phase: Equatable {
    var name: String
    var title: String
  }

  /// A value that the operator supplies. It is declared if code reads it.
  struct Input {
    var name: String
    /// What it stands for.
    var origin: String
    /// Whether it is a yes or no, not a text.
    var isDecision: Bool = false

    var isSecret: Bool {
      !isDecision && (TypedSecrets.isSecret(name: name) || CredentialName.fits(name))
    }
  }

  var name: String
  var title: String?
  var inputs: [Input] = []
  /// Lines of comment after the last step.
  var notes: [String] = []
  /// What the steps run on; nil for this machine.
  let hosts: KnownHosts.Selection?
  var steps: [Step] = []
  var secrets = TypedSecrets()
  var shell: TypedShell
  var names: DraftNames
  let known: KnownHosts
  /// The `exec` that it repeats. That needed no bash on its hosts.
  var command: AdHocCommand?

  init(_ name: String, hosts: KnownHosts.Selection?, known: KnownHosts, shell: TypedShell) {
    self.name = name
    self.hosts = hosts
    self.known = known
    self.shell = shell
    names = DraftNames(values: known.siteNames)
  }

  // MARK: - From commands

  /// - Parameters:
  ///   - isWanted: false for a command that does not become a step but may change the shell's state.
  ///   - doubt: why the command may have been misread. It then becomes a manual step.
  mutating func add(_ typed: String, isWanted: Bool = true, doubt: String? = nil, isScript: Bool = false) {
    var command = secrets.hide(in: typed)
    // A here-document has its own quoting, in which the variable would not give the password.
    let hasPasswordInBody =
      typed.contains("<<") && typed.drop { $0 != "\n" } != command.drop { $0 != "\n" }
    if let reason = doubt ?? (hasPasswordInBody ? "its here-document contains a password" : nil) {
      let name = isWanted ? names.step(TypedCommand(command).name) : ""
      let before: [String] = shell.lines(before: command) ?? []
      let step: Step = Step(name: name, kind: .byHand(reason), command: command, before: before)
      if isWanted { steps.append(step) }
      if TypedShell.moves(in: command.replacing("\\n", with: "\n")) > 0 { shell.losePlace() }
      return
    }
    while !isScript, let rest = shell.take(command) { command = rest }
    let last = isScript ? nil : TypedShell.lastMove(command)
    command = last?.first ?? command
    let losesPlace = TypedShell.moves(in: command) > 0
    defer {
      if losesPlace { shell.losePlace() }
      _ = last.flatMap { shell.take($0.move) }
    }
    if command.isEmpty || !isWanted { return }
    var step = Step(name: "", kind: .changes, command: command)
    var before = shell.lines(before: command)
    if let (variable, inner) = TypedShell.captured(command) {
      let output = names.value(variable)
      (step.output, step.command) = (output, inner)
      if variable != output { shell.set(variable, "\(variable)=$\(output)") }
    }
    var words = TypedCommand(step.command)
    if let remote = words.remote {
      words = TypedCommand(remote.command)
      if !words.needsPerson, let host = known.selection(ofLogin: remote.login) {
        (step.hosts, step.command) = (host, remote.command)
        // The local shell's state does not apply on the remote host.
        before = []
      } else if !words.needsPerson {
        words = TypedCommand(step.command)
      }
    }
    step.before = before ?? []
    if words.needsPerson {
      step.kind = .byHand("it is interactive")
    } else if words.endsOneProcess {
      step.kind = .byHand("the process id differs each time")
    } else if !words.isText || before?.allSatisfy({ TypedCommand($0).isText }) == false {
      step.kind = .byHand("it contains unsupported characters")
    } else if before != nil {
      if words.isReadOnly { step.kind = .looks }
      if let (user, rest) = words.asUser { (step.user, step.command) = (user, rest) }
    } else {
      step.kind = .byHand("its working directory is unknown")
    }
    step.name = names.step(words.name)
    steps.append(step)
  }

  /// Stores the user's answer as the check or the rollback of a step.
  mutating func answer(
    _ text: String?, for field: WritableKeyPath<Step, String?>, of index: Int
  ) {
    steps[index][keyPath: field] = text.map { secrets.hide(in: $0) }
  }

  /// Variables that the steps read but do not set. They came from the shell in which the commands were typed.
  var foreignVariables: [String] {
    var found: [String] = []
    for step in steps where !step.isByHand {
      let code = step.before + [step.command, step.check ?? "", step.undo ?? ""]
      found += ShellCode.foreignVariables(code.joined(separator: "\n")).filter {
        !found.contains($0)
      }
    }
    return found
  }

  /// What the author must decide before the draft runs.
  var choices: [String] {
    var seen: Set<String> = []
    return steps.flatMap { step in
      step.hints.filter { seen.insert($0).inserted }.map {
        "where \(step.name) and the steps after it run. The page says: "
          + Printable.words(of: Printable.text($0), width: 400)
      }
    }
  }

  /// Whether a step runs in a directory that the history does not record.
  var needsStart: Bool {
    steps.contains { !$0.isByHand && $0.before.joined().contains("${\(TypedShell.startInput):") }
  }

  // MARK: - Until it has no mistakes

  /// The formatted text, fixed until it has no errors or warnings. Commands that can't be fixed
  /// become manual steps.
  mutating func mended(
    as file: String, in directory: RunbookDirectory
  ) throws(CommandError) -> String {
    while true {
      let draft = SourceFile(name: file, text: text)
      let text = Formatter.format(draft).text ?? text
      let source = SourceFile(name: file, text: text)
      let found = try directory.compile(source).diagnostics + ShellReview.localDiagnostics(of: [source])
      let lines: [String] = text.lines
      let starts: [Int] = Self.stepStarts(in: lines).suffix(steps.count)
      var hasChanged = false
      for diagnostic in found where mend(diagnostic, lines, starts) { hasChanged = true }
      if hasChanged { continue }
      let mistakes = found.filter(\.isError)
      if !mistakes.isEmpty { throw .mistakes(mistakes) }
      return text
    }
  }

  /// The index of each step's first line.
  private static func stepStarts(in lines: [String]) -> [Int] {
    var isInFence: Bool = false
    return lines.indices.filter { index in
      let line: String = CommandList.trimmed(lines[index])
      if line.utf8.starts(with: "//".utf8) { return false }
      if isInFence ? line == "```" : line.hasSuffix(" ```") { isInFence.toggle() }
      return !isInFence && line.hasPrefix("step ")
    }
  }

  /// Tries to fix the step that a diagnostic points to. Returns false if it can't.
  private mutating func mend(_ diagnostic: Diagnostic, _ lines: [String], _ starts: [Int]) -> Bool {
    guard let line = diagnostic.origin?.line, lines.indices.contains(line - 1),
      let index = starts.lastIndex(where: { $0 < line }), steps.indices.contains(index),
      !steps[index].isByHand
    else { return false }
    let step = steps[index]
    if diagnostic.code == .shellcheck {
      let words = diagnostic.help?.split { !$0.isLetter && !$0.isNumber } ?? []
      let codes = [step.check, step.undo].compactMap(\.self)
      let place = codes.first { code in
        lines[line - 1].contains(code.prefix { $0 != "\n" })
      }
      guard let name = words.first(where: { $0.hasPrefix("SC") }) else { return false }
      return steps[index].silenced[place ?? step.command, default: []].insert(String(name)).inserted
    }
    let isOfShell: Bool = [.shellSyntax, .bashSyntax].contains(diagnostic.code)
    if isOfShell, known.siteSelectsShell || command != nil, !step.needsBash {
      steps[index].needsBash = true
    } else if diagnostic.code == .lostErrexit, let start = HandedScript(in: step.command)?.firstLine {
      let bytes: [UInt8] = Array(step.command.utf8)
      steps[index].command = String(decoding: bytes[..<start] + "set -e\n".utf8 + bytes[start...], as: UTF8.self)
    } else {
      guard diagnostic.isError else { return false }
      steps[index].kind = .byHand(Printable.text(diagnostic.summary))
    }
    return true
  }

  /// The first error in a step after the user has added code to it; nil if there is none.
  func problem(
    of index: Int, in directory: RunbookDirectory, as file: String
  ) throws(CommandError) -> String? {
    var draft = self
    draft.steps = steps[..<index].filter { $0.output != nil || $0.decision != nil } + [steps[index]]
    draft.steps[draft.steps.count - 1].needsBash = known.siteSelectsShell
    let source = SourceFile(name: file, text: draft.text)
    let found = try directory.compile(source).diagnostics + ShellReview.localDiagnostics(of: [source])
    return found.first(where: \.isError).map { $0.summary + ($0.help.map { "; " + $0 } ?? "") }
  }
}
