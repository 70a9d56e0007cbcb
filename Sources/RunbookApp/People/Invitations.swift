import Glibc
import Runbook
import RunbookSystem

/// The people who may view runs in a browser, and whether they may answer too. Each has a secret, which is
/// part of their invitation address.
///
/// The list is a file beside the runs that only their user can read. Anyone who can read it could write to
/// the journal anyway.
package struct Invitations {
  package struct Guest: Hashable, Sendable {
    package var name: String
    package var mayWrite: Bool
    package var secret: String

    /// The CSRF token that every form must send. No other site can know it.
    package var token: String {
      var bytes: [UInt8]? = Array("form \(secret)".utf8)
      let hash = SHA256.hash { () throws(Never) -> [UInt8]? in
        defer { bytes = nil }
        return bytes
      }
      return hash.prefix(16).hexadecimal
    }
  }

  private let path: String
  /// The server's base URL, as last recorded by `serve`.
  package private(set) var address: String?
  package private(set) var guests: [Guest] = []

  /// - Parameter state: the state directory. For a database address, the local default directory is used.
  package init(state: String) throws(CommandError) {
    path = Path.join(state.contains("://") ? DefaultPlaces.state : state, "people")
    guard TextFile.exists(path) else { return }
    for line in String(decoding: try TextFile.read(path).bytes, as: UTF8.self).split(
      separator: "\n")
    {
      let fields = line.split(separator: "\t", omittingEmptySubsequences: false).map(String.init)
      if fields.count == 2, fields[0] == "address" { address = fields[1] }
      guard fields.count == 3, fields[0].utf8.count == Self.secretLength else { continue }
      guests.append(Guest(name: fields[2], mayWrite: fields[1] == "write", secret: fields[0]))
    }
  }

  /// The guest with this secret. Compares in constant time, so that timing reveals nothing about the secrets.
  package func guest(secret: String) -> Guest? {
    let given = Array(secret.utf8)
    guard given.count == Self.secretLength else { return nil }
    return guests.reduce(nil) { found, guest in
      let difference = zip(guest.secret.utf8, given).reduce(UInt8(0)) { $0 | ($1.0 ^ $1.1) }
      return difference == 0 ? guest : found
    }
  }

  /// A guest whom the proxy has authenticated. A read-only invitation of that name still applies.
  package func known(_ name: String) -> Guest {
    Guest(
      name: name, mayWrite: guests.first { $0.name == name }?.mayWrite ?? true,
      // Used only to derive a CSRF token that no other site can know.
      secret: name + (guests.first?.secret ?? ""))
  }

  /// Invites a guest. An existing invitation with the same name and rights is reused, with its secret.
  ///
  /// - Parameter mayWrite: nil keeps an existing guest's rights, and lets a new guest write.
  package mutating func invite(_ name: String, mayWrite: Bool? = nil) -> Guest {
    let mayWrite = mayWrite ?? known(name).mayWrite
    if let known = guests.first(where: { $0.name == name }), known.mayWrite == mayWrite {
      return known
    }
    remove(name)
    var random = SystemRandomNumberGenerator()
    let alphabet = Array("0123456789abcdefghjkmnpqrstvwxyz")
    let secret = String(
      (0..<Self.secretLength).map { _ in alphabet.randomElement(using: &random)! })
    let guest = Guest(name: name, mayWrite: mayWrite, secret: secret)
    guests.append(guest)
    return guest
  }

  package mutating func remove(_ name: String) { guests.removeAll { $0.name == name } }

  package mutating func listens(on address: String) { self.address = address }

  /// The address that lets a guest in.
  package func address(of guest: Guest) -> String {
    "\(address ?? "http://127.0.0.1:7171")/enter/\(guest.secret)"
  }

  package func save() throws(CommandError) {
    // If the state is in a database, this directory may not exist yet.
    mkdir(Path.directory(of: path), 0o700)
    // Create the file with mode 0600 before any secret is written to it.
    let descriptor = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    if descriptor >= 0 { close(descriptor) }
    let lines = guests.map { "\($0.secret)\t\($0.mayWrite ? "write" : "read")\t\($0.name)\n" }
    try TextFile.write((address.map { "address\t\($0)\n" } ?? "") + lines.joined(), to: path)
  }

  /// 160 bits.
  private static let secretLength = 32
}
