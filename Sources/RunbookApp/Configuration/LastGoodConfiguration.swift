import FoundationEssentials
import RunbookCore
import RunbookSystem

/// What the service last accepted from a configuration file. It lies on disk, so that the runs which the service starts, a
/// restarted service and the account's commands all fall back to the same text.
struct LastGoodConfiguration: Codable, Equatable, Sendable {
  var text: String
  /// The service's working directory, to which its options are relative.
  var directory: String
  /// Those that the service uses, whether or not the file names them.
  var state: String
  var runbooks: String?

  /// Each service checks only its own options, and so has its own copy. Commands prefer that of the server.
  static func read(for path: String, by service: ConfigurationFile.Section.Kind?)
    -> LastGoodConfiguration?
  {
    guard let service else { return read(for: path, by: .serve) ?? read(for: path, by: .standby) }
    return try? JSONDecoder().decode(
      Self.self, from: Data(TextFile.bytes(of: file(for: path, service), mayWait: false)))
  }

  func write(for path: String, by service: ConfigurationFile.Section.Kind) throws {
    let file = Self.file(for: path, service)
    // The text may hold passwords.
    DefaultPlaces.makePrivate(Path.directory(of: file))
    try TextFile.write(String(decoding: JSONEncoder().encode(self), as: UTF8.self), to: file)
  }

  private static func file(for path: String, _ service: ConfigurationFile.Section.Kind) -> String {
    Path.join(
      Path.directory(of: DefaultPlaces.userState),
      "reprise-config/\(service)-" + SHA256.hash(Array(path.utf8)).prefix(16).hexadecimal)
  }
}
