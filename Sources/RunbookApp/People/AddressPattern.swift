/// A URL, or `HOST:PORT`, made of a runbook's text and a guest's values.
struct AddressPattern {
  enum Escape: Error {
    case wholeHost, otherHost

    var rule: String {
      switch self {
      case .wholeHost: "you can't choose its host."
      case .otherHost: "your value must not change its host."
      }
    }
  }

  let pieces: [PathPattern.Piece]

  /// Nil if every given value leaves the host what the runbook says. A value may be a port, a subdomain
  /// (`$site.example.org`), or a part of a name (`db$number`, `db-$site`, `$site-db`); anything may follow the host.
  func escape(mayChooseHost: Bool) -> Escape? {
    var before = ""
    for (position, piece) in pieces.enumerated() {
      let authority = Self.authority(of: before)
      if authority.contains(where: Self.endsAuthority) { return nil }
      guard case .given(let values) = piece else {
        before += Self.text(of: piece)
        continue
      }
      let rest = pieces[(position + 1)...].map { $0.isGiven ? "" : Self.text(of: $0) }.joined()
      let after = Array(rest.unicodeScalars.prefix { !Self.endsAuthority($0) })
      let isHostOpen = authority.isEmpty || authority.last == "@"
      if isHostOpen, after.first ?? ":" == ":" { return mayChooseHost ? nil : .wholeHost }
      guard
        values.allSatisfy({ Self.fits(Array($0.unicodeScalars), after: authority, before: after) })
      else {
        return .otherHost
      }
      // What follows is judged as if the host had not ended, unless every value ends it.
      let hasEnded = values.allSatisfy { $0.unicodeScalars.contains(where: Self.endsAuthority) }
      before += hasEnded ? "/" : values.allSatisfy(\.isEmpty) ? "" : "0"
    }
    return nil
  }

  private static func fits(
    _ value: [Unicode.Scalar], after authority: [Unicode.Scalar], before rest: [Unicode.Scalar]
  ) -> Bool {
    func isDigit(_ scalar: Unicode.Scalar) -> Bool { "0"..."9" ~= scalar }
    func isOfLabel(_ scalar: Unicode.Scalar) -> Bool {
      isDigit(scalar) || "a"..."z" ~= scalar || "A"..."Z" ~= scalar || scalar == "-"
    }
    let inside = value.prefix { !endsAuthority($0) }
    // A slash would cut off the rest of the runbook's host.
    guard rest.isEmpty || inside.count == value.count else { return false }
    if rest.contains("@") {
      return inside.allSatisfy { isOfLabel($0) || "._~%".unicodeScalars.contains($0) }
    }
    let host = authority.split(separator: "@", omittingEmptySubsequences: false).last ?? []
    if host.contains(":") { return inside.allSatisfy(isDigit) }
    if rest.contains(".") { return inside.allSatisfy(isOfLabel) }
    if inside.first == ":", rest.isEmpty { return inside.dropFirst().allSatisfy(isDigit) }
    // After a dot, the value would choose the top-level domain or the end of an IP address.
    if host.contains(".") { return inside.isEmpty }
    return inside.allSatisfy(host.last == "-" || rest.first == "-" ? isOfLabel : isDigit)
  }

  /// What follows the scheme.
  private static func authority(of text: String) -> [Unicode.Scalar] {
    Array((text.firstRange(of: "://").map { text[$0.upperBound...] } ?? text[...]).unicodeScalars)
  }

  private static func endsAuthority(_ scalar: Unicode.Scalar) -> Bool {
    "/?#".unicodeScalars.contains(scalar)
  }

  private static func text(of piece: PathPattern.Piece) -> String {
    switch piece {
    case .fixed(let text): text
    // Such as `$host`, or a secret with the address of a webhook.
    case .unknown: "some.host"
    case .given, .answer: ""
    }
  }
}
