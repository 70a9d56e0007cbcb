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

  static func read(for path: String) -> LastGoodConfiguration? {
    try? JSONDecoder().decode(
      Self.self, from: Data(TextFile.bytes(of: file(for: path), mayWait: false)))
  }

  func write(for path: String) throws {
    let file = Self.file(for: path)
    // The text may hold passwords.
    DefaultPlaces.makePrivate(Path.directory(of: file))
    try TextFile.write(String(decoding: JSONEncoder().encode(self), as: UTF8.self), to: file)
  }

  private static func file(for path: String) -> String {
    Path.join(
      Path.directory(of: DefaultPlaces.userState),
      "reprise-config/" + SHA256.hash(Array(path.utf8)).prefix(16).hexadecimal)
  }
}
