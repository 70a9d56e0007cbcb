import FoundationEssentials
import Glibc
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// The guest whose command line this process carries out on the server, and what that server offers.
///
/// The server has only identified them. Each command checks their rights itself, just before it acts, since a dialogue can turn
/// one command into another. In a process without a caller, every such check passes.
package struct Caller: Codable, Sendable {
  static let variable: String = "REPRISE_CALLER"

  /// Read it at the start: that keeps child processes from inheriting it.
  package static let current: Caller? = {
    guard let text = Terminal.environment(variable) else { return nil }
    unsetenv(variable)
    // Going on would be going on without any limit.
    guard let caller = try? JSONDecoder().decode(Caller.self, from: Data(text.utf8)) else {
      Output.error.write("error: reprise was upgraded on the server; restart `reprise serve`\n")
      _exit(ExitStatus.state.rawValue)
    }
    return caller
  }()

  private static let guest: Invitations.Guest? = current.map { .init(fields: $0.invitation) }

  /// For the commands that messages suggest.
  package static let reader: RemoteReader? = current.map { caller in
    RemoteReader(
      runbooks: Path.absolute(caller.runbooks), inventory: caller.inventory.map(Path.whole),
      mayResume: { has(.operate, on: $0) })
  }

  package let request: CommandRequest
  /// The server's options for reaching hosts.
  package let hostFlags: [String]
  package let runbooks: String
  /// That of `serve --inventory`.
  package let inventory: String?
  private let invitation: [String]
  private let offered: [String]

  @MainActor init(_ request: CommandRequest, of guest: Invitations.Guest, _ launcher: RunLauncher) {
    var guest: Invitations.Guest = guest
    guest.hashes = []
    (self.request, invitation) = (request, guest.fields)
    (hostFlags, inventory) = (launcher.hostFlags, launcher.inventory)
    (runbooks, offered) = (launcher.runbooks.path, launcher.offered.patterns.map(\.description))
  }

  private var catalog: GuestCatalog {
    GuestCatalog(
      runbooks: RunbookDirectory(path: runbooks),
      offered: Offering(offered.map(RunbookPattern.init(stored:))))
  }

  // MARK: - Runs

  @Sendable package static func sees(_ kind: RunKind) -> Bool { guest?.sees(kind.example) ?? true }

  package static func has(_ role: Role, on run: RunState) -> Bool {
    guest?.roles(on: run).contains(role) ?? true
  }

  /// - Parameter deed: what needs it, such as `--accept`.
  package static func require(_ role: Role, on run: RunState, for deed: String) throws(CommandError)
  {
    if !has(role, on: run) { throw .lacks(role, to: deed) }
  }

  /// The same, without reading the run for a command that has no caller.
  @MainActor package static func require(
    _ role: Role, on run: RunSummary, in store: any RunStore, for deed: String
  ) async throws {
    if current != nil { try require(role, on: await store.state(of: run.id), for: deed) }
  }

  /// Throws if the answer to an `ask` would lead a path out of its directory, or change the host of an address.
  package static func admit(answer: String, to step: Step, of run: RunState) throws(CommandError) {
    guard let value = try? step.askedValue?.parse(answer: answer),
      let problem = guest?.problem(answering: step.path, with: value, in: run)
    else { return }
    throw .usage(
      "invalid answer for `\(step.path)`: " + problem.dropLast(), help: "give another value")
  }

  /// Whether the caller may learn that there is such an archived run.
  @MainActor static func sees(archived id: String, of store: any RunStore) async -> Bool {
    if guest?.rights.seesEverything ?? true { return true }
    return (try? await ArchivedRun(id, of: store)).map { sees($0.summary.kind) } ?? false
  }

  // MARK: - Runbooks

  /// The names that `list` shows; nil without a caller.
  package static var runbookNames: [String]? {
    guest.flatMap { current?.catalog.names(for: $0, role: .view) }
  }

  package static func has(_ role: Role, for identity: RunIdentity) -> Bool {
    guest?.rights.has(role, for: identity) ?? true
  }

  /// The inputs with which the caller starts or corrects a run, including those that their invitation fixes. Nil without a caller.
  ///
  /// - Parameter given: reads the caller's own values.
  package static func inputs(
    for identity: RunIdentity, correcting run: RunState? = nil,
    given: ([InputDeclaration]) throws -> [String: String]
  ) throws(CommandError) -> [String: String]? {
    guard let current, let guest else { return nil }
    do {
      var rules: GuestInputs = try current.catalog.inputs(of: identity, for: guest)
      if let run {
        rules = try GuestInputs(EditedRunbook.loaded(for: run).plan, identity, for: guest, run: run)
      }
      let values: [String: String] = try given(rules.plan.inputs)
      if let name = values.filter({ CredentialMask.isMasked($1) }).keys.min() {
        throw CommandError.usage(
          "`\(name)` has \(CredentialMask.hidden) in place of a credential",
          help: "put its value back")
      }
      // The command refuses an unknown name, and suggests the right one.
      let unknown: [String: String] = values.filter { name, _ in
        !rules.plan.inputs.contains { $0.name == name }
      }
      return try rules.admit(
        values.filter { unknown[$0.key] == nil }, current: run?.binding.inputs ?? [:]
      ).merging(unknown) { $1 }
    } catch let refusal as RunLauncher.Refusal {
      if refusal.reason == Role.start.lack { throw .lacks(.start, to: "starting \(identity)") }
      let problem: String =
        (refusal.reason.prefix(1).lowercased() + refusal.reason.dropFirst().dropLast())
        .replacing("on the command line", with: "on the server itself")
      throw refusal.kind == .forbidden
        ? .forbidden(problem, help: "leave it out, or ask whoever runs the server")
        : .usage(
          problem,
          help: "`\(StateLocation(given: nil).commands.list(identity.name))` shows what it takes")
    } catch {
      throw CommandError(error)
    }
  }

  /// The environments in which the caller finds a runbook.
  package static func environments(of name: String) -> [String]? {
    guest.flatMap { current?.catalog.identities(of: name, for: $0, role: .view) }?
      .compactMap(\.environment).unlessEmpty
  }
}

extension CommandError {
  package static func lacks(_ role: Role, to deed: String) -> CommandError {
    .forbidden(
      "\(deed) needs the role `\(role.rawValue)`, which \(Person.current.name) does not have here",
      help: "nothing was changed. Ask somebody who has it, or whoever runs the server")
  }

  package static func lacksForce(despite later: [LaterRun]) -> CommandError {
    let ids: [String] = later.compactMap(\.summary).filter { Caller.sees($0.kind) }.map(\.id)
    let names: String = ids.isEmpty ? "" : " (\(Words.list(ids)))"
    return .lacks(.force, to: "this could undo the work of later runs\(names), so it")
  }

  /// The error for somebody on another machine, without what it says of a run that they may not see.
  package var forCaller: CommandError {
    if case .secret(var problem) = self, Caller.current != nil {
      problem.remedy += "; a secret's file, variable or command is that of the server"
      return .secret(problem)
    }
    guard case .collision(let collision) = self, !Caller.has(.view, on: collision.other) else {
      return self
    }
    return .blackout(Blackout(collision: collision.safeguard))
  }
}
