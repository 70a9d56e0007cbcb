import RunbookCore

/// A piece of the runbook's code, as `plan` lists it.
struct ForecastCode {
  enum Role: String {
    case require, unless, run, reboot, content, validate, apply, check, output, rollback
    case rollbackCheck, shell, secret, directory
  }

  enum Detail {
    /// For a further batch or item: one line for each piece that changes something.
    case reminder
    /// The beginning of each piece that changes something.
    case short
    case whole
  }

  let role: Role
  let code: Code

  private static let shortLines: Int = 10

  private init(role: Role, code: Code) {
    self.role = role
    self.code = code.shown
  }

  /// In the order in which they can run.
  static func pieces(of step: Step) -> [ForecastCode] {
    func listed(_ role: Role, _ codes: [Code?]) -> [ForecastCode] {
      codes.compactMap { $0.map { ForecastCode(role: role, code: $0) } }
    }
    func codes(_ checks: [Check]) -> [Code?] {
      checks.map { check in
        if case .code(let code, _) = check.subject { code } else { nil }
      }
    }
    let action: Role = step.action.flatMap { Role(rawValue: $0.name) } ?? .content
    var undo: Code?
    // The `apply` of a phase is its own rollback.
    if case .code(let code, _) = step.rollback, step.isApply != true, step.undoneBy == nil {
      undo = code
    }
    let groups: [[ForecastCode]] = [
      listed(.require, codes(step.requires)), listed(.unless, codes(step.unless)),
      listed(action, [step.action?.code]), listed(.validate, [step.validate]),
      listed(.apply, [step.apply]), listed(.check, codes(step.checks)),
      listed(.output, step.outputs.map(\.source)), listed(.rollback, [undo]),
      listed(.rollbackCheck, codes(step.rollbackChecks)),
    ]
    return groups.flatMap(\.self)
  }

  /// The code that belongs to no step: commands of secrets and `shell` declarations, and the names of
  /// the files in their directories.
  static func shared(in plan: Plan) -> [ForecastCode] {
    var pieces: [ForecastCode] = []
    for secret in plan.allSecrets {
      guard case .command(let code) = secret.source else { continue }
      if !pieces.contains(where: { $0.code == code.shown }) {
        pieces.append(ForecastCode(role: .secret, code: code))
      }
    }
    pieces += libraries(of: plan).map {
      ForecastCode(role: .shell, code: Code(text: $0, origin: plan.origin))
    }
    for directory in plan.directories ?? [] {
      let names: String = directory.files.map(\.path).joined(separator: "\n")
      pieces.append(ForecastCode(role: .directory, code: Code(text: names, origin: plan.origin)))
    }
    return pieces
  }

  /// Each scope's declarations begin with those of the site, which are listed once.
  private static func libraries(of plan: Plan) -> [String] {
    let texts: [[Substring]] = plan.environments.map(\.shownShell).withoutRepeats.map {
      $0.split(separator: "\n", omittingEmptySubsequences: false)
    }
    guard let first = texts.first else { return [] }
    let common: Int = texts.map { zip(first, $0).prefix { $0 == $1 }.count }.min() ?? 0
    return ([first.prefix(common)] + texts.map { $0.dropFirst(common) })
      .map { $0.joined(separator: "\n") }.filter { !$0.isEmpty }
  }

  func lines(_ detail: Detail) -> [Line] {
    let text: [Substring] = code.text.split(separator: "\n", omittingEmptySubsequences: false)
    let isOneLine: Bool = text.count == 1 && code.file == nil
    let isBrief: Bool = isOneLine || detail == .reminder || detail == .short && code.file != nil
    switch role {
    // The task's own line already begins with these.
    case .run, .reboot: if isBrief { return [] }
    case .content, .validate, .apply, .rollback: break
    default: if detail != .whole { return [] }
    }
    let label: String = role == .rollbackCheck ? "rollback check" : role.rawValue
    var head: Line = Line("    ")
    if isBrief {
      head.append(label, .quiet)
      head.pad(to: 14, gap: 2)
      head.append(exact: isOneLine ? code.text : code.firstLine)
      return [head]
    }
    let shown: ArraySlice<Substring> = text.prefix(detail == .whole ? .max : Self.shortLines)
    head.append(label + (code.file.map { " file " + $0 } ?? ""), .quiet)
    let body: [Line] = shown.map { part in
      var line: Line = Line(part.isEmpty ? "" : "      ")
      line.append(exact: String(part))
      return line
    }
    let rest: Int = text.count - shown.count
    let note: Line = Line("      … \(Words.count(rest, "more line")); --full shows all", .quiet)
    return [head] + body + (rest > 0 ? [note] : [])
  }
}

extension ForecastCode: JSONWritable {
  func write(to json: inout JSONWriter) {
    json.object {
      $0.fields(
        ("role", role.rawValue), ("text", code.text), ("file", code.file),
        ("interpreter", code.interpreter))
    }
  }
}
