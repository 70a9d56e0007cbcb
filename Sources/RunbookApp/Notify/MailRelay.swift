import FoundationEssentials
import Glibc
import RunbookCore
import RunbookSystem

/// `smtp://USER:PASSWORD@HOST:PORT?from=ADDRESS&to=ADDRESS,…`, or `smtps://`. Blocks the calling thread.
struct MailRelay: Sendable {
  let sender: String
  let recipients: [String]
  /// With the login, and without a path.
  private let server: String
  private let isLoopback: Bool
  private let requiresTLS: Bool

  /// RFC 5321 has every server take this many.
  private static let mostRecipients: Int = 100

  static func isNamed(by address: String) -> Bool {
    ["smtp://", "smtps://"].contains(where: address.hasPrefix)
  }

  init(_ url: URLComponents) throws(Receiver.Problem) {
    try url.refuseParameters(but: ["from", "to"])
    let senders = url.values(of: "from")
    recipients =
      url.values(of: "to").flatMap { $0.split { $0 == "," || $0.isWhitespace } }.map(String.init)
      .withoutRepeats
    guard senders.count == 1, (1...Self.mostRecipients).contains(recipients.count),
      (senders + recipients).allSatisfy(Self.isMailbox)
    else {
      throw Receiver.Problem(
        "its address needs one `from` and 1 to \(Self.mostRecipients) `to`, each like ops@example.org"
      )
    }
    sender = senders[0]
    let login: String? = url.user.map {
      $0.percentEncoded() + ":" + (url.password ?? "").percentEncoded() + "@"
    }
    server = "\(url.scheme ?? "")://\(login ?? "")\(url.hostAndPort)"
    isLoopback = url.isLoopback
    requiresTLS = url.scheme == "smtps" || login != nil && !isLoopback
  }

  /// - Parameter machine: how we greet the server.
  func send(_ message: MailMessage, from machine: String) -> Delivery {
    // Standard input is taken by the options.
    var path = Array("\(Terminal.environment("TMPDIR") ?? "/tmp")/reprise-mail-XXXXXX".utf8CString)
    let descriptor = mkstemp(&path)
    guard descriptor >= 0 else { return .failed("can't be contacted: " + systemMessage()) }
    close(descriptor)
    defer { unlink(path) }
    let file = String(decoding: path.dropLast().map { UInt8(bitPattern: $0) }, as: UTF8.self)
    let text = Data(message.text(from: sender, to: recipients).utf8)
    guard (try? text.write(to: URL(filePath: file))) != nil else {
      return .failed("can't be contacted: the temporary directory takes no file")
    }
    // curl greets with the URL's path, or else with the name of the file.
    let name = machine.wholeMatch(of: /[A-Za-z0-9][A-Za-z0-9.\-]*/) != nil ? machine : "localhost"
    // A relay may filter a mail before it answers. This leaves it most of the `Messenger`'s lease.
    var curl = Curl(url: server + "/" + name, protocols: "smtp,smtps", seconds: 45)
    curl.set("upload-file", file)
    curl.set("mail-from", sender)
    for recipient in recipients { curl.set("mail-rcpt", recipient) }
    // Somebody who has left must not keep the mail from the others.
    curl.set("mail-rcpt-allowfails")
    if requiresTLS {
      curl.set("ssl-reqd")
    } else {
      // Where plain text would do, so does TLS with any certificate, such as a relay's own.
      curl.set("ssl")
      curl.set("insecure")
    }
    if isLoopback { curl.set("noproxy", "*") }
    return curl.run(Self.delivery)
  }

  /// Only the codes of the replies are shown, since their text may repeat the address.
  private static func delivery(_ exitStatus: Int32, replies: [UInt8]) -> Delivery? {
    let codes: [Int] = replies.split(separator: 0x0A).compactMap {
      Int(String(decoding: $0.prefix(3), as: UTF8.self))
    }
    let complaint: Int? = codes.last { $0 >= 400 }
    switch (exitStatus, complaint) {
    case (0, _):
      // The codes below 510 are about commands, such as an EHLO that an old server does not know.
      let refusal: Int? = codes.last { (450..<454).contains($0) || $0 >= 510 }
      return .accepted(warning: refusal.map { "refused a recipient with status \($0)" })
    case (64, _): return .failed("offers no TLS, without which no password is sent")
    case (67, _), (_, 530?): return .failed("accepts no mail without a valid login")
    case (_, let code?):
      let text = "responded with status \(code)"
      // Exit status 55 is a refused sender or recipient. A temporary refusal of any is worth another attempt.
      let isFinal = [8, 55].contains(exitStatus) && !codes.contains { (400..<500).contains($0) }
      return isFinal ? .refused(text) : .failed(text)
    default: return nil
    }
  }

  /// Nothing in it can end a command or a header.
  private static func isMailbox(_ text: String) -> Bool {
    let form = #/[A-Za-z0-9.!#$%&'*+\/=?^_`{|}~\-]+@[A-Za-z0-9.\-]+/#
    return text.utf8.count <= 254
      && text.wholeMatch(of: form.matchingSemantics(.unicodeScalar)) != nil
  }
}
