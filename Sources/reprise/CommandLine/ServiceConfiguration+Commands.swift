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
      current = try ServiceConfiguration(path, source: .service(section)) { file in
        let settings = file.settings(of: .shared, section)
        return mistake(among: settings, for: section) ?? missingHeader(among: settings)
          ?? missingFile(among: settings)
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

  /// The server would run on with these, but not start again.
  private static func missingFile(among settings: [ConfigurationFile.Setting]) -> ConfigurationFile
    .Mistake?
  {
    let unusable = settings.first { setting in
      let path = setting.value ?? ""
      if setting.name == "inventory" { return !TextFile.exists(path) }
      guard setting.name == "access-log", path != "-" else { return false }
      return access(TextFile.exists(path) ? path : Path.directory(of: Path.whole(path)), W_OK) != 0
    }
    return unusable.map {
      $0.mistake(
        "the file of `\($0.name)` can't be used", help: "check its path and its permissions")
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
