import Glibc
import RunbookCore
import RunbookLanguage
import RunbookSystem

/// The runbooks that a person has reviewed and allowed assistants to plan. Planning needs consent because it
/// runs a runbook's checks and the commands of its secrets.
///
/// Stored as one line `HASH PATH` each, in the user's state directory. The hash covers the runbook's file,
/// its parts, the site file, the files and directories that they name, and the inventory.
package enum AllowedRunbooks {
  private static var directory: String {
    Path.join(Path.directory(of: DefaultPlaces.userState), "reprise-allowed")
  }
  private static var file: String { Path.join(directory, "runbooks") }

  /// - Returns: the files that the hash covers.
  package static func allow(
    _ sources: [SourceFile], _ inventory: Inventory?, as runbook: String
  ) throws(CommandError) -> [SourceFile] {
    let files = sources + (inventory.map { [$0.file] } ?? [])
    DefaultPlaces.makePrivate(directory)
    let descriptor = open(file, O_WRONLY | O_CREAT | O_APPEND | O_NOFOLLOW | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else {
      throw .output(reason: "\(file): " + String(cString: strerror(errno)))
    }
    defer { close(descriptor) }
    let line = Array("\(hash(files)) \(Path.whole(runbook))\n".utf8)
    guard write(descriptor, line, line.count) == line.count else {
      throw .output(reason: "\(file): " + String(cString: strerror(errno)))
    }
    return files
  }

  package static func contains(_ sources: [SourceFile], _ inventory: Inventory?) -> Bool {
    guard let bytes = try? TextFile.bytes(of: file) else { return false }
    let files = sources + (inventory.map { [$0.file] } ?? [])
    let wanted = Array("\(hash(files)) ".utf8)
    return bytes.split(separator: 0x0A).contains { $0.starts(with: wanted) }
  }

  /// Hashes the contents and the absolute paths. Paths count because relative names resolve against them.
  private static func hash(_ files: [SourceFile]) -> String {
    var pieces = files.map { (path: Path.whole($0.name), bytes: $0.bytes) }
      .sorted { $0.path < $1.path }
      .flatMap { [Array("\($0.path)\n\($0.bytes.count)\n".utf8), $0.bytes] }[...]
    return SHA256.hash { pieces.popFirst() }.hexadecimal
  }
}
