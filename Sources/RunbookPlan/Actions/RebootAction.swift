/// `reboot [CODE] [within D]`
struct RebootAction: ActionKind {
  private static let defaultLimit: Amount = .literal(600_000)

  let within: Amount?
  /// Replaces the `reboot` command.
  let code: Code?

  var name: String { "reboot" }
  var source: String {
    (code.map { $0.text + "\n" } ?? "") + "within " + (within ?? Self.defaultLimit).duration
  }
  var line: String { code.map { "reboot with " + $0.firstLine } ?? name }
  var deed: String? { "reboots the host" }
  var templates: [Template] { [] }

  var script: ActionProgram? {
    .builtIn(
      code == nil ? "reprise_reboot" : "reprise_reboot_by_command",
      library: [Resource.handover], content: code.map(Action.Content.code))
  }
  var handover: Handover? { .reboot(within: within ?? Self.defaultLimit) }
  func forecast(_ text: (Template) -> String) -> String? { line }
  var rollback: BuiltInRollback? { nil }

  var timeoutExplanation: Phrase? {
    Phrase(
      english: "the host did not go down in time; its boot id is unchanged",
      french: "l'hôte ne s'est pas arrêté à temps ; son identifiant de démarrage n'a pas changé")
  }
}
