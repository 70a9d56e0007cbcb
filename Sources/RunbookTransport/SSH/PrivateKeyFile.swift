import FoundationEssentials
import Glibc
import RunbookSystem

/// A private key on disk, judged before it is offered: its type, and whether it can be used
/// without a passphrase.
struct PrivateKeyFile: Sendable {
  enum Content: Sendable {
    /// The file's text, for libssh2.
    case plain([UInt8])
    /// Only an agent can use it.
    case encrypted
    /// A public key: the agent holds the private one.
    case publicOnly
    /// Others can read it. OpenSSH does not use such a key either.
    case exposed
    case unusable(String)
  }

  var path: String
  /// The public key; nil if the file does not reveal it and there is no `.pub` next to it.
  var publicKey: HostKey?
  var content: Content

  /// Nil: there is no such file.
  init?(path: String) {
    guard SmallFile.exists(path) else { return nil }
    self.path = path
    publicKey = Self.publicLine(path + ".pub")
    guard let bytes = SmallFile.bytes(path) else {
      content = .unusable("can't be read: \(systemMessage().lowercasedFirst)")
      return
    }
    if let line = Self.publicLine(path) {
      publicKey = line
      content = .publicOnly
      return
    }
    var status = stat()
    guard stat(path, &status) == 0 else {
      content = .unusable("can't be accessed: \(systemMessage())")
      return
    }
    if status.st_uid == getuid(), status.st_mode & 0o077 != 0 {
      content = .exposed
      return
    }
    let text = String(decoding: bytes, as: UTF8.self)
    if let container = OpenSSHKeyContainer(bytes) {
      publicKey = container.publicKey ?? publicKey
      content = container.isEncrypted ? .encrypted : .plain(bytes)
    } else if text.contains("PRIVATE KEY-----") {
      content = text.contains("ENCRYPTED") ? .encrypted : .plain(bytes)
      if publicKey == nil, case .plain = content {
        let derived = try? Program.run("ssh-keygen", ["-y", "-P", "", "-f", path])
        publicKey = derived?.lines.first.flatMap { Self.publicKey(in: String($0)) }
      }
    } else {
      content = .unusable("is not a private key")
    }
  }

  var isSecurityKey: Bool { publicKey?.type.hasPrefix("sk-") ?? false }
  /// OpenSSH offers a certificate stored next to the key; libssh2 can't.
  var hasCertificate: Bool { SmallFile.exists(path + "-cert.pub") }

  private static func publicLine(_ path: String) -> HostKey? {
    SmallFile.text(path).flatMap { publicKey(in: $0) }
  }

  private static func publicKey(in text: String) -> HostKey? {
    if text.hasPrefix("-----") { return nil }
    let words = text.prefix(16384).split(whereSeparator: \.isWhitespace).prefix(2)
    guard words.count == 2, !words[0].hasPrefix("-----") else { return nil }
    guard let key = HostKey(type: words[0], base64: words[1]), HostKey(blob: key.blob) == key
    else { return nil }
    return key
  }
}

/// The envelope of OpenSSH's private key format: readable without the passphrase.
private struct OpenSSHKeyContainer {
  var isEncrypted: Bool
  var publicKey: HostKey?

  init?(_ text: [UInt8]) {
    let begin = "-----BEGIN OPENSSH PRIVATE KEY-----".utf8
    guard let marker = text.indices.first(where: { text[$0...].starts(with: begin) }) else { return nil }
    let body = text[(marker + begin.count)...].prefix { $0 != UInt8(ascii: "-") }
    guard text[body.endIndex...].starts(with: "-----END".utf8),
      let data = Data(base64Encoded: Data(body.filter { isspace(Int32($0)) == 0 }))
    else { return nil }
    var reader = WireReader(Array(data))
    guard reader.skip(Array("openssh-key-v1\0".utf8)), let cipher = reader.string(),
      reader.string() != nil, reader.string() != nil, reader.number() != nil
    else { return nil }
    isEncrypted = cipher != Array("none".utf8)
    publicKey = reader.string().flatMap { HostKey(blob: $0) }
  }
}
