import Glibc
import RunbookCore
import RunbookEngine

/// A directory presented as one file, without a copy on disk. `tree.sh` unpacks it.
///
/// The file has a line `KIND/MODE/SIZE/NAME` for each entry, parents first, then an empty line, then the
/// contents. It has no timestamps or owners, so a resume from another checkout gets the same checksum.
struct DirectoryArchive: Sendable {
  private static let entryLimit: Int = 10_000

  private var index: [UInt8] = []
  private var files: [(path: String, size: Int)] = []
  private var entryCount: Int = 0

  /// - Parameter root: ends with a slash.
  init(_ root: String) throws(LocalFileProblem) {
    try add("", in: root)
    index.append(10)
  }

  /// At most `count` bytes; fewer only at the end.
  func read(at offset: Int, count: Int) throws(LocalFileProblem) -> [UInt8] {
    var bytes = Array(index.dropFirst(offset).prefix(count))
    var start = index.count
    for file in files where bytes.count < count {
      let position = offset + bytes.count - start
      start += file.size
      guard position < file.size else { continue }
      let descriptor = try LocalFileReading.open(file.path)
      defer { close(descriptor) }
      let wanted = min(file.size - position, count - bytes.count)
      let piece = try LocalFileReading.read(descriptor, file.path, at: position, count: wanted)
      guard piece.count == wanted else {
        throw LocalFileProblem(path: file.path, reason: "it changed during the upload")
      }
      bytes += piece
    }
    return bytes
  }

  private mutating func add(_ name: String, in root: String) throws(LocalFileProblem) {
    let path = root + name
    guard entryCount <= Self.entryLimit else {
      throw LocalFileProblem(
        path: root, reason: "it has more than \(Self.entryLimit) entries; upload a tar file")
    }
    entryCount += 1
    guard !name.utf8.contains(10) else {
      throw LocalFileProblem(path: path, reason: "its name contains a line break")
    }
    var status = stat()
    guard lstat(path, &status) == 0 else { throw LocalFileReading.problem(path) }
    let mode = String(status.st_mode & 0o755 | 0o400, radix: 8)
    switch status.st_mode & S_IFMT {
    case S_IFREG:
      index += "f/\(mode)/\(status.st_size)/\(name)\n".utf8
      files.append((path, status.st_size))
    case S_IFDIR:
      index += "d/\(mode)/0/\(name)\n".utf8
      for child in try Self.names(in: path) {
        try add(name.isEmpty ? child : name + "/" + child, in: root)
      }
    default:
      throw LocalFileProblem(
        path: path, reason: "it is a symbolic link or a special file; upload a tar file")
    }
  }

  private static func names(in path: String) throws(LocalFileProblem) -> [String] {
    guard let directory = opendir(path) else { throw LocalFileReading.problem(path) }
    defer { closedir(directory) }
    var names: [String] = []
    while names.count <= entryLimit, let entry = readdir(directory) {
      let name = withUnsafeBytes(of: &entry.pointee.d_name) {
        String(validating: $0.prefix { $0 != 0 }, as: UTF8.self)
      }
      guard let name else {
        throw LocalFileProblem(path: path, reason: "a name in it is not UTF-8")
      }
      if name != ".", name != ".." { names.append(name) }
    }
    return names.sorted()
  }
}
