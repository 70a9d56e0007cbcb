import Glibc
import RunbookCore
import RunbookEngine
import RunbookSystem
import Synchronization
import SystemPackage

/// Looks host keys up as OpenSSH does: by asking `ssh-keygen -F`.
///
/// libssh2's own reader accepts `@revoked` keys and ignores wildcards. Each look-up costs a process, so
/// results are cached until the file changes, and missing files are skipped. A class because connector
/// threads share the cache and write to the same file.
final class KnownHosts: Sendable {
  private struct Stamp: Hashable {
    var device: UInt, inode: UInt, size: Int, seconds: Int, nanoseconds: Int
  }
  private struct Question: Hashable {
    var name: String
    var file: String
    /// Part of the cache key, so that a changed file is read again.
    var stamp: Stamp
  }

  private let answers = SharedAnswers<Question, KnownHostKeys>()
  /// Held while a file is written; other processes are kept out by the file's own lock.
  let writing = Mutex(())

  /// Called on a connector thread.
  func keys(for target: SSHTarget, by deadline: Deadline) throws(TransportError) -> KnownHostKeys {
    var all = KnownHostKeys()
    for file in target.knownHostsFiles {
      all.add(try look(up: target.knownHostsName, in: file, by: deadline))
    }
    guard let plain = target.knownHostsNameWithoutPort, all.keys.isEmpty else { return all }
    for file in target.knownHostsFiles {
      let found = try look(up: plain, in: file, by: deadline)
      all.keysWithoutPort.formUnion(found.keys)
      all.revoked.formUnion(found.revoked)
    }
    return all
  }

  private func look(
    up name: String, in file: String, by deadline: Deadline
  ) throws(TransportError) -> KnownHostKeys {
    guard let stamp = Self.stamp(file) else { return KnownHostKeys() }
    let question = Question(name: name, file: file, stamp: stamp)
    return try answers.answer(question, by: deadline) { () throws(TransportError) in
      try Self.ask(name, file, by: deadline)
    }
  }

  private static func ask(
    _ name: String, _ file: String, by deadline: Deadline
  ) throws(TransportError) -> KnownHostKeys {
    let answer: Program
    do {
      answer = try Program.run("ssh-keygen", ["-F", name, "-f", file], by: deadline)
    } catch {
      throw OpenSSHConfigurationReader.failure(of: "ssh-keygen", error)
    }
    // 1 says that nothing was found; other failures must not read as an unknown host.
    guard answer.exitStatus == 0 || answer.exitStatus == 1 else {
      throw .refused(
        "the known hosts can't be read from \(file): \(answer.errors.lastLine)",
        remedy: "make the file readable, or choose another with --known-hosts")
    }
    return KnownHostKeys.parse(answer.lines)
  }

  /// Nil: no such file, so nothing to look for.
  private static func stamp(_ file: String) -> Stamp? {
    var status = stat()
    guard stat(file, &status) == 0 else { return nil }
    return Stamp(
      device: UInt(status.st_dev), inode: UInt(status.st_ino), size: Int(status.st_size),
      seconds: status.st_mtim.tv_sec, nanoseconds: status.st_mtim.tv_nsec)
  }
}

extension KnownHosts {
  /// Records a host's key on first contact.
  ///
  /// Safe for concurrent threads and processes: it locks the file, repeats the look-up and appends the line
  /// in one write. If another key was recorded meanwhile, that one wins, and the result is the verdict on
  /// `key` against it.
  func record(
    _ key: HostKey, for target: SSHTarget, by deadline: Deadline
  ) throws(TransportError) -> KnownHostKeys.Trust {
    guard let file = target.userKnownHostsFiles.first, file != "/dev/null" else {
      return .known  // The configuration says that nothing is to be remembered.
    }
    let entry = try self.entry(key, for: target, by: deadline)
    let result: Result<KnownHostKeys.Trust, TransportError> = writing.withLock { _ in
      do throws(TransportError) {
        let descriptor = try Self.openLocked(file, by: deadline)
        defer { close(descriptor) }
        let verdict = try keys(for: target, by: deadline).verdict(on: key)
        guard verdict == .unknown else { return .success(verdict) }
        try Self.append(entry, to: descriptor, of: file)
        return .success(.known)
      } catch {
        return .failure(error)
      }
    }
    return try result.get()
  }

  /// The new line; its name hashed by ssh-keygen if the configuration asks for it.
  private func entry(
    _ key: HostKey, for target: SSHTarget, by deadline: Deadline
  ) throws(TransportError) -> String {
    let plain = "\(target.knownHostsName) \(key.line)\n"
    guard target.configuration.isOn("hashknownhosts") else { return plain }
    guard let directory = PrivateDirectory() else { return plain }
    defer { directory.remove() }
    let scratch = directory.path + "/entry"
    let descriptor = open(scratch, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { return plain }
    let isWritten = (try? FileDescriptor(rawValue: descriptor).writeAll(plain.utf8)) != nil
    close(descriptor)
    guard isWritten,
      let answer = try? Program.run("ssh-keygen", ["-H", "-f", scratch], by: deadline),
      answer.exitStatus == 0, let hashed = SmallFile.text(scratch), hashed.hasPrefix("|1|")
    else { return plain }
    return hashed.hasSuffix("\n") ? hashed : hashed + "\n"
  }

  private static func openLocked(
    _ file: String, by deadline: Deadline
  ) throws(TransportError) -> Int32 {
    let directory = file.split(separator: "/", omittingEmptySubsequences: false).dropLast()
    if !directory.isEmpty { mkdir(directory.joined(separator: "/"), 0o700) }  // Mostly there.
    let descriptor = open(file, O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { throw failure(file, systemMessage()) }
    while retryOnInterrupt({ flock(descriptor, LOCK_EX | LOCK_NB) }) != 0 {
      guard errno == EWOULDBLOCK, !deadline.hasPassed else {
        let reason = deadline.hasPassed ? "another program keeps it locked" : systemMessage()
        close(descriptor)
        throw failure(file, reason)
      }
      poll(nil, 0, 5)  // A lock can be asked for with a bound only by asking again.
    }
    return descriptor
  }

  private static func append(
    _ entry: String, to descriptor: Int32, of file: String
  ) throws(TransportError) {
    var last: UInt8 = 0
    let end = lseek(descriptor, 0, SEEK_END)
    let isUnfinished = end > 0 && pread(descriptor, &last, 1, end - 1) == 1 && last != 0x0a
    let text = isUnfinished ? "\n" + entry : entry
    do { try FileDescriptor(rawValue: descriptor).writeAll(text.utf8) } catch { throw failure(file, "\(error)") }
  }

  private static func failure(_ file: String, _ reason: String) -> TransportError {
    .refused(
      "the new host key can't be recorded in \(file): \(reason)",
      remedy: "make the file writable, or choose another with --known-hosts")
  }
}
