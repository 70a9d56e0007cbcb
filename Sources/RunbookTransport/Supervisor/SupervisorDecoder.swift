import RunbookCore
import RunbookEngine

/// Decodes the standard output and standard error of a host's supervisor.
///
/// A host is not trusted. It may only answer requests sent on this link, so it can't speak for another host.
/// Every number has a range and every buffer a bound. The first protocol violation stops the decoding.
///
/// Only the loop writes to standard output: lines that begin with the nonce and, after the first line of a
/// status report, file contents, each part ended by a marker line. Standard error carries the announcements
/// of wrappers, mixed with the shells' own messages. Both streams may arrive in pieces of any size.
package struct SupervisorDecoder {
  package enum Message: Hashable, Sendable {
    case ready(HostFacts)
    /// The host can't run the supervisor: a keyword for the problem, and details.
    case unfit(String, detail: String)
    case report(HostReport)
    /// The loop is exiting as requested.
    case goodbye
    /// The host broke the protocol. No message follows.
    case violation(String)
  }

  private struct Violation: Error {
    var reason: String
  }

  /// More than the longest protocol line (an announcement with a key and a reason).
  private static let lineLimit = 8 << 10
  /// More claims than one run ever leaves on a host.
  private static let mostClaims = 100_000
  private static let noiseLimit = 4 << 10

  private enum Phase {
    case banner
    case handshake
    case open
    case parts(StatusReportReader)
    case broken
  }

  /// A request to the loop, which answers them in order.
  private enum Question {
    case requestStatus(StatusRequest)
    case ping(Int)
  }

  private struct GivenExchange {
    /// The host has not reported the end of the exchange yet.
    var isUnderWay = true
    var longestLog: Int

    /// Each probe logs one answer, or two if its wrapper was killed and replaced.
    init(_ exchange: Exchange) {
      longestLog = 2 * (exchange.items.count + 1) * AnswerLog.longestRecord
    }
  }

  private let mark: [UInt8]
  private let partEnd: [UInt8]
  private var phase = Phase.banner
  private var questions: [Question] = []
  /// Exchanges that the host was given on this link.
  private var exchanges: [String: GivenExchange] = [:]
  private var attachments: [String: Attachments] = [:]
  /// How many questions were answered.
  private(set) var answered = 0
  private(set) var hasRejectedPassword: Bool = false
  private var output = LineBuffer()
  private var errors = LineBuffer()
  private var facts = HostFacts(bootID: "", directoryID: "", freeBytes: 0, claims: [])
  private var bannerBytes = 0
  /// The latest non-protocol output on either stream; it may explain a missing answer.
  private(set) var noise: [UInt8] = []

  package init(nonce: String) {
    mark = Array((nonce + " ").utf8)
    partEnd = Array("\n\(nonce).\n".utf8)
  }

  /// A request is still unanswered.
  var isAsked: Bool { !questions.isEmpty }

  /// From now on the host may answer this frame.
  package mutating func expect(_ frame: HostFrame) {
    switch frame {
    case .exchange(let exchange): exchanges[exchange.key] = GivenExchange(exchange)
    case .requestStatus(let request): questions.append(.requestStatus(request))
    case .ping(let number): questions.append(.ping(number))
    case .discard(let keys): for key in keys { attachments[key] = nil }
    case .cancel, .punch, .cleanUp: break
    }
  }

  /// The answer to the request, if it has come with the end of the exchange.
  package mutating func attachedAnswer(to request: StatusRequest) -> StatusReport? {
    guard request.isAfterEnd else { return nil }
    return attachments.removeValue(forKey: request.key)?.report(for: request, bootID: facts.bootID)
  }

  /// Takes bytes of standard output.
  package mutating func takeOutput(_ bytes: [UInt8]) -> [Message] {
    read { (reader, messages) throws(Violation) in
      reader.output.append(bytes)
      while let message = try reader.nextOfOutput() { messages.append(message) }
    }
  }

  /// Takes bytes of standard error. Lines that don't begin with the nonce are kept as `noise`.
  package mutating func takeErrors(_ bytes: [UInt8]) -> [Message] {
    read { (reader, messages) throws(Violation) in
      reader.errors.append(bytes)
      while let line = reader.errors.nextLine() {
        if line.starts(with: reader.mark) {
          if let message = try reader.announcement(line) { messages.append(message) }
        } else if !line.isEmpty {
          reader.keep(line)
        }
      }
      if reader.errors.count > Self.lineLimit { reader.keep(reader.errors.takeAll()) }
    }
  }

  /// The noise as one line of text.
  var lastWords: String {
    let lines = Self.text(noise).split(whereSeparator: \.isNewline)
    return lines.suffix(3).joined(separator: "; ")
  }

  private mutating func read(
    _ body: (inout SupervisorDecoder, inout [Message]) throws(Violation) -> Void
  ) -> [Message] {
    if case .broken = phase { return [] }
    var messages: [Message] = []
    do throws(Violation) {
      try body(&self, &messages)
    } catch {
      phase = .broken
      (output, errors) = (LineBuffer(), LineBuffer())
      messages.append(.violation(error.reason))
    }
    return messages
  }

  /// The next message on standard output; nil until one is complete.
  private mutating func nextOfOutput() throws(Violation) -> Message? {
    while true {
      switch phase {
      case .broken: return nil
      case .banner:
        guard let line = try nextLine(limit: Limits.bannerBytes) else { return nil }
        if line == mark + [UInt8(ascii: "G")] {
          phase = .handshake
        } else {
          bannerBytes += line.count + 1
          keep(line)
          guard bannerBytes <= Limits.bannerBytes else {
            throw Violation(
        reason: "its login shell prints more than \(Limits.bannerBytes >> 10) KiB before it starts")
          }
        }
      case .handshake:
        guard let line = try nextLine() else { return nil }
        if let message = try handshake(line) { return message }
      case .open:
        guard let line = try nextLine() else { return nil }
        if let message = try answer(line) { return message }
      case .parts(var assembly):
        guard let part = output.next(endingWith: partEnd) else {
          guard output.count < assembly.limit + partEnd.count else { throw Self.tooLong }
          return nil
        }
        guard part.count <= assembly.limit else { throw Self.tooLong }
        assembly.take(part)
        guard let statusReport = assembly.statusReport else {
          phase = .parts(assembly)
          continue
        }
        phase = .open
        return .report(.status(statusReport))
      }
    }
  }

  /// Parses one line of the answer to the handshake.
  private mutating func handshake(_ line: [UInt8]) throws(Violation) -> Message? {
    let words = try words(of: line)
    switch words[0] {
    case "H" where words.count == 4:
      guard let bootID = words[1].identifier, let directoryID = words[2].identifier else { break }
      facts.bootID = bootID
      facts.directoryID = directoryID
      // An unfamiliar `df` leaves the free space unknown; then assume that there is enough.
      facts.freeBytes = words[3].number().map { $0 << 10 } ?? Int.max
      return nil
    case "F" where words.count >= 3:
      guard let isVolatile = words[1].flag else { break }
      let path = String(words.dropFirst(2).joined(separator: " ").prefix(200))
      facts.fallback = HostFacts.Fallback(path: path, isVolatile: isVolatile)
      return nil
    case "C" where words.count == 2:
      guard let key = Self.key(words[1]), facts.claims.count < Self.mostClaims else { break }
      facts.claims.append(key)
      return nil
    case "R" where words.count == 1 && !facts.bootID.isEmpty:
      phase = .open
      return .ready(facts)
    case "U" where words.count >= 2:
      return .unfit(String(words[1]), detail: words.dropFirst(2).joined(separator: " "))
    case "S":
      if let message = stale(words) { return message }
    default: break
    }
    throw unexpectedLine(line)
  }

  /// Parses one line from the loop; nil if there is nothing to report yet, as when parts follow.
  private mutating func answer(_ line: [UInt8]) throws(Violation) -> Message? {
    let words = try words(of: line)
    switch words[0] {
    case "L":
      guard case .requestStatus(let request)? = questions.first,
        let assembly = StatusReportReader(
          words.dropFirst(), to: request,
          longestLog: exchanges[request.key]?.longestLog ?? AnswerLog.longest)
      else { break }
      isAnswered()
      if let statusReport = assembly.statusReport { return .report(.status(statusReport)) }
      phase = .parts(assembly)
      return nil
    case "P" where words.count == 2:
      guard case .ping(let number)? = questions.first, words[1] == "\(number)" else { break }
      isAnswered()
      return .report(.pong(number))
    case "X" where words.count >= 2:
      guard let key = Self.key(words[1]), let exchange = exchanges[key] else { break }
      exchanges[key]?.isUnderWay = false
      guard exchange.isUnderWay else { return nil }
      return .report(.notStarted(key: key, words.dropFirst(2).joined(separator: " ")))
    case "S":
      if let message = stale(words) { return message }
    case "Q" where words.count == 1: return .goodbye
    default: break
    }
    throw unexpectedLine(line)
  }

  /// Parses a line that a wrapper wrote to standard error.
  private mutating func announcement(_ line: [UInt8]) throws(Violation) -> Message? {
    let words = try words(of: line, most: 3)
    // A wrapper found out that a newer owner exists.
    if words[0] == "S", let message = stale(words) { return message }
    if words[0] == "D" {
      attach(line.dropFirst(mark.count))
      return nil
    }
    if words == ["W"] {
      hasRejectedPassword = true
      return nil
    }
    guard words.count == 3, words[0] == "E", let key = Self.key(words[1]),
      let exchange = exchanges[key], let record = EndRecord(words[2])
    else { throw unexpectedLine(line) }
    // `alreadyClaimed` means that the exchange was sent twice; the first one's end is still to come.
    exchanges[key]?.isUnderWay = record.end.verdict == .alreadyClaimed
    // Ignore a repeated announcement.
    guard exchange.isUnderWay else { return nil }
    attachments[key] = attachments[key]?.completed(by: record)
    return .report(
      .ended(
        key: key, record.end, hasOutput: record.mayHaveOutput, hasLog: record.mayHaveLog))
  }

  /// Takes `D KEY KIND TEXT`. A malformed line is no violation: another wrapper's write may have cut it in two.
  private mutating func attach(_ line: ArraySlice<UInt8>) {
    let words = line.split(separator: UInt8(ascii: " "), maxSplits: 3, omittingEmptySubsequences: false)
    guard words.count == 4, line.count <= Self.lineLimit, let key = Self.key(Self.text(words[1])[...]),
      exchanges[key]?.isUnderWay == true
    else { return }
    attachments[key, default: Attachments()].add(words[3], kind: Self.text(words[2])[...], newline: mark.dropLast())
  }

  private func stale(_ words: [Substring]) -> Message? {
    guard words.count == 2, let epoch = words[1].number(in: 0...Int.max) else { return nil }
    return .report(.stale(knownEpoch: epoch))
  }

  private mutating func isAnswered() {
    questions.removeFirst()
    answered += 1
  }

  private mutating func nextLine(limit: Int = lineLimit) throws(Violation) -> [UInt8]? {
    if let line = output.nextLine() { return line }
    guard output.count <= limit else {
      throw Violation(reason: "it sent a line of more than \(limit) bytes")
    }
    return nil
  }

  /// The words after the nonce, at least one.
  private func words(
    of line: [UInt8], most: Int = .max
  ) throws(Violation) -> [Substring] {
    guard line.starts(with: mark) else { throw unexpectedLine(line) }
    return Self.text(line.dropFirst(mark.count))
      .split(separator: " ", maxSplits: most - 1, omittingEmptySubsequences: false)
  }

  private mutating func keep(_ line: some Collection<UInt8>) {
    noise += line.suffix(Self.noiseLimit)
    noise.append(UInt8(ascii: "\n"))
    // Trim only occasionally: a host may send very many short lines.
    if noise.count > 2 * Self.noiseLimit { noise.removeFirst(noise.count - Self.noiseLimit) }
  }

  private static func key(_ word: Substring) -> String? {
    StateName.decode(word).flatMap { $0[...].identifier }
  }

  private static let tooLong = Violation(reason: "it sent more data than requested")

  private func unexpectedLine(_ line: [UInt8]) -> Violation {
    let said = line.starts(with: mark) ? line.dropFirst(mark.count) : line[...]
    return Violation(reason: "unexpected response “\(Self.text(said.prefix(120)))”")
  }

  private static func text(_ bytes: some Collection<UInt8>) -> String {
    String(decoding: bytes, as: UTF8.self)
  }
}
