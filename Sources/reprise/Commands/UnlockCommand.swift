import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookDrafting
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise unlock HOLDER`
struct UnlockCommand: Command {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "unlock", abstract: "Free the host locks of a run whose state is gone.",
    discussion: """
      reprise unlock 7f3c --hosts-of k3a9    on the hosts of the run that it blocks
      reprise unlock 7f3c --inventory hosts.ini

      Use this after the holder's state was lost, as with a cancelled CI job. If the state still \
      exists, use `reprise close` there. Nothing is undone.

      Frees nothing, and exits with 76, while an action of the holder is running on the hosts or \
      here. It can't see a holder that is waiting, or its steps anywhere else. \
      Log in as the account that took the locks. Freeing them is recorded as a run.
      """)
  static let isOutputOnly: Bool = false

  @Argument(help: "The whole id of the run that holds the locks.") var holder: String
  @Option(
    help: ArgumentHelp(
      "Look on the hosts of this run, instead of the inventory's.", valueName: "run"))
  var hostsOf: String?
  @Option(help: ArgumentHelp("Override the site's inventory.", valueName: "file"))
  var inventory: String?
  @Flag(help: "One JSON object per event (\(Documents.json)).") var json: Bool = false
  @OptionGroup var environment: EnvironmentOption
  @OptionGroup var limit: LimitOption
  @OptionGroup var hosts: HostOptions
  @OptionGroup var place: RunbookOptions
  @OptionGroup(visibility: .hidden) var driving: DrivingOptions
  @OptionGroup var common: CommonOptions

  func validate() throws {
    if !RunID.isValid(holder) { throw ValidationError("the holder must be the id of a run") }
    if hostsOf != nil, inventory != nil || environment.name != nil {
      throw ValidationError("--hosts-of can't be combined with --inventory or --environment")
    }
  }

  @MainActor func execute() async throws -> ExitStatus {
    let store = try await common.location.openStore(forNewRun: hostsOf == nil)
    let (places, login) = try await whereToLook(store)
    let manner = WatchedRun.Manner(
      common: common, hosts: login, driving: driving, confirmsAll: false, isJSON: json)
    var found: [(host: Host, lock: HostLock)] = []
    var busy: [String] = []
    let visits = HostVisits(hosts: login, common: common, purpose: "unlock")
    let visited = await visits.forEach(places.map(Destination.remote)) {
      (place, inquiry) throws(TransportError) in
      guard let host = place.host else { return }
      found += try await HostLock.all(of: holder, on: inquiry).map { (host, $0) }
      if try await isAtWork(on: inquiry) { busy.append(host.name) }
    }
    guard visited == .done else {
      return refuse(
        "run \(holder) may be at work on a host that did not answer",
        help: "if that host is gone, add --limit '!HOST'", with: visited)
    }
    if found.isEmpty {
      manner.output.write("Run \(holder) holds no lock on \(Words.list(places.map(\.name))).\n")
      return .done
    }
    let here = await visits.forEach([.local]) { (_, inquiry) throws(TransportError) in
      if try await isAtWork(on: inquiry) { busy.append("this machine") }
    }
    if let status = try await refusal(of: found, busy: busy, store) { return status }
    let asked = places.map(\.name) + (here == .done ? ["this machine"] : [])
    Output.error.write(
      "warning: can't check whether \(Printable.text(found[0].lock.who)), is waiting, "
        + "or running a step elsewhere than on \(Printable.text(Words.list(asked, most: 8)))\n")
    let runbook = try CommandRunbook(
      HostLock.removal(of: found.map(\.lock)), titled: "unlock \(holder)",
      on: found.map(\.host).withoutRepeats)
    let session = try await RunSession.begin(
      store, plan: runbook.loaded.plan, sources: runbook.loaded.texts, binding: runbook.binding,
      connection: login.kept, listedName: AdHocCommand.listedName, options: manner.driveOptions)
    return try await WatchedRun(session: session, expected: [:]).drive(manner)
  }

  @MainActor private func whereToLook(_ store: any RunStore) async throws -> ([Host], HostOptions) {
    let words = try limit.words
    if let hostsOf {
      let state = try await store.state(of: store.find(hostsOf).id)
      let only = try HostLimit.hosts(words, of: state)
      return (
        state.binding.hosts.filter { only?.contains($0.name) ?? true },
        hosts.completed(by: state.description?.connection ?? [])
      )
    }
    let pattern = words.unlessEmpty ?? ["all"]
    let sample = try CommandRunbook(
      AdHocCommand(
        hosts: pattern.joined(separator: ","), code: "true", batchSize: nil, user: nil, timeout: nil
      ),
      on: pattern, in: place.site, inventory: inventory,
      environment: environment.name.map(Environment.named))
    return (sample.hosts, environment.completing(hosts))
  }

  @MainActor private func isAtWork(on host: HostInquiry) async throws(TransportError) -> Bool {
    try await RemoteState.running(host).contains { $0 == holder || $0.hasPrefix(holder + "-") }
  }

  @MainActor private func refusal(
    of found: [(host: Host, lock: HostLock)], busy: [String], _ store: any RunStore
  ) async throws -> ExitStatus? {
    if try await store.openRuns().contains(where: { $0.id == holder }),
      case let mark = try await store.state(of: holder).endMark,
      found.contains(where: { $0.lock.holder == "\(holder) \(mark)" })
    {
      return refuse(
        "run \(holder) is in this state", help: "end it with `\(common.commands.cancel(holder))`",
        with: .usage)
    }
    if !busy.isEmpty {
      return refuse(
        "an action of run \(holder) is still running on \(Words.list(busy))",
        help: "repeat this command when it has ended", with: .locked)
    }
    // Only that account can see whether the holder's actions are alive.
    for (host, lock) in found {
      guard let account = lock.otherAccount else { continue }
      return refuse(
        "the lock \"\(lock.name)\" on \(host.name) belongs to the account \(account)",
        help: "repeat this command with an --inventory that logs in as \(account)", with: .locked)
    }
    return nil
  }

  @MainActor private func refuse(_ what: String, help: String, with status: ExitStatus)
    -> ExitStatus
  {
    Output.error.write(
      ErrorText(commands: common.commands, style: common.errorStyle).text(
        .usage(what, help: "nothing was freed; " + help)))
    return status
  }
}
