import RunbookCore
import RunbookSystem

/// The people and programs that may use `reprise serve`, with their rights. A secret admits each of them, and
/// only its hash is kept. `InvitationStore` keeps the list.
package struct Invitations: Equatable, Sendable {
  package struct Guest: Hashable, Sendable {
    package var name: String
    package var rights: Rights = .full
    /// It stands for the members of a proxy's group, and its secret admits nobody.
    package var isGroup: Bool = false
    /// Those that the proxy has named, as `name(ofGroup:)` writes them.
    package var groups: [String] = []
    package var expires: Timestamp?
    /// The secret that the guest has presented, or has just been given. It is never stored.
    package var secret: String = ""
    /// The hashes of the secrets that admit the guest, oldest first.
    var hashes: [String] = []

    /// The CSRF token that every form must send. No other site can know it.
    package var token: String { SHA256.hash(Array("form \(secret)".utf8)).prefix(16).hexadecimal }

    package var hasExpired: Bool { expires.map { $0 <= SystemClock().now() } ?? false }
  }

  /// The server's base URL, as last recorded by `serve`.
  package private(set) var address: String?
  package private(set) var guests: [Guest] = []
  /// The machines whose own list was merged into this shared one.
  private var merged: Set<String> = []
  /// Names whose link was revoked. Neither a machine that is merged later nor a proxy may bring them back.
  private var revoked: Set<String> = []

  /// For the CSRF tokens of guests whom a proxy has authenticated, where nobody is invited.
  private var salt: String?

  /// 160 bits.
  package static let secretLength = 32
  private static let mostSecrets: Int = 1000

  /// Parses tab-separated lines.
  init(text: String) {
    for line in text.split(separator: "\n") {
      let fields = line.split(separator: "\t", omittingEmptySubsequences: false).map(String.init)
      switch (fields[0], fields.count) {
      case ("address", 2): address = fields[1]
      case ("salt", 2): salt = fields[1]
      case ("merged", 2): merged.insert(fields[1])
      case ("revoked", 2): revoked.insert(fields[1])
      case (let first, 3...)
      where first.hasPrefix(Guest.hashMark) || first.utf8.count == Self.secretLength:
        guests.append(Guest(fields: fields))
      default: break
      }
    }
  }

  var text: String {
    var lines: [[String]] = address.map { [["address", $0]] } ?? []
    lines += guests.map(\.fields)
    if let salt { lines.append(["salt", salt]) }
    lines += merged.sorted().map { ["merged", $0] }
    // Where no list is merged, a new invitation says all about its name.
    lines += revoked.filter { !merged.isEmpty || guest(named: $0) == nil }.sorted().map {
      ["revoked", $0]
    }
    return lines.map { $0.joined(separator: "\t") + "\n" }.joined()
  }

  /// Adds a machine's own list to this shared one, the first time only.
  mutating func merge(from machine: String, _ list: () throws(CommandError) -> Invitations)
    throws(CommandError)
  {
    guard merged.insert(machine).inserted else { return }
    let local = try list()
    let known: Set<String> = Set(guests.flatMap(\.hashes))
    address = address ?? local.address
    guests += local.guests.filter { !revoked.contains($0.name) && !known.isSuperset(of: $0.hashes) }
  }

  /// The unexpired guest with this secret. Only hashes are compared, so timing reveals nothing about the secrets.
  package func guest(secret: String) -> Guest? {
    let hash: String = Guest.hash(of: secret)
    var guest: Guest? = guests.last { $0.hashes.contains(hash) && !$0.hasExpired && !$0.isGroup }
    guest?.secret = secret
    return guest
  }

  /// The invitation of this name, expired or not.
  package func guest(named name: String) -> Guest? { guests.first { $0.name == name } }

  func isRevoked(_ name: String) -> Bool { revoked.contains(name) && guest(named: name) == nil }

  /// The name under which a proxy's group is invited.
  package static func name(ofGroup group: String) -> String { "group " + group }

  /// A guest whom the proxy has authenticated; nil if they may do nothing.
  ///
  /// - Parameter groups: if the proxy names them, the guest has the rights of these and of their own invitation. If it
  ///   does not, they may do everything that their own invitation does not rule out, unless that was revoked.
  package func known(_ name: String, groups: [String]?) -> Guest? {
    // Somebody of such a name would pass for a named approver.
    if name.hasPrefix(Self.name(ofGroup: "")) { return nil }
    let own = guest(named: name).flatMap { $0.isGroup ? nil : $0 }
    let isFree: Bool = groups == nil && !revoked.contains(name)
    var guest = own ?? Guest(name: name, rights: isFree ? .full : Rights([]))
    // An expired invitation counts as a removed one, so that removing it changes nothing.
    if guest.hasExpired { guest = Guest(name: name, rights: Rights([])) }
    guest.groups = (groups ?? []).map(Self.name(ofGroup:))
    for group in guest.groups.compactMap(self.guest(named:))
    where group.isGroup && !group.hasExpired {
      guest.rights.grants += group.rights.grants
    }
    // Used only to derive a CSRF token that no other site can know.
    guest.secret = name + (salt ?? guests.first?.hashes.first ?? "")
    return guest.rights.grants.isEmpty ? nil : guest
  }

  /// For a server that invites nobody itself.
  package mutating func ensureSalt() { salt = salt ?? Self.newSecret() }

  private static func newSecret() -> String {
    var random = SystemRandomNumberGenerator()
    let alphabet = Array("0123456789abcdefghjkmnpqrstvwxyz")
    return String(
      (0..<secretLength).map { _ in alphabet[Int.random(in: alphabet.indices, using: &random)] })
  }

  /// Invites a guest, who may do everything until `change` says otherwise, and returns them with a new secret. Their
  /// earlier secrets stay valid, unless the invitation has expired or its rights change.
  package mutating func invite(_ name: String, change: (inout Guest) -> Void = { _ in }) -> Guest {
    let old: Guest? = guest(named: name)
    var guest: Guest = old ?? Guest(name: name)
    change(&guest)
    if let old, old.hasExpired || old.rights != guest.rights {
      remove(name)
      guest.hashes = []
    }
    guest.secret = Self.newSecret()
    // The first is the one that a browser has most likely kept.
    if guest.hashes.count >= Self.mostSecrets { guest.hashes.remove(at: 1) }
    guest.hashes.append(Guest.hash(of: guest.secret))
    if let index = guests.firstIndex(where: { $0.name == name }) {
      guests[index] = guest
    } else {
      guests.append(guest)
    }
    for index in guests.indices where guests[index].name == name {
      guests[index].expires = guest.expires
    }
    return guest
  }

  package mutating func remove(_ name: String) {
    if guest(named: name) != nil || !merged.isEmpty { revoked.insert(name) }
    guests.removeAll { $0.name == name }
  }

  package mutating func listens(on address: String) { self.address = address }

  /// Whether other machines can use the recorded address.
  package var isPublic: Bool {
    address.map {
      !["http://127.", "http://[::1]", "http://localhost"].contains(where: $0.hasPrefix)
    }
      ?? false
  }

  /// The address that lets a guest in.
  package func address(of guest: Guest, on server: String? = nil) -> String {
    "\(server ?? address ?? "http://127.0.0.1:7171")/enter/\(guest.secret)"
  }
}
