import RunbookPlan
import RunbookReport

/// The draft in the runbook language, before it is formatted.
extension DraftedRunbook {
  var text: String {
    let title: String =
      self.title ?? name.prefix(1).uppercased() + name.dropFirst().replacing("-", with: " ")
    let declarations: [String] = self.declarations
    let body: String =
      command?.batchSize.map { "rolling \(hosts?.group ?? "") by \($0) {\n\(self.body)}\n" }
      ?? self.body
    return "runbook \(name) \(title.literal) {\n" + declarations.map { "  \($0)\n" }.joined()
      + (declarations.isEmpty ? "" : "\n") + body + Self.comment(notes) + "}\n"
  }

  /// The inputs that code reads and no step provides.
  var usedInputs: [Input] {
    let provided: Set<String> = Set(
      steps.compactMap { $0.isByHand ? $0.decision ?? Self.askedOutput(of: $0) : $0.output })
    let read: Set<String> = Set(
      steps.filter { !$0.isByHand }.flatMap { step in
        (step.before + [step.command, step.check ?? "", step.undo ?? ""])
          .flatMap { QuotedCode($0).variables }
      } + steps.compactMap(\.condition).flatMap(\.words))
    return inputs.filter { read.contains($0.name) && !provided.contains($0.name) }
  }

  private var declarations: [String] {
    let automated: [Step] = steps.filter { !$0.isByHand }
    var lines: [String] = known.siteSelectsShell || command != nil ? [] : ["shell is \"bash\""]
    if needsStart { lines.append("input \(TypedShell.startInput): string") }
    for line in automated.compactMap({ ($0.hosts ?? hosts)?.declarations }).joined()
    where !lines.contains(line) {
      lines.append(line)
    }
    for input in usedInputs {
      lines.append("/// " + Printable.text(input.origin))
      // An empty value would turn `rm -r /srv/<name>` into something else.
      let type: String = input.isDecision ? "bool" : "string matching \".+\""
      lines.append(
        input.isSecret ? "secret \(input.name) from prompt" : "input \(input.name): \(type)")
    }
    let code: String = automated.map(action).joined()
    return lines + secrets.all.filter { code.has("${\($0)}") }.map { "secret \($0) from prompt" }
  }

  private var body: String {
    var names: DraftNames = self.names
    // These steps come first, so that nothing runs until the author has removed them all.
    var text: String = choices.map { choice in
      let remedy: String =
        "Add `on`, `as` or `cd` as needed, and delete this step. Choose " + choice
      return "step \(names.step("choose-place")) {\nrequire false else \(remedy.literal)\n}\n"
    }.joined(separator: "\n")
    var open: [Phase] = []
    for step in steps {
      let shared: Int = zip(open, step.phases).prefix { $0 == $1 }.count
      text += String(repeating: "}\n", count: open.count - shared) + (text.isEmpty ? "" : "\n")
      for phase in step.phases[shared...] {
        text += "phase \(phase.name) \(phase.title.literal) {\n"
      }
      open = step.phases
      text += Self.comment(step.notes) + self.text(step)
    }
    return text + String(repeating: "}\n", count: open.count)
  }

  private static func comment(_ lines: [String]) -> String {
    lines.flatMap(\.lines).map { "  // \(Printable.text($0))\n" }.joined()
  }

  private func text(_ step: Step) -> String {
    let group: String? = step.isByHand ? nil : (step.hosts ?? hosts)?.group
    let header: [String?] = [
      "step", step.name, step.title?.literal, group.map { "on " + $0 },
      step.condition.map { "when " + $0 }, "{\n",
    ]
    let start: String = "  " + header.compactMap(\.self).joined(separator: " ")
    guard case .byHand(let reason) = step.kind else { return start + action(step) + "  }\n" }
    return Self.comment(reason.isEmpty ? [] : [reason]) + start
      + "    \(Self.question(step))\n  }\n"
  }

  /// The output that a person types in, because its command is run by hand.
  private static func askedOutput(of step: Step) -> String? {
    step.instruction == nil ? nil : step.output
  }

  private static func question(_ step: Step) -> String {
    guard let instruction = step.instruction else {
      let first: String = Printable.text(step.command.lines[0].prefix(200))
      let rest: String = first.count < step.command.count ? " …" : ""
      let moves: [String] = step.before.filter { $0.hasPrefix("cd ") }
      let place: String = moves.isEmpty ? "" : " (after \(moves.joined(separator: "; ")))"
      return "confirm " + "By hand: \(first)\(rest)\(place). Is it done?".literal
    }
    if let decision = step.decision {
      return "ask \(decision): bool = false " + (instruction + "\nDoes this apply?").literal
    }
    if let output = askedOutput(of: step) {
      return "ask \(output): string " + (instruction + "\nWhat is the value?").literal
    }
    let isWarning: Bool = step.kind == .byHand(CodeBlockReader.warned)
    return "confirm " + (instruction + (isWarning ? "\nContinue?" : "\nIs it done?")).literal
  }

  /// Commands that validate a configuration. If one fails, later steps must not run.
  private static let tests = [
    "nginx -t", "sshd -t", "haproxy -c", "visudo -c", "configtest", "named-checkconf", "nft -c",
    "postfix check", "caddy validate", "bash -n", "sh -n",
  ]

  private func action(_ step: Step) -> String {
    // A read-only command must not fail the run because of what it finds, unless it validates a
    // configuration.
    let isTest = step.isTest || Self.tests.contains { step.command.contains($0) }
    let ending = step.kind == .looks && step.output == nil && !isTest ? " || true" : ""
    var text = "    run " + code(step.command, step, ending: ending)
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
    if let timeout = command?.timeout { text += "    timeout \(timeout)\n" }
    if let user = step.user { text += "    as \(user.literal)\n" }
    return text
  }

  private func code(_ command: String, _ step: Step, ending: String = "") -> String {
    var lines = step.needsBash ? ["#!/usr/bin/env bash"] : []
    if let codes = step.silenced[command] {
      lines.append("# shellcheck disable=" + codes.sorted().joined(separator: ","))
    }
    if step.needsBash { lines.append("set -euo pipefail") }
    lines += step.before
    lines.append(command + (command.has("\n") ? "" : ending))
    let isShort = lines.count == 1 && !lines[0].has(anyOf: "`\n")
    return isShort ? "`\(lines[0])`\n" : "```\n\(lines.joined(separator: "\n"))\n```\n"
  }
}
