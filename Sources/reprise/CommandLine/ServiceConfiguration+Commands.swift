import Glibc
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

extension ServiceConfiguration {
  /// Sets `current` before a command starts its work.
  ///
  /// - Parameter command: nil for the overview.
  static func load(for command: (any Command)?) throws(CommandError) {
    guard let (path, source) = locate(command?.common.config) else { return }
    if let service = command as? any ServiceCommand {
      // A second server of the same account must not take the first one's options.
      guard source == .option else { return }
      let section = type(of: service).section
      current = try ServiceConfiguration(path, source: .service) { file in
        let settings = file.settings(of: .shared, section)
        return mistake(among: settings, for: section) ?? missingHeader(among: settings)
      }
      setenv(variable, Path.whole(path), 1)
    } else {
      do {
        current = try ServiceConfiguration(path, source: source, check: mistake(in:))
      } catch {
        // With a state of its own, `reprise stop` works whatever has happened to the file.
        guard source != .option,
          command?.common.stateOption ?? Terminal.environment(StateLocation.stateVariable) != nil
        else { throw error }
        warn(error.sentence(withHelp: true))
      }
    }
    if let warning = current?.warning, !(command is DoctorCommand) { warn(warning) }
  }

  private static func missingHeader(among settings: [ConfigurationFile.Setting])
    -> ConfigurationFile.Mistake?
  {
    if (settings.map(\.option) + CommandLine.arguments).contains(where: {
      $0.hasPrefix("--user-header")
    }) {
      return nil
    }
    return settings.first { ["groups-header", "sign-out-url"].contains($0.name) }.map {
      $0.mistake("`\($0.name)` needs `user-header`", help: "add it, such as 10.0.0.5=X-Remote-User")
    }
  }

  private static func warn(_ text: String) {
    if !Person.isServed, !Person.isStandby {
      Output.error.write("warning: \(Printable.text(text))\n")
    }
  }

  /// A file for one of the two services may have that one's options before any section.
  @Sendable private static func mistake(in file: ConfigurationFile) -> ConfigurationFile.Mistake? {
    let shared = file.settings(of: .shared)
    if let found = mistake(among: shared, for: .serve), mistake(among: shared, for: .standby) != nil
    {
      return found
    }
    return mistake(among: file.settings(of: .serve), for: .serve)
      ?? mistake(among: file.settings(of: .standby), for: .standby)
  }

  private static func mistake(
    among settings: [ConfigurationFile.Setting], for service: ConfigurationFile.Section.Kind
  ) -> ConfigurationFile.Mistake? {
    service == .serve
      ? ServeCommand.mistake(among: settings) : StandbyCommand.mistake(among: settings)
  }
}
