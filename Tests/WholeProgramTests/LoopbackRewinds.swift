import Foundation
import RunbookApp
import RunbookCore
import RunbookEngine

@testable import GeneratedRuns
@testable import Harness

/// The built program and one real sshd for each host of a `RewindRunbook`. A class, because it owns their directories.
final class LoopbackRewinds: RewindVenue {
  /// Roughly, to kill a command about where the simulation would.
  private static let eventsPerScript = 8

  private let engine: LoopbackEngine
  private let world: LoopbackWorld
  private let setting: RewindSetting
  private var saved: [String: String] = [:]
  private var stopped: LoopbackSSHD?

  var hosts: DependentHosts { world.hosts }

  init(_ servers: [LoopbackSSHD]) throws {
    (engine, world) = (try LoopbackEngine(servers), try LoopbackWorld())
    setting = RewindSetting(
      shell: world.shell, directory: world.directory, ports: servers.map(\.port))
    try FileManager.default.createDirectory(
      atPath: engine.directory + "/parts", withIntermediateDirectories: false)
  }

  func restore() async throws {
    try await stopped?.start()
    try world.end()
    try await engine.restore()
  }

  /// Leaves unchanged files alone, since the program reads when an upload was last edited.
  func save(_ runbook: RewindRunbook) throws {
    for (name, text) in runbook.files(setting) where saved.updateValue(text, forKey: name) != text {
      try engine.write(name, text)
    }
  }

  /// An outage begins with the next command.
  func perform(_ command: RewindCommand, killedAfter: Int?) async throws -> PrintedScreen {
    try await followOutage()
    let events = try await engine.eventCount()
    let place = command.verb == "run" ? ["--runbooks", engine.directory] : []
    let result = try await engine.reprise(command.words + place + engine.connectionOptions) {
      process in
      if let killedAfter { world.kill(process, afterScripts: killedAfter / Self.eventsPerScript) }
    }
    world.spare()
    try await engine.waitForScripts()
    world.readFiles()
    var screen = PrintedScreen(exit: .refused, lines: Self.lines(of: result))
    guard engine.hasState else { throw TestFailure(result.errorText) }
    let run = try await StateLocation.openStore("\(engine.directory)/state").find(nil)
    if run.eventCount == events {
      // A rollback that a point of no return prevents altogether leaves no event.
      if result.status == 1 { screen.exit = .stopped }
      if screen.says("Nothing was changed.") { screen.exit = .asksToChoose }
      return screen
    }
    screen.exit = .init(run.state)
    if result.status == 128 + SIGKILL {
      screen.lines = Self.lines(of: try await engine.reprise(["show", run.id]))
    } else if !Self.statuses(for: screen.exit).contains(result.status) {
      throw TestFailure(
        "exit \(result.status), but \(run.state):\n\(result.text)\(result.errorText)")
    }
    return screen
  }

  private static func statuses(for exit: PrintedScreen.Exit) -> [Int] {
    switch exit {
    case .succeeded: [0]
    case .rolledBack: [0, 1]
    case .waitsForHosts: [69, 75]
    case .stopped, .stuck: [1, 75]
    case .killed, .asksToChoose, .refused: []
    }
  }

  private static func lines(of result: RepriseProcess.Result) -> [String] {
    (result.errorText + result.text).split(separator: "\n").map(String.init)
  }

  private func followOutage() async throws {
    let server = hosts.world.withLock { $0.unreachable }
      .flatMap(RewindSetting.hosts.firstIndex).map { engine.servers[$0] }
    guard server !== stopped else { return }
    try await stopped?.start()
    server?.stop()
    stopped = server
  }
}
