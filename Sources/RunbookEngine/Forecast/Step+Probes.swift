import RunbookCore

/// What a forecast can ask about a step.
extension Step {
  /// The step installs a file or a directory, which may already be up to date.
  var hasFile: Bool { action?.file != nil || hasDirectory }

  var hasDirectory: Bool { action?.transfer?.isDirectory ?? false }

  var hasGuardsOnHost: Bool { (requires + unless).contains(where: \.isAskedOnHost) }

  /// Whether its probes run the runbook's own code or checks, which any change may affect.
  var observesHost: Bool {
    changesHost ? hasGuardsOnHost || hasFile && action?.code != nil : needsHost
  }

  /// Whether a run would try again after a check has failed.
  var waitsForSuccess: Bool { checks.contains { $0.within != nil } }

  /// The names whose values are needed to predict the step.
  func namesInProbes(_ plan: Plan) -> [String] {
    var names: [String] = []
    var codes: [Code] = changesHost ? [] : outputs.compactMap(\.source)
    if hasFile || observesHost { names += user?.names ?? [] }
    if hasFile, let action {
      names += action.templates.flatMap(\.names)
      codes += [action.code].compactMap(\.self)
    }
    for check in requires + unless + (changesHost ? [] : checks) {
      switch check.subject {
      case .code(let code, let says):
        codes.append(code)
        names += says?.names ?? []
      case .tcp(let address): names += address.names
      case .http(let address, _, let says): names += address.names + (says?.names ?? [])
      case .expression(let expression): names += expression.names
      }
    }
    return (names + plan.environments[environment].names(in: codes)).filter { name in
      !outputs.contains { $0.name == name }
    }
  }
}

extension NameTable {
  private static let suffixes: [String] = ["", "_by_host", "_addresses"]

  /// `db` for both `db` and `db_addresses`.
  func declaredName(of variable: String) -> String? {
    Self.suffixes.filter(variable.hasSuffix).map { String(variable.dropLast($0.count)) }
      .first { meanings[$0] != nil }
  }

  func names(in codes: [Code]) -> [String] {
    let mentions = codes.map { Mentions(in: $0, self) }
    // `Mentions` follows no group from the inventory into `shell` functions.
    let inShell = codes.contains(where: \.isShell) ? SecretFlow.words(of: shell) : []
    return meanings.sorted { $0.key < $1.key }.flatMap { name, meaning in
      Self.suffixes.map { name + $0 }.filter { variable in
        if case .group = meaning, inShell.contains(variable) { return true }
        return mentions.contains { $0.contains(variable) }
      }
    }
  }
}
