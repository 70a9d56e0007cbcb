import Glibc
import RunbookCore

/// What the user's OpenSSH configuration says of one host, as `ssh -G` prints it.
struct OpenSSHConfiguration: Hashable, Sendable {
  private var values: [String: [String]] = [:]
  /// The options that differ from OpenSSH's built-in defaults.
  var customized: Set<String> = []
  /// The arguments that select this configuration, if the host's address alone does not.
  var destination: [String]?

  /// Reads the output of `ssh -G`: a line per option, some options several times.
  init(lines: [Substring]) {
    for line in lines {
      let parts = line.split(separator: " ", maxSplits: 1)
      guard parts.count == 2 else { continue }
      values[parts[0].lowercased(), default: []].append(String(parts[1]))
    }
  }

  /// An option's value; nil where it is not set (`none`).
  subscript(option: String) -> String? {
    guard let value = values[option]?.first, value != "none" else { return nil }
    return value
  }

  /// The values of an option that may be given several times.
  func all(_ option: String) -> [String] { values[option] ?? [] }

  func isOn(_ option: String) -> Bool { self[option] == "yes" || self[option] == "true" }

  var hasControlMaster: Bool { self["controlpath"].map { access($0, F_OK) == 0 } ?? false }

  /// The options whose values differ, apart from the name that was asked for.
  func differences(from other: OpenSSHConfiguration) -> Set<String> {
    Set(values.keys).union(other.values.keys).filter { $0 != "host" && all($0) != other.all($0) }
  }

  /// The arguments that give an option the value that it has here.
  func arguments(setting option: String) -> [String] {
    let quoted = all(option).map {
      "\"" + $0.escaping(["\\": #"\\"#, "\"": #"\""#]) + "\""
    }
    let settings: [String] =
      switch option {
      case "setenv": quoted.isEmpty ? [] : [quoted.joined(separator: " ")]
      case "identityfile", "certificatefile", "identityagent", "controlpath": quoted
      default: all(option)
      }
    return settings.flatMap { ["-o", "\(option)=\($0)"] }
  }

  /// A comma-separated option, such as the allowed ciphers; nil if it is not set.
  func list(_ option: String) -> Set<String>? {
    guard let value = self[option] else { return nil }
    return Set(value.utf8.split(separator: UInt8(ascii: ",")).map { String(Substring($0)) })
  }

  /// The algorithms that libssh2 has for a user's key of this type, and may use.
  func acceptedSignatures(for keyType: String) -> [String] {
    let accepted = list("pubkeyacceptedalgorithms") ?? list("pubkeyacceptedkeytypes")
    return LibSSH2.signatures(for: keyType).filter { accepted?.contains($0) ?? true }
  }

  /// Files of an option that lists several on one line.
  func files(_ option: String) -> [String] {
    (self[option] ?? "").split(separator: " ").map { Self.expandTilde(String($0)) }
  }

  /// The home directory as OpenSSH sees it: from the user database, not from `$HOME`.
  static let home: String = {
    guard let entry = getpwuid(getuid()), let directory = entry.pointee.pw_dir else { return "/" }
    return String(cString: directory)
  }()

  static func expandTilde(_ path: String) -> String {
    if path == "~" { return home }
    return path.hasPrefix("~/") ? home + path.dropFirst(1) : path
  }
}
