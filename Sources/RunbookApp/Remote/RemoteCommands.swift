import Glibc
import RunbookCore
import RunbookReport
import RunbookSystem

/// The server's side of `--server`: it starts a keeper for each command line, which runs the ordinary command for a `Caller`.
///
/// A class because it counts those processes.
@MainActor package final class RemoteCommands {
  private let launcher: RunLauncher
  private var keepers: [(guest: String, program: DetachedProgram)] = []

  package init(_ launcher: RunLauncher) { self.launcher = launcher }

  /// A guest can't name another's command.
  package nonisolated static func socket(of id: String, for guest: Invitations.Guest)
    -> KeeperSocket
  {
    KeeperSocket(for: ["\(geteuid())", guest.name, id])
  }

  /// Does nothing if the request has been started before.
  package func start(_ request: CommandRequest, for guest: Invitations.Guest) throws {
    guard let listener = try Self.socket(of: request.id, for: guest).claim() else { return }
    defer { close(listener) }
    keepers.removeAll { $0.program.hasEnded }
    guard keepers.count < Limits.commands,
      keepers.count(where: { $0.guest == guest.name }) < Limits.commandsPerGuest
    else { throw RunLauncher.Refusal(kind: .busy, reason: "Too many commands are running.") }
    try record(request, of: guest)
    let variables: [String: String] = [
      CommandKeeper.variable: "1",
      Caller.variable: Caller(request, of: guest, launcher).compactJSON,
    ]
    let program: DetachedProgram = try launcher.spawn(
      [request.command] + request.arguments,
      environment: launcher.variables(for: guest.name, .none).merging(variables) { $1 },
      input: listener)
    keepers.append((guest.name, program))
  }

  /// A preview runs checks on the hosts, and leaves no run. Only the runbook knows which inputs are credentials, so none is logged.
  private func record(_ request: CommandRequest, of guest: Invitations.Guest) throws {
    guard let deed = ["plan": "previewed", "diff": "compared"][request.command] else { return }
    let words: [String] = request.arguments.map { word in
      word.prefixMatch(of: /(--input=)?\w+=/).map { $0.0 + CredentialMask.hidden } ?? word
    }
    let line: String = ([guest.name, deed] + words).map(Commands.quoted).joined(separator: " ")
    if let problem = launcher.previewLog.append(line) {
      throw RunLauncher.Refusal(reason: "The preview can't be recorded: \(problem)")
    }
  }
}
