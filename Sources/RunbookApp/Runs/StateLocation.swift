import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookStore
import RunbookSystem

/// Where runs are stored: the directory of a SQLite file, or the address of a PostgreSQL database.
package struct StateLocation: Sendable {
  package static let stateVariable: String = "REPRISE_STATE"

  private let given: String?

  /// - Parameter given: the value of `--state`; without it, the environment or the default applies.
  package init(given: String?) { self.given = given }

  /// The directory of the SQLite file, or the address of a database.
  package var state: String {
    let known: String? = Terminal.environment(Self.stateVariable)
    // Commands that we print or start have the address without its password. Restore it from the variable.
    if let known, let given {
      let shown = Self.shown(known)
      if shown == given || Self.isDatabase(given) && shown.hasPrefix(given + "?") { return known }
    }
    let service = ServiceConfiguration.current
    if given == nil, service?.source == .option, let state = service?.state {
      return StateLocation(given: state).state
    }
    return given ?? known ?? service?.state ?? DefaultPlaces.state
  }

  /// The state for display: an absolute directory, or an address without its password.
  package var shownState: String { isDatabase ? Self.shown(state) : Path.whole(state) }

  /// Builds the commands that messages suggest, with `--state` if it was given.
  package var commands: Commands {
    Commands(
      stateFlags: stateFlags, runbooks: DefaultPlaces.wholeRunbooks,
      offersShell: !Person.current.isKnown, remote: Caller.reader)
  }
  package var stateFlags: [String] {
    if let caller = Caller.current {
      return caller.request.serverOption.map { ["--server", $0] } ?? []
    }
    let file: String? = ServiceConfiguration.current.flatMap {
      $0.source == .option ? $0.content.path : nil
    }
    return (given.map { ["--state", Self.shown($0)] } ?? [])
      + (file.map { ["--config", $0] } ?? [])
  }

  var isGiven: Bool { given != nil }

  @MainActor package func openStore(forNewRun: Bool = false) async throws(CommandError)
    -> any RunStore
  {
    try await Self.openStore(state, forNewRun: forNewRun)
  }

  /// Opens the store. The only place that knows its concrete type.
  ///
  /// - Parameter forNewRun: create the store if it is missing.
  /// - Throws: `noRuns` if there is no state yet.
  @MainActor package static func openStore(
    _ state: String, forNewRun: Bool = false
  ) async throws(CommandError) -> any RunStore {
    do throws(JournalError) {
      if !isDatabase(state) {
        guard !PostgresAddress.resembles(state) else {
          throw JournalError.other(
            "\(shown(state)) is not a valid address: use postgres://USER@HOST/DATABASE")
        }
        try TrackedState.refuse(state)
      }
      return try await DatabaseStore.open(forWriting: forNewRun, at: state)
    } catch {
      if case .notFound = error, !forNewRun { throw .noRuns(directory: shown(state)) }
      throw .journal(error)
    }
  }

  /// Whether the state is in a database server, not in a directory.
  package var isDatabase: Bool { Self.isDatabase(state) }

  package static func isDatabase(_ state: String) -> Bool { PostgresAddress(state) != nil }

  /// The state's location without a password, safe to display.
  package static func shown(_ state: String) -> String { PostgresAddress.shown(state) }

  /// The hosts of a run that also store its state. Trouble on such a host may take the journal down with it.
  package func hostsOfState(among hosts: [Host]) -> [String] {
    let servers = PostgresAddress(state)?.hosts ?? []
    return hosts.filter { servers.contains($0.name) || servers.contains($0.address) }.map(\.name)
  }
}

extension StateLocation {
  /// The library that reads a state directory.
  static var sqlite: SQLiteVersion { .current }
}
