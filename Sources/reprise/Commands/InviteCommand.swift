import ArgumentParser
import Runbook
import RunbookApp
import RunbookSystem

/// `reprise invite NAME`
struct InviteCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "invite", abstract: "Let somebody see runs in a browser, and answer there.",
    discussion: """
      reprise invite ada                 prints an address for ada; what she answers bears her name
      reprise invite audit --read-only   may look, and nothing else
      reprise invite ada --remove        her address lets nobody in any more
      reprise invite                     who is invited

      The address is as good as a password: send it to that person alone. `reprise serve` must run.
      """)

  @Argument(help: "A person, as history is to name them.") var name: String?
  @Flag(help: "They may look, not answer.") var readOnly = false
  @Flag(help: "Let a read-only guest answer and start runs, with a new address.")
  var readWrite = false
  @Flag(help: "Let them in no more.") var remove = false
  @OptionGroup var common: CommonOptions

  mutating func validate() throws {
    if readOnly, readWrite { throw ValidationError("use --read-only or --read-write, not both") }
    guard let name else { return }
    guard (1...64).contains(name.count), name == Printable.text(name) else {
      throw ValidationError("a name has 1 to 64 characters, none of them a control character")
    }
  }

  @MainActor func execute() async throws -> ExitStatus {
    _ = try await common.location.openStore(forNewRun: true)
    var invitations = try Invitations(state: common.location.state)
    guard let name else {
      for guest in invitations.guests {
        Output.standard.write("\(guest.name)\(guest.mayWrite ? "" : "  may only look")\n")
      }
      return .done
    }
    if remove {
      guard invitations.guests.contains(where: { $0.name == name }) else {
        throw CommandError.usage(
          "nobody is invited as `\(name)`", help: "`reprise invite` lists them")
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
