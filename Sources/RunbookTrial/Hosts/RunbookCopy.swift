import Glibc
import RunbookApp
import RunbookCore
import RunbookSystem

/// The files that local steps get on a throwaway host: the runbook's directory, without its secrets.
///
/// Hidden entries and `state` come along only if the runbook names them. That holds for all entries if the directory is
/// the user's home, or very large.
struct RunbookCopy: Sendable {
  static let directory: String = "/runbooks"

  private let source: String
  /// Relative to `source`.
  private(set) var files: [String] = []

  private static let mostBytes: Int = 256 << 20
  private static let mostFiles: Int = 20_000

  init(
    _ loaded: RunbookDirectory.Loaded, _ binding: Binding,
    home: String? = Terminal.environment("HOME")
  ) {
    source = Path.absolute(Path.directory(of: loaded.plan.origin.file))
    guard BuiltInRunbooks.file(loaded.plan.origin.file) == nil else { return }
    let words = (Array(loaded.texts.values) + binding.inputs.values.map(\.environmentText)).flatMap
    { text in
      text.split { !$0.isLetter && !$0.isNumber && !"./_+-".contains($0) }
    }
    let named = Set(words.map { String($0.trimmingPrefix("./").prefix { $0 != "/" }) })
    let entries = TextFile.names(in: source).sorted()
    let isHome = (Path.absolute(home ?? "/") + "/").hasPrefix(Path.join(source, ""))
    let usual = entries.filter { named.contains($0) || !$0.hasPrefix(".") && $0 != "state" }
    let all =
      (isHome ? nil : walk(usual, isBounded: true)) ?? walk(
        entries.filter(named.contains), isBounded: false) ?? []

    // Another runbook's secrets are as real as this one's.
    let others = all.filter { $0.hasSuffix(".runbook") }.compactMap { file in
      (try? TextFile.bytes(of: Path.join(source, file))).map {
        (Path.directory(of: file), String(decoding: $0, as: UTF8.self))
      }
    }
    let declared = (others + loaded.texts.values.map { ("", $0) }).flatMap { directory, text in
      text.matches(of: /secret\s+\w+\s+from\s+file\s+"([^"\n]+)"/).flatMap {
        [String($0.1), Path.join(directory, String($0.1))]
      }
    }
    let secrets = Set(
      (declared.map { Path.join(source, $0) } + binding.hosts.compactMap(\.identityFile)).map(
        Path.absolute))
    files = all.filter { !secrets.contains(Path.join(source, $0)) }
  }

  /// Nil if it is bounded and finds too much. Links are not followed.
  private func walk(_ entries: [String], isBounded: Bool) -> [String]? {
    var (found, pending, bytes) = ([String](), entries, 0)
    while let entry = pending.popLast() {
      let path = Path.join(source, entry)
      var status = stat()
      guard lstat(path, &status) == 0 else { continue }
      let kind = status.st_mode & S_IFMT
      guard kind == S_IFLNK || (kind == S_IFREG || kind == S_IFDIR) && access(path, R_OK) == 0
      else { continue }
      found.append(entry)
      bytes += status.st_size
      if kind == S_IFDIR {
        pending += TextFile.names(in: path).filter { $0 != "." && $0 != ".." }.map {
          entry + "/" + $0
        }
      }
      if isBounded, bytes > Self.mostBytes || found.count > Self.mostFiles { return nil }
    }
    return found
  }

  /// - Returns: the archive; nil if there is nothing to copy.
  func archive(in state: ScratchDirectory) async throws(TrialError) -> String? {
    guard !files.isEmpty else { return nil }
    let archive = Path.join(state.path, "runbooks.tar")
    let list = files.flatMap { Array("./\($0)\0".utf8) }
    try await Self.run(
      "tar", ["-cf", archive, "-C", source, "--no-recursion", "--null", "-T", "-"], input: list)
    return archive
  }

  static func unpack(_ archive: String, in container: String) async throws(TrialError) {
    try await run(
      "/bin/sh",
      ["-c", #"exec podman cp - "$2" <"$1""#, "sh", archive, "\(container):\(directory)"])
  }

  private static func run(_ program: String, _ arguments: [String], input: [UInt8] = [])
    async throws(TrialError)
  {
    let ended = await blocking { try? Program.run(program, arguments, input: input, seconds: 600) }
    guard ended?.exitStatus != 0 else { return }
    throw .setUp(
      "the runbooks can't be copied: " + (ended?.errors.trimmed ?? "\(program) does not work"),
      help: "this needs tar, and room in $TMPDIR")
  }
}
