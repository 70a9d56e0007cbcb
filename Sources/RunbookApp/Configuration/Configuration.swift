/// One version of the service's configuration, without mistakes.
package struct Configuration: Sendable {
  /// Absolute.
  package let path: String
  let text: String
  package let file: ConfigurationFile
  package internal(set) var environments: [Environment] = []
  /// Environments that only a later version with a mistake has. Nothing runs in them, but their hosts are closed.
  var drafts: [Environment] = []
  package private(set) var schedules: [Schedule] = []
  package private(set) var alerts: [AlertRule] = []

  init(_ text: String, path: String) throws(ConfigurationFile.Mistake) {
    (self.path, self.text, file) = (path, text, try ConfigurationFile(text))
    for section in file.sections where section.kind == .environment {
      environments.append(try Environment(section, in: path))
    }
    for section in file.sections where section.kind == .schedule {
      schedules.append(try Schedule(section, among: environments))
    }
    for section in file.sections where section.kind == .alert {
      alerts.append(try AlertRule(section, among: environments))
    }
  }

  package func environment(named name: String?) -> Environment? {
    environments.first { $0.name == name }
  }

  /// The values that the file gives to an option of `serve`.
  func values(of option: String) -> [String] {
    file.settings(of: .shared, .serve).filter { $0.name == option }.compactMap(\.value)
  }
}
