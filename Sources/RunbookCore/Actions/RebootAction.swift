/// `reboot [within D]`
struct RebootAction: ActionKind {
  private static let defaultLimit: Amount = .literal(600_000)

  let within: Amount?

  var name: String { "reboot" }
  var source: String { "within " + (within ?? Self.defaultLimit).duration }
  var line: String { name }
  var deed: String? { "reboots the host" }
  var templates: [Template] { [] }

  var script: ActionProgram? { .builtIn("reprise_reboot", library: [PackageResources.handover_sh]) }
  var handover: Handover? { .reboot(within: within ?? Self.defaultLimit) }
  func forecast(_ text: (Template) -> String) -> String? { line }
  var rollback: BuiltInRollback? { nil }
  var recovery: RecoveryRule { .needsDecision }
}
