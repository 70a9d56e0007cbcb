import RunbookCore
import RunbookSystem

/// The URL of a `reprise serve`. There is none to which a token would travel in the clear.
package struct ServerAddress: Hashable, Sendable, CustomStringConvertible {
  package static let variable: String = "REPRISE_SERVER"

  /// Without a slash at the end.
  package let description: String
  let isLoopback: Bool

  package init(_ text: String) throws(CommandError) {
    guard Self.parts(ofLink: text) == nil else {
      throw .usage(
        "the server's address is an invitation's link, which is a secret",
        help:
          "give the link to `reprise login`, and use only its part before /enter/ as the address")
    }
    let form =
      /(?i)(https?):\/\/([a-z0-9_.\-]+|\[[0-9a-f:]+\])(:[0-9]{1,5})?((?:\/[a-z0-9_.~%\-]+)*)\/?/
    guard let match = text.trimmed.wholeMatch(of: form) else {
      throw .usage(
        "`\(CredentialMask()(text))` is not the address of a server",
        help: "write it like https://runs.example.org or http://127.0.0.1:7171")
    }
    let (scheme, host): (String, String) = (match.1.lowercased(), match.2.lowercased())
    let numbers: [String] = host.pieces(between: ".")
    isLoopback =
      ["localhost", "[::1]"].contains(host)
      || numbers.count == 4 && numbers[0] == "127" && numbers.allSatisfy { UInt8($0) != nil }
    description = "\(scheme)://\(host)\(match.3 ?? "")\(match.4)"
    guard scheme == "https" || isLoopback else {
      throw .usage(
        "\(description) has no TLS, so your token is not sent there",
        help:
          "use the https:// address of its proxy, or a tunnel: `ssh -L 7171:localhost:7171 \(host)` "
          + "and http://127.0.0.1:7171")
    }
  }

  /// Nil if the text is not an invitation's link.
  static func parts(ofLink text: String) -> (address: String, secret: String)? {
    text.trimmed.wholeMatch(of: /(.*)\/enter\/([^\/]+)\/?/).map { (String($0.1), String($0.2)) }
  }
}
