import RunbookCore
import RunbookReport
import RunbookSystem

/// Keeps a running service's environments and schedules up to date with their file.
@MainActor package struct ConfigurationWatch {
  private let location: StateLocation
  /// Nil for a standby, which has none.
  private let runbooks: RunbookDirectory?

  package init(location: StateLocation, runbooks: RunbookDirectory?) {
    (self.location, self.runbooks) = (location, runbooks)
  }

  /// Call it once the service has started with the configuration.
  package func start() {
    guard let first = ServiceConfiguration.current else { return }
    accept(first.content)
    Task {
      var (inForce, seen) = (first, first)
      while (try? await Task.sleep(for: .seconds(1))) != nil {
        let now = inForce.reloaded
        defer { seen = now }
        // A half-written file may be valid, so a version counts only when it is read twice.
        guard Self.isSame(now, seen), !Self.isSame(now, inForce) else { continue }
        (inForce, ServiceConfiguration.current) = (now, now)
        if let warning = now.warning {
          say("error: " + warning)
          continue
        }
        accept(now.content)
        let options = [now, first].map {
          $0.content.file.settings(of: .shared, .serve, .standby).map(\.option)
        }
        say(
          "Reloaded \(now.content.path)."
            + (options[0] == options[1] ? "" : " Its changed options need a restart."))
      }
    }
  }

  private static func isSame(_ one: ServiceConfiguration, _ other: ServiceConfiguration) -> Bool {
    one.content.text == other.content.text && one.warning == other.warning
  }

  private func accept(_ configuration: Configuration) {
    let own = LastGoodConfiguration(
      text: configuration.text, directory: Path.absolute("."),
      state: location.isDatabase ? location.state : location.shownState,
      runbooks: runbooks.flatMap { TextFile.exists($0.path) ? Path.whole($0.path) : nil })
    do {
      try own.write(for: configuration.path, by: runbooks == nil ? .standby : .serve)
    } catch {
      say(
        "warning: no copy of the configuration is kept: "
          + CommandError(error).sentence(withHelp: false))
    }
    guard let path = runbooks?.path else { return }
    Task {
      for warning in await blocking({ configuration.warnings(for: RunbookDirectory(path: path)) }) {
        say("warning: " + warning)
      }
    }
  }

  private func say(_ text: String) { Output.error.write(Printable.text(text) + "\n") }
}
