import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookReport

extension RunbookPattern: ExpressibleByArgument {}

/// The options of `reprise invite` that say what a guest may do.
struct RightsOptions: ParsableArguments {
  /// `ROLE,ROLE` or `ROLE,ROLE:RUNBOOK`
  struct Roles: ExpressibleByArgument {
    let roles: [Role]
    let runbooks: RunbookPattern?

    init?(argument: String) {
      let parts = argument.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
      let names = parts[0].split(separator: ",", omittingEmptySubsequences: false)
      roles = names.compactMap { Role(rawValue: String($0)) }
      runbooks = parts.count == 2 ? RunbookPattern(argument: String(parts[1])) : nil
      guard roles.count == names.count, parts.count == 1 || runbooks != nil else { return nil }
    }
  }

  @Option(
    help: ArgumentHelp(
      "Allow only these of view, start, approve, operate and force, for all allowed runbooks or one; may be repeated.",
      valueName: "role,…[:runbook]"))
  var role: [Roles] = []
  @Flag(help: "Allow viewing only.") var readOnly: Bool = false
  @Flag(help: "Allow every role, with a new link.") var readWrite: Bool = false
  @Option(
    help: ArgumentHelp(
      "Allow only this runbook and its runs, or DIR/*; may be repeated.", valueName: "name"))
  var runbook: [String] = []
  @Flag(help: "Remove the limit to named runbooks.") var allRunbooks: Bool = false
  @Option(
    help: ArgumentHelp(
      "Allow only this value of an input; may be repeated.", valueName: "name=value"))
  var input: [String] = []
  @Flag(help: "Remove the limit to fixed inputs.") var anyInputs: Bool = false
  @Option(
    help: ArgumentHelp(
      "Allow only this environment and its runs; may be repeated.", valueName: "environment"))
  var environment: [String] = []
  @Flag(help: "Remove the limit to named environments.") var allEnvironments: Bool = false
  @Flag(help: "Allow only the runs that the guest has started.") var ownRuns: Bool = false
  @Flag(help: "Remove the limit to their own runs.") var allRuns: Bool = false

  var limitsSomething: Bool {
    !role.isEmpty || !runbook.isEmpty || !input.isEmpty || allRunbooks || anyInputs
      || !environment.isEmpty || allEnvironments || ownRuns || allRuns
  }
  var setsRoles: Bool { readOnly || readWrite || !role.isEmpty }
  /// All that the options name.
  var named: [RunbookPattern] { listed + role.compactMap(\.runbooks) }

  private var listed: [RunbookPattern] {
    Set(runbook).sorted().compactMap(RunbookPattern.init(argument:))
  }

  private var inputs: [String: String] {
    let pairs = input.compactMap {
      $0.wholeMatch(of: /([a-z][a-z0-9_]*)=(.*)/.matchingSemantics(.unicodeScalar))
    }
    return Dictionary(pairs.map { (String($0.1), String($0.2)) }) { $1 }
  }

  mutating func validate() throws {
    if readOnly, readWrite { throw ValidationError("use --read-only or --read-write, not both") }
    if readOnly || readWrite, !role.isEmpty {
      throw ValidationError("use --role without --read-only or --read-write")
    }
    if allRunbooks, !runbook.isEmpty {
      throw ValidationError("use --runbook or --all-runbooks, not both")
    }
    if anyInputs, !input.isEmpty { throw ValidationError("use --input or --any-inputs, not both") }
    if ownRuns, allRuns { throw ValidationError("use --own-runs or --all-runs, not both") }
    if allEnvironments, !environment.isEmpty {
      throw ValidationError("use --environment or --all-environments, not both")
    }
    guard environment.allSatisfy(ConfigurationFile.isName) else {
      throw ValidationError("--environment takes the name of one environment")
    }
    // `--runbook "$UNSET"` must not mean all runbooks.
    guard listed.count == Set(runbook).count else {
      throw ValidationError("--runbook takes one name from `reprise list`")
    }
    guard inputs.count == input.count, input.allSatisfy({ $0 == Printable.text($0) }) else {
      throw ValidationError(
        "--input takes NAME=VALUE, once for each input and without control characters")
    }
    if !role.isEmpty, role.allSatisfy({ $0.runbooks != nil }), allRunbooks || !runbook.isEmpty {
      throw ValidationError(
        "every --role names its runbook: add one that does not, for the other runbooks")
    }
  }

  /// What the options don't mention stays as it was.
  func applied(to old: Rights) throws(CommandError) -> Rights {
    let fixed = anyInputs ? [:] : (old.grants.first?.inputs ?? [:]).merging(inputs) { $1 }
    let runbooks = allRunbooks ? [.all] : listed.isEmpty ? old.grants.map(\.runbooks) : listed
    var granted: [(RunbookPattern, [Role])] = old.grants.map { ($0.runbooks, Array($0.roles)) }
    if setsRoles {
      let general =
        readWrite
        ? Role.allCases : readOnly ? [.view] : role.filter { $0.runbooks == nil }.flatMap(\.roles)
      granted =
        (general.isEmpty ? [] : runbooks.map { ($0, general) })
        + role.compactMap { one in one.runbooks.map { ($0, one.roles) } }
    } else if allRunbooks || !listed.isEmpty {
      guard let roles = old.grants.first?.roles, old.grants.allSatisfy({ $0.roles == roles }) else {
        throw .usage(
          "this invitation has different roles for different runbooks",
          help: "give all of them again with --role")
      }
      granted = runbooks.map { ($0, Array(roles)) }
    }
    let merged = Dictionary(granted, uniquingKeysWith: +).sorted {
      $0.key.description < $1.key.description
    }
    var scope = old.grants.first?.scope ?? Rights.Scope()
    if allEnvironments || !environment.isEmpty { scope.environments = Set(environment) }
    if ownRuns || allRuns { scope.isOwn = ownRuns }
    return Rights(merged.map { Rights.Grant($0.value, on: $0.key, inputs: fixed, scope: scope) })
  }
}
