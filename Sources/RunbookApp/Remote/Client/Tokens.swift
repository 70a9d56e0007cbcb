import Glibc
import RunbookCore
import RunbookReport
import RunbookSystem

/// The tokens of `reprise login`, each with the one server that gets it, in a file that only its user can read.
package struct Tokens {
  package static var path: String {
    let home: String = Terminal.environment("HOME") ?? "."
    return Path.join(Terminal.environment("XDG_CONFIG_HOME") ?? home + "/.config", "reprise/tokens")
  }

  private var byServer: [String: String] = [:]

  package init() throws(CommandError) {
    var facts: stat = stat()
    guard stat(Self.path, &facts) == 0 else { return }
    guard facts.st_uid == geteuid(), facts.st_mode & 0o077 == 0 else {
      throw .usage(
        "others may have read or changed the tokens in \(Self.path)",
        help:
          "if they can't have, `chmod 600 \(Commands.quoted(Self.path))`; otherwise have the tokens revoked"
      )
    }
    let text: String = String(decoding: try TextFile.read(Self.path).decoded().bytes, as: UTF8.self)
    for line in text.split(whereSeparator: \.isNewline) {
      let words: [Substring] = line.split(whereSeparator: \.isWhitespace)
      if words.count == 2 { byServer[String(words[0])] = String(words[1]) }
    }
  }

  /// That of `REPRISE_TOKEN`, unless it is the link to another server; otherwise the stored one.
  package static func token(for server: ServerAddress) throws(CommandError) -> String {
    let given: String? = Terminal.environment(Person.variable)
    if let given, let token = try token(in: given, for: server) { return token }
    if let token = try Tokens().byServer[server.description] { return token }
    throw .forbidden(
      given == nil
        ? "you have no token for \(server)"
        : "\(Person.variable) is a link to another server than \(server)",
      help: "`reprise login --server \(server)`, or set \(Person.variable)")
  }

  /// The server of an invitation's link; nil for a bare token.
  package static func server(of link: String) throws(CommandError) -> ServerAddress? {
    try ServerAddress.parts(ofLink: link).map(\.address).map(ServerAddress.init)
  }

  /// Nil for a link to another server. A tunnel gives a server any address on loopback.
  package static func token(in text: String, for server: ServerAddress) throws(CommandError)
    -> String?
  {
    let secret: String = ServerAddress.parts(ofLink: text)?.secret ?? text.trimmed
    guard secret.wholeMatch(of: /[0-9a-z]+/) != nil, secret.utf8.count == Invitations.secretLength
    else {
      throw .forbidden(
        "the token is neither an invitation's link nor its last \(Invitations.secretLength) characters",
        help: "copy it again from `reprise invite`")
    }
    guard let own = try? Self.server(of: text), own != server else { return secret }
    return own.isLoopback || server.isLoopback ? secret : nil
  }

  /// - Parameter token: nil forgets it.
  /// - Returns: whether there was one.
  @discardableResult
  package mutating func set(_ token: String?, for server: ServerAddress) throws(CommandError)
    -> Bool
  {
    let wasKnown: Bool = byServer[server.description] != nil
    byServer[server.description] = token
    DefaultPlaces.makePrivate(Path.directory(of: Self.path))
    // The text replaces this file, and takes its mode.
    let descriptor: Int32 = open(Self.path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    if descriptor >= 0 { close(descriptor) }
    try TextFile.write(byServer.map { "\($0) \($1)\n" }.sorted().joined(), to: Self.path)
    return wasKnown
  }
}
