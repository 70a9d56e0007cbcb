/// What can be said of a `notify` address before its names have values.
struct ReceiverRules {
  private static let secret: Character = "\u{0}"
  private static let value: Character = "\u{1}"

  /// The address, with one of those two in the place of each name.
  private let shape: String

  init(_ address: StringSyntax, isSecret: (String) -> Bool) {
    shape = address.pieces.map { piece -> String in
      switch piece.content {
      case .text(let text): text
      case .name(let name): String(isSecret(name) ? Self.secret : Self.value)
      }
    }.joined()
  }

  var mistake: (text: String, help: String)? {
    let isMail = ["smtp://", "smtps://"].contains(where: shape.hasPrefix)
    if let first = shape.first, !Self.isName(first), shape != "?", !isMail,
      !["http://", "https://"].contains(where: shape.hasPrefix)
    {
      return (
        "this is not an HTTP or SMTP URL",
        "it must start with `https://`, `http://`, `smtp://` or `smtps://`"
      )
    }
    if let match = shape.prefixMatch(of: /smtps?:\/\/[^:\/?]*:([^?]*)@/),
      !match.1.contains(Self.secret)
    {
      return Self.stored("password", as: "smtp://USER:$password@HOST")
    }
    if let match = shape.firstMatch(of: /\/v2\/enqueue\?(?:.*&)?routing_key=([^&]*)/),
      !match.1.contains(Self.secret)
    {
      return Self.stored("routing key", as: "routing_key=$key")
    }
    // A name may stand for the whole query.
    let query = shape.drop { $0 != "?" }
    if isMail, shape.last.map(Self.isName) != true, !query.contains(where: Self.isName),
      !query.contains(/[?&]from=[^&]/) || !query.contains(/[?&]to=[^&]/)
    {
      return (
        "a mail needs a sender and a recipient",
        "end the URL with `?from=reprise@example.org&to=ops@example.org`"
      )
    }
    return nil
  }

  private static func isName(_ character: Character) -> Bool {
    character == secret || character == value
  }

  private static func stored(_ what: String, as form: String) -> (text: String, help: String) {
    ("this \(what) would be stored with every run", "declare it as a `secret`, and write `\(form)`")
  }
}
