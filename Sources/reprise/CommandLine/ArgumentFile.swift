import RunbookApp
import RunbookLanguage
import Synchronization

/// The file of an argument `@FILE`.
enum ArgumentFile {
  private static let known: Mutex<[String: [UInt8]]> = Mutex([:])

  /// Reads it only once, since it may be a pipe. Nil for any other argument.
  static func read(_ argument: String) throws(CommandError) -> SourceFile? {
    guard argument.hasPrefix("@") else { return nil }
    let path = String(argument.dropFirst())
    if let text = Caller.current?.request.files?[path] {
      return SourceFile(name: path, bytes: Array(text.utf8))
    }
    // The argument may be a guest's, and errors quote what was read.
    if Person.isServed {
      throw .usage("the service does not read `\(argument)`", help: "list the hosts themselves")
    }
    if let bytes = known.withLock({ $0[path] }) { return SourceFile(name: path, bytes: bytes) }
    let file = try TextFile.read(path).decoded()
    known.withLock { $0[path] = file.bytes }
    return file
  }
}
