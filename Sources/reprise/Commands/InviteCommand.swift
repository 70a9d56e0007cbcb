import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookLanguage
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
      reprise invite bob --role approve --role start:deploy --input env=staging
      reprise invite --group dba --role start,approve,force --runbook 'patroni/*'
      reprise invite dev --role start,operate --environment staging --own-runs
      reprise invite ada --remove        revoke her link
      reprise invite                     who is invited

      Treat the link like a password: send it only to that person. `reprise serve` must be running. \
      Inviting someone again prints a further link, and keeps the limits that you don't change. New rights end all earlier links.
      """)

  @Argument(help: "The person's name, as recorded in the history.") var name: String?
  @Flag(help: "The name is that of a group in `serve --groups-header`. It gets no link.") var group: Bool = false
  @OptionGroup var rights: RightsOptions
  @Option(
    help: ArgumentHelp("How long it is valid, such as 8h or 30d, or never.", valueName: "duration"))
  var expires: String?
  @Flag(help: "Print the bearer token for the API instead of the link.") var token = false
  @Flag(help: "Revoke the invitation.") var remove = false
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  mutating func validate() throws {
    if group, token { throw ValidationError("a group has no token") }
    if let expires, expires != "never", lifetime == nil {
      throw ValidationError("--expires takes a number with a unit, such as 8h or 30d, or never")
    }
    guard let name else {
      if !rights.limitsSomething, expires == nil, !token, !group { return }
      throw ValidationError("name the person or program to invite")
    }
    guard (1...64).contains(name.count), name == Printable.text(name), !name.contains("\t") else {
      throw ValidationError("a name must have 1 to 64 characters and no control characters")
    }
  }

  @MainActor func execute() async throws -> ExitStatus {
    if let other = common.location.otherStateOfService {
      let text = "the service uses \(other), but this command would use \(common.location.shownState)"
      let help = ServiceConfiguration.current == nil
        ? "work as the service's account (sudo -iu \(ServiceConfiguration.account)), or choose with --state"
        : "choose with --state; restart the service if its configuration has changed"
      if remove { throw CommandError.usage(text, help: help) }
      Output.error.write("warning: \(Printable.text(text)); \(help)\n")
    }
    let store = InvitationStore(
      try await common.location.openStore(forNewRun: true), state: common.location.state)
    guard let name = group ? name.map(Invitations.name(ofGroup:)) : name else {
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
      if removed != nil { return .done }
      throw CommandError.usage(
        "there is no invitation for `\(name)`", help: "`reprise invite` lists them")
    }
    let (guest, link) = try await store.update { invitations in
      if expires == nil, invitations.guest(named: name)?.hasExpired == true {
        throw CommandError.usage(
          "the invitation for `\(name)` has expired",
          help: "renew it with --expires 30d or --expires never")
      }
      let old = invitations.guest(named: name)
      if group, old == nil, !rights.setsRoles {
        throw CommandError.usage("what may the members of \(name) do?", help: "add --role, such as --role view")
      }
      let new = try rights.applied(to: old?.rights ?? .full)
      try checkFixedInputs(of: new)
      let guest = invitations.invite(name) { guest in
        (guest.rights, guest.isGroup) = (new, group || guest.isGroup)
        if expires != nil { guest.expires = lifetime.map { SystemClock().now() + $0 } }
      }
      return (guest, invitations.address(of: guest))
    }
    warn(about: guest)
    warnAboutOpenInputs(for: guest)
    let summary = ([guest.name] + limits(of: guest)).joined(separator: "  ")
    Output.standard.write((guest.isGroup ? summary : token ? guest.secret : link) + "\n")
    return .done
  }

  private var lifetime: Int? {
    expires.flatMap(Period.init(argument:))?.milliseconds
  }

  private func limits(of guest: Invitations.Guest) -> [String] {
    let grants = guest.rights.grants
    var words = guest.rights.isReadOnly ? ["read-only"] : []
    if !guest.rights.isReadOnly, grants.contains(where: { $0.roles.count < Role.allCases.count }) {
      words = grants.map { $0.roleNames + ($0.runbooks == .all ? "" : ":\($0.runbooks)") }
    } else if !guest.rights.hasAllRunbooks {
      words.append("only " + grants.map(\.runbooks.description).joined(separator: ", "))
    }
    let scope = grants.first?.scope ?? Rights.Scope()
    if !scope.environments.isEmpty { words.append("in " + scope.environments.sorted().joined(separator: ", ")) }
    if scope.isOwn { words.append("own runs") }
    words += (grants.first?.inputs ?? [:]).map { Commands.quoted("\($0.key)=\($0.value)") }.sorted()
    if let time = guest.expires.map(ClockText.local.dateAndMinute) {
      words.append((guest.hasExpired ? "expired " : "expires ") + time)
    }
    return words
  }

  private func warn(about guest: Invitations.Guest) {
    let grants = guest.rights.grants
    if !rights.setsRoles, guest.rights.isReadOnly {
      Output.error.write("\(guest.name) remains read-only; use --read-write to change that.\n")
    } else if !rights.setsRoles, grants.contains(where: { $0.roles.count < Role.allCases.count }) {
      Output.error.write("\(guest.name) keeps their roles; use --role or --read-write to change that.\n")
    }
    let isKept = rights.named.isEmpty || grants.contains { !rights.named.contains($0.runbooks) }
    if isKept, !guest.rights.hasAllRunbooks {
      let names = Words.list(grants.map(\.runbooks.description))
      Output.error.write("\(guest.name) remains limited to \(names); use --all-runbooks to change that.\n")
    }
    if rights.environment.isEmpty, let names = grants.first?.scope.environments.sorted().unlessEmpty {
      Output.error.write("\(guest.name) remains limited to \(Words.list(names)); use --all-environments to change that.\n")
    }
    if !rights.ownRuns, grants.first?.scope.isOwn == true {
      Output.error.write("\(guest.name) remains limited to their own runs; use --all-runs to change that.\n")
    }
    for name in rights.environment where ServiceConfiguration.current?.content.environment(named: name) == nil {
      Output.error.write("warning: no environment `\(name)` is configured here\n")
    }
    if rights.input.isEmpty, let fixed = grants.first?.inputs, !fixed.isEmpty {
      Output.error.write("\(Words.list(fixed.keys.sorted())) remains fixed; use --any-inputs to change that.\n")
    }
    if expires == nil, let time = guest.expires.map(ClockText.local.dateAndMinute) {
      Output.error.write("It still expires at \(time); use --expires to change that.\n")
    }
    // Only a warning: the server may have other runbooks than this directory.
    if rights.named.isEmpty { return }
    let known = RunbookDirectory(path: place.directory).startableNames
    for pattern in rights.named where !known.contains(where: pattern.matches) {
      Output.error.write("warning: `reprise list` shows no runbook named `\(pattern)` here\n")
    }
  }

  /// The runbooks here that these rights cover.
  private func runbooks(of rights: Rights) -> [Compiler.Result] {
    RunbookDirectory(path: place.directory).startableNames
      .filter { name in rights.grants.contains { $0.runbooks.matches(name) } }
      .compactMap { name in
        (try? RunbookDirectory.find(name, in: place.directory)).flatMap { try? $0.compile($1) }
      }
  }

  /// A misspelt input would fix nothing, and leave the real one to the guest.
  private func checkFixedInputs(of new: Rights) throws(CommandError) {
    if rights.input.isEmpty { return }
    let plans: [Plan] = runbooks(of: new).compactMap(\.draft)
    let declared: [String] = plans.flatMap { $0.inputs.map(\.name) }
    guard let name = Set((new.grants.first?.inputs ?? [:]).keys).subtracting(declared).min() else { return }
    throw .usage(
      "none of these runbooks has an input `\(name)`",
      help: Suggestion.help(for: name, among: declared)
        ?? "check its name, or pass the server's runbooks with --runbooks DIR")
  }

  /// Tells what a guest with limited rights could choose freely.
  private func warnAboutOpenInputs(for guest: Invitations.Guest) {
    guard !guest.rights.isFull, guest.rights.grants.contains(where: { $0.roles.contains(.start) }) else { return }
    let found: [Diagnostic] = runbooks(of: guest.rights).flatMap(Binder.openInputs)
    for warning in found.map({ ($0.origin?.place ?? "") + ": " + $0.summary }).withoutRepeats {
      Output.error.write("warning: \(Printable.text(warning))\n")
    }
    if !found.isEmpty { Output.error.write("  = help: `reprise check --explain R505` says how to limit them\n") }
  }
}
