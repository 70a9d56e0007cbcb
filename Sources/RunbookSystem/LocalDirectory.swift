import Glibc
import RunbookCore
import RunbookEngine

/// Lists and hashes a directory for `upload`.
///
/// Its digest is that of a line `KIND/MODE/SIZE/NAME` for each entry, parents first, an empty line, and the contents.
/// It covers no timestamps or owners, so a resume from another checkout gets the same one. Stored runs have it pinned.
struct LocalDirectory {
  private let root: String
  private let exclusions: Exclusions
  private var index: [UInt8] = []
  private var entries: [DirectoryListing.Entry] = []
  /// For each entry, the position of its directory, or its own if it is one.
  private var directories: [Int] = []

  static func read(_ source: UploadedDirectory) throws(LocalFileProblem) -> UploadSource {
    var directory = LocalDirectory(root: source.path, exclusions: Exclusions(source.patterns))
    try directory.add("", parent: 0)
    return try directory.hashed()
  }

  private mutating func hashed() throws(LocalFileProblem) -> UploadSource {
    var whole = SHA256.Hasher()
    whole.update(index + [10])
    var size = index.count + 1
    for position in entries.indices {
      switch entries[position].kind {
      case .directory: break
      case .link(let target): whole.update(Array(target.utf8))
      case .file(let listed):
        let path = root + entries[position].path
        let digest = try LocalFileReading.hash(path) { whole.update($0) }
        guard digest.size == listed.size else {
          throw LocalFileProblem(path: path, reason: "it changed during the upload")
        }
        entries[position].kind = .file(digest)
        size += digest.size
      }
    }
    let order = entries.indices.sorted { (directories[$0], $0) < (directories[$1], $1) }
    return UploadSource(
      digest: FileDigest(size: size, sha256: whole.finish()),
      listing: DirectoryListing(order.map { entries[$0] }))
  }

  /// - Parameter closed: the permissions of group and others, if a subdirectory above the entry keeps them out. The host may
  ///   already have that directory, and with a wider mode.
  private mutating func add(_ name: String, parent: Int, closed: Int = 0) throws(LocalFileProblem) {
    let path = root + name
    var status = stat()
    guard lstat(path, &status) == 0 else { throw LocalFileReading.problem(path) }
    if !name.isEmpty, exclusions.contain(name, isDirectory: status.st_mode & S_IFMT == S_IFDIR) {
      return
    }
    guard entries.count <= Limits.uploadEntries else {
      throw LocalFileProblem(
        path: root, reason: "it has more than \(Limits.uploadEntries) entries; upload a tar file")
    }
    guard !name.utf8.contains(10) else {
      throw LocalFileProblem(path: path, reason: "its name contains a line break")
    }
    let own: Int = Int(status.st_mode & 0o755 | 0o400)
    let (mode, position) = (status.st_mode & S_IFMT == S_IFREG ? own & ~closed : own, entries.count)
    func append(_ kind: DirectoryListing.Entry.Kind, _ letter: String, size: Int, directory: Int) {
      index += "\(letter)/\(String(mode, radix: 8))/\(size)/\(name)\n".utf8
      entries.append(.init(path: name, mode: mode, kind: kind))
      directories.append(directory)
    }
    switch status.st_mode & S_IFMT {
    case S_IFREG:
      append(
        .file(FileDigest(size: status.st_size, sha256: "")), "f", size: status.st_size,
        directory: parent)
    case S_IFLNK:
      append(.link(target: try Self.target(of: path)), "l", size: status.st_size, directory: parent)
    case S_IFDIR:
      append(.directory, "d", size: 0, directory: position)
      let shut: Int = name.isEmpty ? 0 : LocalFileReading.closedPermissions(below: status)
      for child in try Self.names(in: path) {
        try add(name.isEmpty ? child : name + "/" + child, parent: position, closed: closed | shut)
      }
    default: throw LocalFileProblem(path: path, reason: "it is a special file; upload a tar file")
    }
  }

  private static func target(of link: String) throws(LocalFileProblem) -> String {
    var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
    let count = readlink(link, &buffer, buffer.count)
    guard count >= 0 else { throw LocalFileReading.problem(link) }
    guard !buffer.contains(10), let target = String(validating: buffer[..<count], as: UTF8.self)
    else {
      throw LocalFileProblem(
        path: link, reason: "its target contains a line break, or is not UTF-8")
    }
    return target
  }

  private static func names(in path: String) throws(LocalFileProblem) -> [String] {
    guard let directory = opendir(path) else { throw LocalFileReading.problem(path) }
    defer { closedir(directory) }
    var names: [String] = []
    while names.count <= Limits.uploadEntries, let entry = readdir(directory) {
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
