import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

extension Admission {
  /// Every new run passes here: the page, the API and schedules start `reprise run`.
  ///
  /// - Throws: while an environment is closed, or if its hosts would get the wrong inputs or secrets.
  func admit(
    overriding overrides: Set<Safeguard>, at time: Timestamp? = nil, further: [String] = []
  ) throws(CommandError) {
    if let blackout = blackout(at: time ?? SystemClock.wall, overriding: overrides) {
      throw .blackout(blackout)
    }
    try requireValuesOfHosts(isNew: true)
    warn(further: further)
  }

  /// A state that does not exist yet knows no hosts.
  @MainActor func recalling(_ location: StateLocation) async -> Admission {
    await recalling { try? await location.openStore() }
  }

  func warn(further: [String]) {
    for text in warnings + further { Output.error.write("warning: \(Printable.text(text))\n") }
  }
}
