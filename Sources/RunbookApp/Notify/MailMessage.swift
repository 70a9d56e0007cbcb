import FoundationEssentials
import Glibc
import RunbookCore
import RunbookReport
import RunbookSystem

/// A notice as a mail (RFC 5322).
///
/// Whatever people and hosts have written is in base64. So it can't start a header, end the mail with a dot, or make a line
/// too long.
struct MailMessage: Sendable {
  private let subject: String
  private let body: String
  private let time: Timestamp
  private let id: String

  private static let bodyBytes: Int = 16_000
  private static let headingScalars: Int = 150
  /// With `Subject: `, an encoded word of this many bytes stays within the 76 characters of RFC 2047.
  private static let wordBytes: Int = 39

  /// - Parameter link: the run's page, where one is known.
  init(_ message: DueMessage, of state: RunState, link: String?) {
    let notice = message.notice
    let isRecovery = notice.isSuccess && !message.subjects.isEmpty
    let heading = Printable.text(state.identity.heading(state.plan.title)).unicodeScalars
      .prefix(Self.headingScalars).map { $0.value < 0x20 ? " " : String($0) }.joined()
    subject = "[\(isRecovery ? "recovered" : notice.kind.rawValue)] \(heading), run \(state.runID)"
    body = notice.plainText(bytes: Self.bodyBytes) + "\n" + (link.map { "\n\($0)\n" } ?? "")
    time = notice.time
    id = notice.id(in: state.description?.nameOnHosts ?? state.runID)
  }

  func text(from sender: String, to recipients: [String]) -> String {
    let digest = SHA256.hash(Array(([id] + recipients).joined(separator: " ").utf8)).hexadecimal
    let content = Data(body.replacing("\n", with: "\r\n").utf8).base64EncodedString(
      options: [.lineLength76Characters, .endLineWithCarriageReturn, .endLineWithLineFeed])
    let lines: [String] = [
      "Date: " + date,
      "From: Reprise <\(sender)>",
      "To: " + recipients.joined(separator: ",\r\n "),
      "Subject: " + encodedSubject,
      "Message-ID: <\(digest.prefix(32))\(sender.drop { $0 != "@" })>",
      // RFC 3834: no out-of-office reply.
      "Auto-Submitted: auto-generated",
      "MIME-Version: 1.0",
      "Content-Type: text/plain; charset=utf-8",
      "Content-Transfer-Encoding: base64",
      "", content,
    ]
    return lines.map { $0 + "\r\n" }.joined()
  }

  /// `9 Jan 2027 15:04:05 +0000`. strftime would name the month in the locale's language.
  private var date: String {
    var (seconds, parts) = (time_t(time.milliseconds / 1000), tm())
    gmtime_r(&seconds, &parts)
    let month = "Jan Feb Mar Apr May Jun Jul Aug Sep Oct Nov Dec".split(separator: " ")[
      Int(parts.tm_mon)]
    return "\(parts.tm_mday) \(month) \(parts.tm_year + 1900) \(time.timeOfDay) +0000"
  }

  /// As it is, if it is short and plain. Otherwise in encoded words, each of whole characters.
  private var encodedSubject: String {
    if subject.utf8.count <= 69, subject.utf8.allSatisfy({ (0x20...0x7E).contains($0) }),
      !subject.contains("=?")
    {
      return subject
    }
    var words: [[UInt8]] = [[]]
    for scalar in subject.unicodeScalars {
      if words[words.count - 1].count + scalar.utf8.count > Self.wordBytes { words.append([]) }
      words[words.count - 1] += scalar.utf8
    }
    return words.map { "=?utf-8?B?\(Data($0).base64EncodedString())?=" }.joined(separator: "\r\n ")
  }
}
