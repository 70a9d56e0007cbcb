import CCrypto
import CLibSSH2
import Glibc

/// The library as a whole: started once, before its first use.
package enum LibSSH2 {
  /// The release has its own OpenSSL, which would look for openssl.cnf in a directory of the machine that built it.
  private static let status: Int32 = start_crypto_without_configuration() == 1 ? libssh2_init(0) : -1

  package static var version: String { String(cString: libssh2_version(0)) }
  package static var cryptoVersion: String { String(cString: OpenSSL_version(OPENSSL_VERSION)) }

  /// Whether it is 1.11 or later, with rsa-sha2 signatures and AEAD ciphers.
  static let hasRSASHA2: Bool = libssh2_version(0x01_0B00) != nil
  /// Whether it resists prefix truncation (CVE-2023-48795).
  package static let hasStrictKeyExchange: Bool = libssh2_version(0x01_0B01) != nil

  /// The algorithms with which it signs or verifies for a type of key, the best first.
  static func signatures(for keyType: String) -> [String] {
    keyType == "ssh-rsa" && hasRSASHA2 ? ["rsa-sha2-512", "rsa-sha2-256", keyType] : [keyType]
  }

  /// A new non-blocking session. Nil: no memory, or no cryptography.
  static func makeSession() -> OpaquePointer? {
    guard status == 0, let session = libssh2_session_init_ex(nil, nil, nil, nil) else { return nil }
    libssh2_session_set_blocking(session, 0)
    libssh2_session_callback_set(
      session, LIBSSH2_CALLBACK_DISCONNECT,
      unsafeBitCast(noteDisconnection, to: UnsafeMutableRawPointer.self))
    return session
  }

  /// Whether the server sent SSH_MSG_DISCONNECT, as opposed to just dropping the connection.
  static func hasSentDisconnect(_ session: OpaquePointer) -> Bool {
    libssh2_session_abstract(session)?.pointee != nil
  }

  /// What went wrong last, in the library's words.
  static func lastError(of session: OpaquePointer) -> String {
    var text: UnsafeMutablePointer<CChar>?
    var length: Int32 = 0
    libssh2_session_last_error(session, &text, &length, 0)
    guard let text, length > 0 else { return "no reason given" }
    return String(cString: text)
  }

  /// The algorithms of a kind that the library has, in its order of preference.
  static func algorithms(_ kind: Int32, of session: OpaquePointer) -> [String] {
    var list: UnsafeMutablePointer<UnsafePointer<CChar>?>?
    let count = libssh2_session_supported_algs(session, kind, &list)
    guard count > 0, let list else { return [] }
    defer { libssh2_free(session, list) }
    return (0..<Int(count)).compactMap { list[$0].map { String(cString: $0) } }
  }

  /// Ends a session that may be in any state, without waiting for the far end.
  static func dispose(of session: OpaquePointer, socket: Int32) {
    // Try once to send a disconnect message, then shut the socket down so that nothing can block.
    libssh2_session_disconnect_ex(session, 11, "closed by reprise", "")
    shutdown(socket, Int32(SHUT_RDWR))
    for _ in 0..<16 where libssh2_session_free(session) != LIBSSH2_ERROR_EAGAIN { break }
    close(socket)
  }
}

/// Called by libssh2 on the server's SSH_MSG_DISCONNECT. Stores the reason code (at least 1) in the session's
/// `abstract` pointer, where `hasSentDisconnect` finds it.
private let noteDisconnection:
  @convention(c) (
    OpaquePointer?, Int32, UnsafePointer<CChar>?, Int32, UnsafePointer<CChar>?, Int32,
    UnsafeMutablePointer<UnsafeMutableRawPointer?>?
  ) -> Void = { _, reason, _, _, _, _, slot in
    slot?.pointee = UnsafeMutableRawPointer(bitPattern: max(1, Int(reason)))
  }
