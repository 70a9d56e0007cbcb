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
    var needsBash = false
    /// The shellcheck codes to disable, for each piece of code.
    var silenced: [String: Set<String>] = [:]

    var isByHand: Bool { if case .byHand = kind { true } else { false } }
  }

  let name: String
  /// What the steps run on; nil for this machine.
  let hosts: KnownHosts.Selection?
  var steps: [Step] = []
  private var secrets = TypedSecrets()
  private var shell: TypedShell
  private let known: KnownHosts

  init(_ name: String, hosts: KnownHosts.Selection?, known: KnownHosts, shell: TypedShell) {
    self.name = name
    self.hosts = hosts
    self.known = known
    self.shell = shell
  }

  // MARK: - From commands

  /// - Parameters:
  ///   - isWanted: false for a command that does not become a step but may change the shell's state.
  ///   - doubt: why the command may have been misread. It then becomes a manual step.
  mutating func add(_ typed: String, isWanted: Bool = true, doubt: String? = nil) {
    var command = secrets.hide(in: typed)
    // A here-document has its own quoting, in which the variable would not give the password.
    let hasPasswordInBody =
      typed.contains("<<") && typed.drop { $0 != "\n" } != command.drop { $0 != "\n" }
    if let reason = doubt ?? (hasPasswordInBody ? "its here-document contains a password" : nil) {
      if TypedShell.moves(in: command.replacing("\\n", with: "\n")) > 0 { shell.losePlace() }
      let name = unused(TypedCommand(command).name)
      if isWanted { steps.append(Step(name: name, kind: .byHand(reason), command: command)) }
      return
    }
    while let rest = shell.take(command) { command = rest }
    let last = TypedShell.lastMove(command)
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
      let output = variable.lowercased()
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
    if words.needsPerson {
      step.kind = .byHand("it is interactive")
    } else if words.endsOneProcess {
      step.kind = .byHand("the process id differs each time")
    } else if !words.isText {
      step.kind = .byHand("it contains unsupported characters")
    } else if let before {
      step.before = before
      if words.isReadOnly { step.kind = .looks }
      step.needsBash = words.isOfBash
      if let (user, rest) = words.asUser { (step.user, step.command) = (user, rest) }
    } else {
      step.kind = .byHand("its working directory is unknown")
    }
    step.name = unused(words.name)
    steps.append(step)
  }

  /// Stores the user's answer as the check or the rollback of a step.
  mutating func answer(
    _ text: String?, for field: WritableKeyPath<Step, String?>, of index: Int
  ) {
    steps[index][keyPath: field] = text.map { secrets.hide(in: $0) }
    if let text, TypedCommand(text).isOfBash { steps[index].needsBash = true }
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

  /// Whether a step runs in a directory that the history does not record.
  var needsStart: Bool {
    steps.contains { !$0.isByHand && $0.before.joined().contains("${\(TypedShell.startInput):") }
  }

  private func unused(_ name: String) -> String {
    var result = name
    var number = 1
    while steps.contains(where: { $0.name == result }) {
      number += 1
      result = "\(name)-\(number)"
    }
    return result
  }

  // MARK: - To text

  var text: String {
    let body = steps.map(text).joined(separator: "\n")
    let title = name.prefix(1).uppercased() + name.dropFirst().replacing("-", with: " ")
    let code = steps.filter { !$0.isByHand }.map(text).joined()
    let secrets = secrets.all.filter { code.contains("${\($0)}") }
      .map { "  secret \($0) from prompt\n" }
    var declarations = needsStart ? ["input \(TypedShell.startInput): string"] : []
    for line in ([hosts] + steps.map(\.hosts)).compactMap({ $0?.declarations }).joined()
    where !declarations.contains(line) {
      declarations.append(line)
    }
    return "runbook \(name) \"\(title)\" {\n"
      + declarations.map { "  \($0)\n" }.joined() + secrets.joined()
      + (declarations.isEmpty && secrets.isEmpty ? "" : "\n") + body + "}\n"
  }

  /// Commands that validate a configuration. If one fails, later steps must not run.
  private static let tests = [
    "nginx -t", "sshd -t", "haproxy -c", "visudo -c", "configtest", "named-checkconf", "nft -c",
    "postfix check", "caddy validate", "bash -n", "sh -n",
  ]

  private func text(_ step: Step) -> String {
    if case .byHand(let reason) = step.kind {
      return """
          // \(reason)
          step \(step.name) {
            confirm "By hand: \(Self.quoted(step.command)). Is it done?"
          }

        """
    }
    var text =
      "  step \(step.name)" + ((step.hosts ?? hosts).map { " on " + $0.group } ?? "")
      + " {\n"
    // A read-only command must not fail the run because of what it finds, unless it validates a
    // configuration.
    let isTest = Self.tests.contains { step.command.contains($0) }
    let ending = step.kind == .looks && step.output == nil && !isTest ? " || true" : ""
    text += "    run " + code(step.command, step, ending: ending)
    if let output = step.output { text += "    output \(output)\n" }
    if let check = step.check {
      let code = code(check, step, ending: " || exit 1")
      // Nothing may follow a fence on its line.
      text += "    check " + (code.hasPrefix("```") ? code : String(code.dropLast()) + " ")
      text += "within 30s\n"
    }
    if let undo = step.undo {
      text += "    rollback " + code(undo, step)
    } else if step.kind == .looks {
      text += "    no rollback \"read-only\"\n"
    } else {
      text += "    no rollback \"rollback not written yet\"\n"
    }
    if let user = step.user { text += "    as \"\(user)\"\n" }
    return text + "  }\n"
  }

  private func code(_ command: String, _ step: Step, ending: String = "") -> String {
    var lines = step.needsBash ? ["#!/usr/bin/env bash"] : []
    if let codes = step.silenced[command] {
      lines.append("# shellcheck disable=" + codes.sorted().joined(separator: ","))
    }
    // Match the default `sh -eu`, so that nothing runs after a failed `cd`.
    if step.needsBash, !step.before.isEmpty { lines.append("set -eu") }
    lines += step.before
    lines.append(command + (command.contains("\n") ? "" : ending))
    let isShort = lines.count == 1 && !lines[0].contains { $0 == "`" || $0 == "\n" }
    return isShort ? "`\(lines[0])`\n" : "```\n\(lines.joined(separator: "\n"))\n```\n"
  }

  /// The beginning of a command as a string of the language.
  private static func quoted(_ command: String) -> String {
    let lines = command.split(separator: "\n")
    let first = Printable.text(lines.first?.prefix(200) ?? "")
    return first.replacing("\\", with: "\\\\").replacing("\"", with: "\\\"")
      .replacing("$", with: "$$") + (first.count < command.count ? " …" : "")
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
      let found = try directory.compile(source).diagnostics + CheckCommand.review([source])
      let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
      var hasChanged = false
      for diagnostic in found where mend(diagnostic, lines) { hasChanged = true }
      if hasChanged { continue }
      let mistakes = found.filter(\.isError)
      if !mistakes.isEmpty { throw .mistakes(mistakes) }
      return text
    }
  }

  /// Tries to fix the step that a diagnostic points to. Returns false if it can't.
  private mutating func mend(_ diagnostic: Diagnostic, _ lines: [Substring]) -> Bool {
    guard let line = diagnostic.origin?.line,
      let header = lines.prefix(line).last(where: { $0.hasPrefix("  step ") }),
      let index = steps.firstIndex(where: { $0.name == header.split(separator: " ")[1] }),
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
    guard diagnostic.isError else { return false }
    if diagnostic.code == .shellSyntax, !step.needsBash {
      steps[index].needsBash = true
    } else {
      steps[index].kind = .byHand(Printable.text(diagnostic.summary))
    }
    return true
  }

  /// The first error in a step after the user has added code to it; nil if there is none.
  func problem(
    of index: Int, in directory: RunbookDirectory, as file: String
  ) throws(CommandError) -> String? {
    var draft = self
    draft.steps = [steps[index]]
    let source = SourceFile(name: file, text: draft.text)
    let found = try directory.compile(source).diagnostics + CheckCommand.review([source])
    return found.first(where: \.isError).map { $0.summary + ($0.help.map { "; " + $0 } ?? "") }
  }
}
