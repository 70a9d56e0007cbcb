import ArgumentParser
import Runbook
import RunbookApp
import RunbookSystem

/// `reprise invite NAME`
struct InviteCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "invite", abstract: "Invite someone to view and approve runs in a browser.",
    discussion: """
      reprise invite ada                 print a link that signs ada in
      reprise invite audit --read-only   view only
      reprise invite ada --remove        revoke her link
      reprise invite                     who is invited

      Treat the link like a password: send it only to that person. `reprise serve` must be running.
      """)

  @Argument(help: "The person's name, as recorded in the history.") var name: String?
  @Flag(help: "Allow viewing only.") var readOnly = false
  @Flag(help: "Let a read-only guest answer and start runs, with a new link.")
  var readWrite = false
  @Flag(help: "Revoke the invitation.") var remove = false
  @OptionGroup var common: CommonOptions

  mutating func validate() throws {
    if readOnly, readWrite { throw ValidationError("use --read-only or --read-write, not both") }
    guard let name else { return }
    guard (1...64).contains(name.count), name == Printable.text(name) else {
      throw ValidationError("a name must have 1 to 64 characters and no control characters")
    }
  }

  @MainActor func execute() async throws -> ExitStatus {
    _ = try await common.location.openStore(forNewRun: true)
    var invitations = try Invitations(state: common.location.state)
    guard let name else {
      for guest in invitations.guests {
        Output.standard.write("\(guest.name)\(guest.mayWrite ? "" : "  read-only")\n")
      }
      return .done
    }
    if remove {
      guard invitations.guests.contains(where: { $0.name == name }) else {
        throw CommandError.usage(
          "there is no invitation for `\(name)`", help: "`reprise invite` lists them")
      }
      invitations.remove(name)
      try invitations.save()
      return .done
    }
    let guest = invitations.invite(name, mayWrite: readOnly || readWrite ? readWrite : nil)
    if !readOnly, !guest.mayWrite {
      Output.error.write("\(name) remains read-only; use --read-write to change that.\n")
    }
    try invitations.save()
    Output.standard.write(invitations.address(of: guest) + "\n")
    return .done
  }
}
