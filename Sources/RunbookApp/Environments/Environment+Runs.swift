import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// An environment is applied when a runbook is loaded. The run stores the resulting plan and binding, so the engine needs to
/// know only its name.
extension Environment {
  /// That of `--environment`.
  package static func named(_ name: String) throws(CommandError) -> Environment {
    guard let configuration = ServiceConfiguration.current?.content else {
      throw .usage(
        "--environment needs the service's configuration",
        help:
          "add --config FILE, or work as the service's account: sudo -iu \(ServiceConfiguration.account)"
      )
    }
    if let environment = configuration.environment(named: name) { return environment }
    let known = configuration.environments.map(\.name)
    throw .usage(
      "\(configuration.path) has no environment `\(name.prefix(64))`",
      help: known.isEmpty
        ? "add a section [environment NAME]" : "it has " + Words.list(known, most: 12))
  }

  /// That of a run, as it is defined now.
  static func of(_ state: RunState) throws(CommandError) -> Environment? {
    state.identity.environment == nil ? nil : try Configuration.of(state)?.environment(of: state)
  }

  /// The plan with this environment's secrets and receivers.
  package func applied(to plan: Plan) -> Plan {
    func replaced(_ secret: SecretDeclaration) -> SecretDeclaration {
      var secret = secret
      secret.source = secrets[secret.name] ?? secret.source
      return secret
    }
    var (plan, own) = (plan, plan.receivers ?? [])
    plan.secrets = plan.secrets.map(replaced)
    for index in own.indices { own[index].secrets = own[index].secrets.map(replaced) }
    // Ours come first: receivers are numbered, and an adopted runbook may have more or fewer.
    plan.receivers = (receivers + own).unlessEmpty
    return plan
  }

  /// The values for those inputs that the plan has.
  package func inputs(of plan: Plan) -> [String: String] {
    inputs.filter { name, _ in plan.inputs.contains { $0.name == name } }
  }

  /// - Throws: if it takes only committed runbooks, and this is none.
  package func admit(_ plan: Plan, from provenance: Provenance?) throws(CommandError) {
    guard isCommittedOnly, provenance?.isModified != false,
      BuiltInRunbooks.file(plan.origin.file) == nil
    else { return }
    let directory = Path.absolute(Path.directory(of: plan.origin.file))
    throw .usage(
      "\(name) runs only committed runbooks, and "
        + (provenance == nil ? "git finds no commit for \(plan.name)" : "\(plan.name) is modified"),
      help: "commit or undo the changes: `git -C \(Commands.quoted(directory)) status`")
  }

  package func refuse(inventory: String?) throws(CommandError) {
    if inventory != nil {
      throw .usage("a run in \(name) has that environment's hosts", help: "remove --inventory")
    }
  }
}

extension Configuration {
  /// That of a run, as it is now: the file that the run started with or, where that is missing, this process's.
  static func of(_ state: RunState) throws(CommandError) -> Configuration? {
    let path = state.description?.configuration ?? ""
    let own = ServiceConfiguration.current.flatMap {
      $0.content.path == path || !TextFile.exists(path) ? $0.reloaded : nil
    }
    if own != nil || path.isEmpty && state.identity.environment == nil { return own?.content }
    return try ServiceConfiguration(path, source: .variable).content
  }

  func environment(of state: RunState) throws(CommandError) -> Environment? {
    guard let name = state.identity.environment else { return nil }
    guard let recorded = environment(named: name) else {
      throw .usage("\(path) no longer has the environment \(name)", help: "restore it")
    }
    return recorded
  }
}
