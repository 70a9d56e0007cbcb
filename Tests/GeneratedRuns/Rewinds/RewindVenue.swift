/// Where the commands of a `RewindTrial` are typed: a simulation, or the built program with real sshd.
protocol RewindVenue {
  var hosts: DependentHosts { get }

  /// Puts a version of the runbook on disk.
  mutating func save(_ runbook: RewindRunbook) throws

  /// - Parameter killedAfter: about so many events after those with which the command takes the run over.
  mutating func perform(_ command: RewindCommand, killedAfter: Int?) async throws -> PrintedScreen
}
