/// A stretch of a scope's `shell` declarations that comes from a file which others may not read.
package struct PrivateShell: Codable, Hashable, Sendable {
  /// Without its directory.
  package var file: String
  /// In bytes of `NameTable.shell`.
  package var range: Range<Int>

  package init(file: String, range: Range<Int>) {
    self.file = file
    self.range = range
  }
}

/// Code from a private file is stored with the run and sent to its hosts, but never shown.
package enum PrivateCode {
  package static let mask: String = "***"
}

extension Code {
  package var shownText: String { isPrivate == true ? PrivateCode.mask : text }

  /// The code as anybody may see it.
  package var shown: Code {
    guard isPrivate == true else { return self }
    var masked: Code = self
    (masked.text, masked.interpreter) = (PrivateCode.mask, nil)
    return masked
  }
}

extension NameTable {
  package var privateShellTexts: [String] {
    (privateShell ?? []).map { part in
      String(
        decoding: shell.utf8.prefix(part.range.upperBound).dropFirst(part.range.lowerBound),
        as: UTF8.self)
    }
  }

  /// The `shell` declarations as anybody may see them.
  package var shownShell: String {
    guard let privateShell else { return shell }
    var bytes: [UInt8] = Array(shell.utf8)
    for part in privateShell.reversed() {
      bytes.replaceSubrange(part.range.clamped(to: bytes.indices), with: PrivateCode.mask.utf8)
    }
    return String(decoding: bytes, as: UTF8.self)
  }
}

extension Plan {
  package var privateCodes: [Code] {
    let commands: [Code] = allSecrets.compactMap { secret in
      if case .command(let code) = secret.source { code } else { nil }
    }
    return (PlanIndex(self).steps.flatMap(\.codes) + commands).filter { $0.isPrivate == true }
  }

  /// The plan as anybody may see it. It can't be run.
  package var withoutPrivateCode: Plan {
    var plan: Plan = mapSteps(\.withoutPrivateCode)
    plan.secrets = secrets.map(\.withoutPrivateCode)
    plan.receivers = receivers?.map { receiver in
      var shown: ReceiverDeclaration = receiver
      shown.secrets = receiver.secrets.map(\.withoutPrivateCode)
      return shown
    }
    for index in environments.indices {
      plan.environments[index].shell = environments[index].shownShell
      plan.environments[index].privateShell = nil
    }
    return plan
  }
}

extension SecretDeclaration {
  fileprivate var withoutPrivateCode: SecretDeclaration {
    var secret: SecretDeclaration = self
    if case .command(let code) = source { secret.source = .command(code.shown) }
    return secret
  }
}

extension Step {
  fileprivate var withoutPrivateCode: Step {
    var step: Step = self
    switch action {
    case .run(let code)?: step.action = .run(code.shown)
    case .reboot(let within, let code)?: step.action = .reboot(within: within, command: code?.shown)
    case .write(let path, .code(let code), let mode, let owner)?:
      step.action = .write(path: path, content: .code(code.shown), mode: mode, owner: owner)
    default: break
    }
    if case .code(let code, let checks) = rollback {
      step.rollback = .code(code.shown, checks: checks.map(\.withoutPrivateCode))
    }
    step.requires = requires.map(\.withoutPrivateCode)
    step.unless = unless.map(\.withoutPrivateCode)
    step.checks = checks.map(\.withoutPrivateCode)
    step.builtInRollbackChecks = builtInRollbackChecks?.map(\.withoutPrivateCode)
    (step.validate, step.apply) = (validate?.shown, apply?.shown)
    for index in outputs.indices { step.outputs[index].source = outputs[index].source?.shown }
    return step
  }
}

extension Check {
  fileprivate var withoutPrivateCode: Check {
    var check: Check = self
    if case .code(let code, let says) = subject { check.subject = .code(code.shown, says: says) }
    return check
  }
}
