import Glibc
import RunbookCore
import RunbookSystem
import SystemPackage

/// The runbooks that `make release` embeds in this program, so that only one file has to be
/// copied to a machine.
///
/// They are appended to the executable: for each a line `BYTES NAME`, then its bytes. The last 32 bytes give
/// the total length. The first entry is the program's version. A plain build has no entries.
package enum BuiltInRunbooks {
  /// The prefix of their paths: `reprise:/parts/precheck.runbook`.
  package static let directory = "reprise:"

  package static var isEmpty: Bool { files.isEmpty }

  /// The version number and, in a release build, the commit and its date.
  package static var version: String {
    "2.0.0-dev" + (files["version"].map { " (\(String(decoding: $0, as: UTF8.self)))" } ?? "")
  }

  /// The content of an embedded file; nil for any other path.
  package static func file(_ path: String) -> [UInt8]? {
    components(of: path).flatMap { files[$0.joined(separator: "/")] }
  }

  /// An embedded path without `.` and `..`; nil for any other path.
  private static func components(of path: String) -> [Substring]? {
    guard path == directory || path.hasPrefix(directory + "/") else { return nil }
    var components: [Substring] = []
    for component in path.split(separator: "/").dropFirst() where component != "." {
      if component != ".." {
        components.append(component)
      } else if components.popLast() == nil {
        return nil
      }
    }
    return components
  }

  /// The files and subdirectories of an embedded directory; nil for any other directory.
  package static func names(in path: String) -> [String]? {
    guard let prefix = components(of: path)?.map({ $0 + "/" }).joined() else { return nil }
    let below = files.keys.filter { $0.hasPrefix(prefix) }
    return Set(below.map { String($0.dropFirst(prefix.count).prefix { $0 != "/" }) }).sorted()
  }

  /// Writes all of them to a new directory, to be read and changed there.
  package static func copy(to target: String) throws(CommandError) {
    let below: Set<String> = Set(
      files.keys.flatMap { name in
        name.indices.filter { name[$0] == "/" }.map { String(name[..<$0]) }
      })
    let directories = [target] + below.sorted().map { Path.join(target, $0) }
    for directory in directories where mkdir(directory, 0o777) != 0 {
      throw .output(reason: "\(directory): " + String(cString: strerror(errno)))
    }
    for (name, bytes) in files where name != "version" {
      try TextFile.write(String(decoding: bytes, as: UTF8.self), to: Path.join(target, name))
    }
  }

  private static let files = read(from: "/proc/self/exe")

  private static func read(from program: String) -> [String: [UInt8]] {
    let descriptor = open(program, O_RDONLY | O_CLOEXEC)
    guard descriptor >= 0 else { return [:] }
    defer { close(descriptor) }
    let end = Int(lseek(descriptor, 0, SEEK_END))
    let mark = String(
      decoding: bytes(descriptor, at: end - markLength, count: markLength), as: UTF8.self)
    guard mark.hasPrefix(markStart), mark.hasSuffix("\n"),
      let length = Int(mark.dropFirst(markStart.count).dropLast().drop { $0 == " " }),
      (0...end - markLength).contains(length)
    else { return [:] }
    var rest = bytes(descriptor, at: end - markLength - length, count: length)[...]
    var files: [String: [UInt8]] = [:]
    while let newline = rest.firstIndex(of: UInt8(ascii: "\n")) {
      let words = String(decoding: rest[..<newline], as: UTF8.self)
        .split(separator: " ", maxSplits: 1)
      guard words.count == 2, let size = Int(words[0]), size >= 0, size < rest.endIndex - newline
      else { return [:] }
      files[String(words[1])] = Array(rest[(newline + 1)...].prefix(size))
      rest = rest[(newline + 1 + size)...]
    }
    return files
  }

  private static let markStart = "\nreprise runbooks "
  private static let markLength = 32

  /// Reads up to `count` bytes: fewer at the end of the file, none if it can't be read.
  private static func bytes(_ descriptor: Int32, at offset: Int, count: Int) -> [UInt8] {
    (try? FileDescriptor(rawValue: descriptor).read(count, at: offset)) ?? []
  }
}
