import ArgumentParser
import RunbookApp
import RunbookCore

/// A command that runs as a service, and can take its options from the configuration.
protocol ServiceCommand: Command {
  static var section: ConfigurationFile.Section.Kind { get }
  @MainActor func serve() async throws -> ExitStatus
}

extension ServiceCommand {
  @MainActor func execute() async throws -> ExitStatus {
    guard let configuration = ServiceConfiguration.current?.content else {
      return try await serve()
    }
    let command: Self
    do {
      // Of two values for an option the later one counts, so the command line wins.
      command = try Self.parse(
        configuration.file.settings(of: .shared, Self.section).map(\.option)
          + CommandLine.arguments.dropFirst(2))
    } catch {
      throw CommandError.usage(
        "\(configuration.path): \(Self.message(for: error))", help: Self.help)
    }
    return try await command.serve()
  }

  /// The first of these settings that the command would refuse.
  static func mistake(among settings: [ConfigurationFile.Setting]) -> ConfigurationFile.Mistake? {
    func problem(_ settings: [ConfigurationFile.Setting]) -> String? {
      do {
        _ = try parse(["--config=-"] + settings.map(\.option))
        return nil
      } catch {
        return message(for: error)
      }
    }
    if settings.isEmpty || problem(settings) == nil { return nil }
    return settings.lazy.compactMap { setting in
      problem([setting]).map { setting.mistake($0, help: help) }
    }.first
  }

  private static var help: String { "its options are those of `reprise \(section) --help`" }
}
