import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// `reprise invite NAME`
struct InviteCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "invite", abstract: "Invite a person or a program to the page and the API.",
    discussion: """
      reprise invite ada                 print a link that signs ada in
      reprise invite audit --read-only   view only
      reprise invite ada --expires 8h    for one shift
      reprise invite alerts --runbook patroni/diagnose --token
      reprise invite ada --remove        revoke her link
      reprise invite                     who is invited

      Treat the link like a password: send it only to that person. `reprise serve` must be running. \
      Inviting someone again keeps the limits that you don't change. New rights replace the link.
      """)

  @Argument(help: "The person's name, as recorded in the history.") var name: String?
  @Flag(help: "Allow viewing only.") var readOnly = false
  @Flag(help: "Let a read-only guest answer and start runs, with a new link.")
  var readWrite = false
  @Option(
    help: ArgumentHelp("Allow only this runbook and its runs; may be repeated.", valueName: "name"))
  var runbook: [String] = []
  @Flag(help: "Remove the limit to named runbooks.") var allRunbooks = false
  @Option(
    help: ArgumentHelp("How long it is valid, such as 8h or 30d, or never.", valueName: "duration"))
  var expires: String?
  @Flag(help: "Print the bearer token for the API instead of the link.") var token = false
  @Flag(help: "Revoke the invitation.") var remove = false
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  mutating func validate() throws {
    if readOnly, readWrite { throw ValidationError("use --read-only or --read-write, not both") }
    if allRunbooks, !runbook.isEmpty {
      throw ValidationError("use --runbook or --all-runbooks, not both")
    }
    // `--runbook "$UNSET"` must not mean all runbooks.
    guard runbook.allSatisfy({ $0.wholeMatch(of: /[\w.\-]+(\/[\w.\-]+)?/) != nil }) else {
      throw ValidationError("--runbook takes one name from `reprise list`")
    }
    if let expires, expires != "never", lifetime == nil {
      throw ValidationError("--expires takes a number with a unit, such as 8h or 30d, or never")
    }
    guard let name else {
      if runbook.isEmpty, !allRunbooks, expires == nil, !token { return }
      throw ValidationError("name the person or program to invite")
    }
    guard (1...64).contains(name.count), name == Printable.text(name), !name.contains("\t") else {
      throw ValidationError("a name must have 1 to 64 characters and no control characters")
    }
  }

  @MainActor func execute() async throws -> ExitStatus {
    let store = InvitationStore(
      try await common.location.openStore(forNewRun: true), state: common.location.state)
    guard let name else {
      for guest in try await store.read().guests {
        Output.standard.write(([guest.name] + limits(of: guest)).joined(separator: "  ") + "\n")
      }
      return .done
    }
    if remove {
      // Also if it is not listed: a machine whose own list is not merged yet may have it.
      let removed = try await store.update { invitations in
        defer { invitations.remove(name) }
        return invitations.guest(named: name)
      }
      if let removed {
        if !limits(of: removed).isEmpty {
          Output.error.write(
            "If a proxy still admits \(name) (`serve --user-header`), they now have full rights.\n")
        }
        return .done
      }
      throw CommandError.usage(
        "there is no invitation for `\(name)`", help: "`reprise invite` lists them")
    }
    let (guest, link) = try await store.update { invitations in
      if expires == nil, invitations.guest(named: name)?.hasExpired == true {
        throw CommandError.usage(
          "the invitation for `\(name)` has expired",
          help: "renew it with --expires 30d or --expires never")
      }
      let guest = invitations.invite(name, change: change)
      return (guest, invitations.address(of: guest))
    }
    warn(about: guest)
    Output.standard.write((token ? guest.secret : link) + "\n")
    return .done
  }

  private var lifetime: Int? {
    guard let expires, expires.last?.isLetter == true else { return nil }
    // The language's durations have no days.
    let isDays = expires.last == "d"
    guard let length = Value.milliseconds(of: isDays ? expires.dropLast() + "h" : expires),
      length > 0
    else { return nil }
    return isDays ? length * 24 : length
  }

  private func change(_ guest: inout Invitations.Guest) {
    if readOnly || readWrite { guest.mayWrite = readWrite }
    if allRunbooks || !runbook.isEmpty { guest.runbooks = Set(runbook).sorted() }
    if expires != nil { guest.expires = lifetime.map { SystemClock().now() + $0 } }
  }

  private func limits(of guest: Invitations.Guest) -> [String] {
    var words = guest.mayWrite ? [] : ["read-only"]
    if !guest.runbooks.isEmpty { words.append("only " + guest.runbooks.joined(separator: ", ")) }
    if let time = guest.expires.map(ClockText.local.dateAndMinute) {
      words.append((guest.hasExpired ? "expired " : "expires ") + time)
    }
    return words
  }

  private func warn(about guest: Invitations.Guest) {
    if !readOnly, !guest.mayWrite {
      Output.error.write("\(guest.name) remains read-only; use --read-write to change that.\n")
    }
    if runbook.isEmpty, !guest.runbooks.isEmpty {
      Output.error.write(
        "\(guest.name) remains limited to \(Words.list(guest.runbooks)); use --all-runbooks to change that.\n"
      )
    }
    if expires == nil, let time = guest.expires.map(ClockText.local.dateAndMinute) {
      Output.error.write("It still expires at \(time); use --expires to change that.\n")
    }
    // Only a warning: the server may have other runbooks than this directory.
    let known = runbook.isEmpty ? [] : RunbookDirectory(path: place.directory).startableNames
    for name in runbook where !known.contains(name) {
      Output.error.write("warning: `reprise list` shows no runbook named `\(name)` here\n")
    }
  }
}
