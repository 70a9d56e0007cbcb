import RunbookCore

/// Masks secrets in host output. Each masked byte replaces one raw byte, so stored and raw offsets agree.
///
/// Programs often print a value in encoded form. So the redactor masks matches in several readings of the
/// bytes: raw, escaped (JSON, `printf %q`), URL-encoded, base64 and hexadecimal, with or without line breaks.
/// A value with quotes is also known in its quoted forms. Where output has been quoted more than once, quotes and
/// backslashes do not count at all.
/// Each line of a multi-line value also counts as a secret. Views hide colour codes, which `grep --color` may put in the middle
/// of a secret, so all readings are also made without them.
package struct Redactor: Sendable {
  /// The values and their lines.
  private var plain = PatternMatcher()
  /// The base64 characters that depend only on the value, for each of the three alignments.
  private var base64 = PatternMatcher()
  private var hexadecimal = PatternMatcher()
  /// The values that quoting may change, as `Reading.unquoted` reads them.
  private var unquoted = PatternMatcher()
  /// What templates have computed from the values, which is not searched for in base64 or hexadecimal.
  private var computed: GrowingMatcher = GrowingMatcher()
  private var names: GrowingMatcher = GrowingMatcher()
  private var mayBeEscaped: Bool = false
  private var hasQuotes: Bool = false
  private var values: Set<[UInt8]> = []

  static let mask = UInt8(ascii: "*")
  /// A chunk of at least this size is never held back entirely.
  private static let mostHeld = 120_000
  /// Up to this many characters at the end of a line often match the start of an encoded secret by chance.
  private static let byChance = 3

  package init() {}

  package var isEmpty: Bool { values.isEmpty }

  /// From now on this value is masked. Known values stay: an old password is still a secret.
  package mutating func add(_ value: [UInt8]) { add([value]) }

  package mutating func add(_ new: some Sequence<[UInt8]>) {
    let before = values.count
    for value in new where value.count >= Limits.leastSecretBytes && values.insert(value).inserted {
      let lines = Self.lines(of: value).filter { $0 != value }
      for form in ([value] + lines).flatMap(Self.quotings) { plain.add(form) }
      for form in [value] + lines where !form.allSatisfy(isLetterOrDigit) { addUnquoted(form) }
      // Also encode the trimmed form of a one-line value: `echo $token` drops the surrounding whitespace.
      for form in [value] + (value.dropLast().contains(10) ? [] : lines) { addEncoded(form) }
    }
    if values.count == before { return }
    plain.link()
    unquoted.link()
    base64.link()
    hexadecimal.link()
  }

  mutating func add(_ rendering: Rendering) {
    computed.add(rendering.secrets)
    names.add(rendering.names)
  }

  /// For text that the engine uses, such as an output. The name of a host must not fail an output because a connection
  /// string has it too.
  var sparingNames: Redactor {
    var result: Redactor = self
    result.names = GrowingMatcher()
    return result
  }

  /// The value itself, and as it stands between the quotes of a shell, of SQL or of CSV. One may be inside another, as
  /// when `set -x` shows a statement.
  private static func quotings(of value: [UInt8]) -> [[UInt8]] {
    func quotedOnce(_ text: [UInt8]) -> [[UInt8]] {
      [text] + quotes.map { Array(text.replacing([$0.sign], with: $0.spelling.utf8)) }
        // dash and BusyBox put a whole run of apostrophes between double quotes.
        + [Array(String(decoding: text, as: UTF8.self).replacing(/'+/) { "'\"\($0.0)\"'" }.utf8)]
    }
    guard value.contains(where: { byte in quotes.contains { $0.sign == byte } }) else { return [value] }
    return quotedOnce(value).flatMap(quotedOnce).withoutRepeats
  }

  private static let quotes: [(sign: UInt8, spelling: String)] = [
    (0x27, #"'\''"#), (0x27, #"'"'"'"#), (0x27, "''"), (0x22, "\"\""),
  ]

  private mutating func addUnquoted(_ value: [UInt8]) {
    let rest: [UInt8] = Reading(value).unquoted(isFinal: true).bytes
    guard rest.count >= Limits.leastSecretBytes else { return }
    unquoted.add(rest)
    mayBeEscaped = true
    if value.contains(where: isQuote) { hasQuotes = true }
  }

  /// Quoting a second time escapes a backslash, or puts a quote or a backslash after a quote.
  private func mayBeQuotedTwice(_ bytes: [UInt8]) -> Bool {
    guard mayBeEscaped else { return false }
    let backslash: UInt8 = UInt8(ascii: "\\")
    var previous: UInt8 = 0
    for byte in bytes {
      if byte == backslash && previous == backslash { return true }
      if hasQuotes, isQuote(previous), isQuote(byte) || byte == backslash { return true }
      previous = byte
    }
    return false
  }

  private mutating func addEncoded(_ value: [UInt8]) {
    for alignment in 0..<3 {
      let encoded = Base64.core(of: value, alignment: alignment)
      if encoded.count >= Limits.leastSecretBytes { base64.add(encoded) }
    }
    hexadecimal.add(Array(value.hexadecimal.utf8))
  }

  /// The trimmed lines of a value, except those that are too short or only punctuation.
  private static func lines(of value: [UInt8]) -> [[UInt8]] {
    let isBlank = { (byte: UInt8) in byte == 32 || byte == 9 || byte == 13 }
    return value.split(separator: 10).compactMap { line in
      var line = line.drop(while: isBlank)
      while let last = line.last, isBlank(last) { line.removeLast() }
      let says = line.contains { $0 >= 128 || isLetterOrDigit($0) }
      return says && line.count >= Limits.leastSecretBytes ? Array(line) : nil
    }
  }

  /// Masks every match in a chunk of a stream. The result never ends inside a match, because the remainder
  /// would not be recognised in the next chunk.
  ///
  /// - Parameters:
  ///   - isFinal: no more bytes follow. Otherwise, trailing bytes that may start a match are omitted; the
  ///     caller passes them again with the next chunk.
  ///   - room: the most bytes to return; exceeded only to finish a match.
  package func redact(_ bytes: [UInt8], isFinal: Bool, room: Int = .max) -> [UInt8] {
    guard !isEmpty, !bytes.isEmpty else { return Array(bytes.prefix(room)) }
    var result = bytes
    // For each byte: whether a cut before it would split a match or an escape sequence.
    var divides = [Bool](repeating: false, count: bytes.count + 1)
    var end = bytes.count
    for (reading, matcher) in readings(of: bytes, isFinal: isFinal) {
      let found = matcher.search(reading.bytes)
      for index in reading.bytes.indices {
        let start = reading.starts[index]
        if found.isMatched[index] {
          for position in start..<reading.ends[index] { result[position] = Self.mask }
        }
        if found.isInner[index], reading.starts[index - 1] < start {
          for position in reading.starts[index - 1]..<start {
            divides[position + 1] = true
            if reading.masksGaps { result[position] = Self.mask }
          }
        }
        for position in (start + 1)..<max(start + 1, reading.ends[index]) {
          divides[position] = true
        }
      }
      if isFinal { continue }
      end = min(end, reading.unfinished ?? end)
      if found.open > (reading.endsShortLine ? Self.byChance : 0) {
        end = min(end, reading.starts[reading.starts.count - found.open])
      }
    }
    func after(_ cut: Int) -> Int { divides[cut...].firstIndex(of: false) ?? bytes.count }
    var safe = divides[...end].lastIndex(of: false) ?? 0
    // No safe cut exists: matches overlap throughout, or a partial match is spread over many lines. Masking
    // too much is better than making no progress.
    if safe == 0, bytes.count >= Self.mostHeld { safe = after(end) }
    if safe == 0, bytes.count >= Self.mostHeld {
      return [UInt8](repeating: Self.mask, count: bytes.count)
    }
    return Array(result[..<(room < safe ? min(after(room), safe) : safe)])
  }

  /// For a chunk that follows a gap: how many leading bytes may belong to a match that began in the gap.
  package func mayContinueMatch(_ bytes: [UInt8]) -> Int {
    guard !isEmpty, !bytes.isEmpty else { return 0 }
    var count = 0
    // An escape may have been cut, too.
    for skipped in 0..<min(6, bytes.count) {
      let isEscaped = bytes.contains { $0 == UInt8(ascii: "\\") || $0 == UInt8(ascii: "%") }
      if skipped > 0, !isEscaped { break }
      for (reading, matcher) in readings(of: Array(bytes[skipped...]), isFinal: true) {
        let continued = matcher.mayContinueMatch(reading.bytes)
        if continued > 0 { count = max(count, skipped + reading.ends[continued - 1]) }
        if continued == reading.bytes.count, continued > 0 { return bytes.count }
      }
    }
    return count
  }

  /// Masks a complete text, such as an error message.
  package func redact(_ text: String) -> String {
    guard !isEmpty else { return text }
    return String(decoding: redact(Array(text.utf8), isFinal: true), as: UTF8.self)
  }

  /// Masks both texts of an answer. The host may have truncated one inside a secret, so trailing bytes that
  /// could start a secret are then masked too.
  func redact(_ answer: ProbeAnswer) -> ProbeAnswer {
    func masked(_ bytes: [UInt8], isCut: Bool) -> [UInt8] {
      let shown = redact(bytes, isFinal: !isCut)
      return shown + [UInt8](repeating: Self.mask, count: bytes.count - shown.count)
    }
    var answer = answer
    answer.text = masked(answer.text, isCut: answer.isTruncated)
    answer.errorText = masked(
      answer.errorText, isCut: answer.errorText.count >= ProbeAnswer.mostErrorText)
    return answer
  }

  private func readings(of bytes: [UInt8], isFinal: Bool) -> [(Reading, PatternMatcher)] {
    let all: [(Reading, PatternMatcher)] = decodings(of: bytes, isFinal: isFinal)
    guard bytes.contains(ColourCode.escape) else { return all }
    let visible: Reading = Reading(uncoloured: bytes, isFinal: isFinal)
    return all + decodings(of: visible.bytes, isFinal: isFinal).map { ($0.placed(in: visible), $1) }
  }

  private func decodings(
    of bytes: [UInt8], isFinal: Bool
  ) -> [(Reading, PatternMatcher)] {
    let raw = Reading(bytes)
    let texts: [PatternMatcher] = [plain] + computed.matchers + names.matchers
    var all = texts.map { (raw, $0) } + [(raw.base64, base64), (raw.hexadecimal, hexadecimal)]
    if bytes.contains(UInt8(ascii: "\\")) {
      let text = Reading(escaped: bytes, isFinal: isFinal)
      all += texts.map { (text, $0) } + [(text.base64, base64)]
    }
    if mayBeQuotedTwice(bytes) { all.append((raw.unquoted(isFinal: isFinal), unquoted)) }
    let hasPlus = bytes.contains(UInt8(ascii: "+"))
    if hasPlus || bytes.contains(UInt8(ascii: "%")) {
      all.append((Reading(url: bytes, isFinal: isFinal, plusIsBlank: false), plain))
      if hasPlus { all.append((Reading(url: bytes, isFinal: isFinal, plusIsBlank: true), plain)) }
    }
    return all
  }
}

/// Decoded bytes, each with the range of raw bytes that it came from.
private struct Reading {
  private(set) var bytes: [UInt8] = []
  private(set) var starts: [Int] = []
  private(set) var ends: [Int] = []
  /// The offset of an incomplete escape sequence at the end of the chunk.
  private(set) var unfinished: Int?
  /// The last line is too short to be wrapped encoded text that continues on the next line. Without this
  /// test, a line such as `step 17` would often be held back until the program prints more.
  private(set) var endsShortLine = false
  /// The bytes that it drops inside a match may be part of the secret.
  private(set) var masksGaps: Bool = false

  /// The raw bytes, without decoding.
  init(_ raw: [UInt8]) {
    bytes = raw
    starts = Array(raw.indices)
    ends = Array(1..<(raw.count + 1))
  }

  private init() {}

  /// The shortest line, in characters, that may be wrapped: `base64` writes 76, `xxd -p` 60, `od` 32.
  private static let shortestFullLine = 24

  private mutating func add(_ byte: UInt8, _ range: Range<Int>) {
    bytes.append(byte)
    starts.append(range.lowerBound)
    ends.append(range.upperBound)
  }

  /// Drops whitespace, and maps the URL-safe base64 alphabet to the standard one.
  var base64: Reading {
    mapped(separators: []) { byte in
      switch byte {
      case 9, 10, 13, 32: nil
      case UInt8(ascii: "-"): UInt8(ascii: "+")
      case UInt8(ascii: "_"): UInt8(ascii: "/")
      default: byte
      }
    }
  }

  /// Lower-cases hexadecimal digits, and drops the separators that dumps put between them.
  var hexadecimal: Reading {
    mapped(separators: [32, UInt8(ascii: ":")]) { byte in
      switch byte {
      case 9, 10, 13, 32, UInt8(ascii: ":"): nil
      case UInt8(ascii: "A")...UInt8(ascii: "F"): byte | 0x20
      default: byte
      }
    }
  }

  /// Decodes each escape however many backslashes it has, and drops all quotes and backslashes.
  func unquoted(isFinal: Bool) -> Reading {
    let backslash: UInt8 = UInt8(ascii: "\\")
    var previous: UInt8 = 0
    let single: Reading = mapped(separators: []) { byte in
      defer { previous = byte }
      return byte == backslash && previous == backslash ? nil : byte
    }
    var result: Reading = Reading(escaped: single.bytes, isFinal: isFinal).placed(in: single)
      .mapped(separators: []) { isQuote($0) || $0 == backslash ? nil : $0 }
    result.masksGaps = true
    return result
  }

  /// - Parameter separators: bytes that may appear between the encoded characters of one line.
  private func mapped(separators: [UInt8], _ change: (UInt8) -> UInt8?) -> Reading {
    var result = Reading()
    result.unfinished = unfinished
    if bytes.last == 10 {
      let line = bytes.dropLast().reversed().prefix {
        isLetterOrDigit($0) || separators.contains($0)
      }
      result.endsShortLine = line.count { isLetterOrDigit($0) } < Self.shortestFullLine
    }
    for (index, byte) in bytes.enumerated() {
      if let changed = change(byte) { result.add(changed, starts[index]..<ends[index]) }
    }
    return result
  }

  /// Drops colour codes.
  init(uncoloured raw: [UInt8], isFinal: Bool) {
    var index: Int = 0
    while index < raw.count {
      switch raw[index] == ColourCode.escape ? ColourCode.match(raw[index...]) : .other {
      case .code(let length): index += length
      case .unfinished where !isFinal:
        unfinished = index
        return
      case .unfinished, .other:
        add(raw[index], index..<(index + 1))
        index += 1
      }
    }
  }

  /// This reading of the bytes of `outer`, with the positions that they came from.
  func placed(in outer: Reading) -> Reading {
    var result: Reading = self
    result.starts = starts.map { outer.starts[$0] }
    result.ends = ends.map { outer.ends[$0 - 1] }
    result.unfinished = unfinished.map { outer.starts[$0] } ?? outer.unfinished
    return result
  }

  /// `%41` is `A`.
  init(url raw: [UInt8], isFinal: Bool, plusIsBlank: Bool) {
    var index = 0
    while index < raw.count {
      if raw[index] == UInt8(ascii: "%") {
        let digits = raw[(index + 1)...].prefix(2)
        if let value = Self.number(digits) {
          if digits.count == 2 {
            add(UInt8(value), index..<(index + 3))
            index += 3
            continue
          }
          if !isFinal { break }
        }
      }
      let isBlank = plusIsBlank && raw[index] == UInt8(ascii: "+")
      add(isBlank ? 32 : raw[index], index..<(index + 1))
      index += 1
    }
    if index < raw.count { unfinished = index }
  }

  /// `\"` is `"`, `\n` a line end, `\u00e9` an `é`.
  init(escaped raw: [UInt8], isFinal: Bool) {
    var index = 0
    while index < raw.count {
      guard raw[index] == UInt8(ascii: "\\") else {
        add(raw[index], index..<(index + 1))
        index += 1
        continue
      }
      switch Self.escape(raw[index...]) {
      case .text(let text, let length):
        for byte in text { add(byte, index..<(index + length)) }
        index += length
      case .unfinished where !isFinal:
        unfinished = index
        return
      case .unfinished, .none:
        add(raw[index], index..<(index + 1))
        index += 1
      }
    }
  }

  private enum Escape {
    case text([UInt8], length: Int)
    case unfinished
    case none
  }

  /// Decodes the escape sequence at the start of `raw`.
  private static func escape(_ raw: ArraySlice<UInt8>) -> Escape {
    guard let kind = raw.dropFirst().first else { return .unfinished }
    switch kind {
    case UInt8(ascii: "n"): return .text([10], length: 2)
    case UInt8(ascii: "t"): return .text([9], length: 2)
    case UInt8(ascii: "r"): return .text([13], length: 2)
    case UInt8(ascii: "b"): return .text([8], length: 2)
    case UInt8(ascii: "f"): return .text([12], length: 2)
    case UInt8(ascii: "u"): return unicode(raw)
    // Without a UTF-8 locale, bash writes `\303\251` for `é`. Python writes `\xc3\xa9`.
    case UInt8(ascii: "0")...UInt8(ascii: "3"): return byte(raw.dropFirst().prefix(3), of: 3, radix: 8)
    case UInt8(ascii: "x"): return byte(raw.dropFirst(2).prefix(2), of: 2, radix: 16)
    default: return isLetterOrDigit(kind) ? .none : .text([kind], length: 2)
    }
  }

  /// Decodes the digits of an escape that is four bytes long.
  private static func byte(_ digits: ArraySlice<UInt8>, of count: Int, radix: Int) -> Escape {
    guard digits.allSatisfy(isLetterOrDigit),
      let value = UInt8("0" + String(decoding: digits, as: UTF8.self), radix: radix)
    else { return .none }
    return digits.count == count ? .text([value], length: 4) : .unfinished
  }

  /// Decodes `\u` with four digits, or a surrogate pair of two such escapes.
  private static func unicode(_ raw: ArraySlice<UInt8>) -> Escape {
    let digits = raw.dropFirst(2).prefix(4)
    guard let first = number(digits) else { return .none }
    guard digits.count == 4 else { return .unfinished }
    if let scalar = Unicode.Scalar(UInt32(first)) {
      return .text(Array(String(scalar).utf8), length: 6)
    }
    let rest = raw.dropFirst(6)
    let sign = Array(#"\u"#.utf8)
    guard first < 0xDC00, sign.starts(with: rest.prefix(2)),
      let second = number(rest.dropFirst(2).prefix(4))
    else { return .none }
    guard rest.count >= 6 else { return .unfinished }
    guard (0xDC00..<0xE000).contains(second),
      let scalar = Unicode.Scalar(UInt32(0x10000 + (first - 0xD800) * 0x400 + (second - 0xDC00)))
    else { return .none }
    return .text(Array(String(scalar).utf8), length: 12)
  }

  /// Parses hexadecimal digits. Returns 0 for no digits, and nil if any byte is not a digit.
  private static func number(_ digits: ArraySlice<UInt8>) -> Int? {
    var number = 0
    for digit in digits {
      switch digit {
      case 48...57: number = number << 4 | Int(digit - 48)
      case 65...70, 97...102: number = number << 4 | Int((digit | 0x20) - 87)
      default: return nil
      }
    }
    return number
  }
}

private func isQuote(_ byte: UInt8) -> Bool { byte == 0x22 || byte == 0x27 }

private func isLetterOrDigit(_ byte: UInt8) -> Bool {
  (48...57).contains(byte) || (65...90).contains(byte) || (97...122).contains(byte)
}

/// Finds many patterns in one pass (Aho-Corasick): a trie of the patterns, with a failure link in each node.
struct PatternMatcher: Sendable {
  private struct Node: Sendable {
    var byte: UInt8 = 0
    var child: Int32 = 0
    var sibling: Int32 = 0
    /// The failure link: the node for the longest proper suffix that is also a prefix of a pattern.
    var shorter: Int32 = 0
    var depth: Int32 = 0
    /// Length of the longest pattern that ends here; 0 where none does.
    var match: Int32 = 0
  }
  private var patterns: [[UInt8]] = []
  private var nodes = [Node()]
  /// Children of the root by their byte.
  private var first = [Int32](repeating: 0, count: 256)

  /// Call `link` after adding patterns and before searching.
  mutating func add(_ pattern: [UInt8]) {
    guard !pattern.isEmpty else { return }
    patterns.append(pattern)
    var node: Int32 = 0
    for byte in pattern {
      var next = child(of: node, byte)
      if next == 0 {
        next = Int32(nodes.count)
        nodes.append(
          Node(byte: byte, sibling: nodes[Int(node)].child, depth: nodes[Int(node)].depth + 1))
        nodes[Int(node)].child = next
        if node == 0 { first[Int(byte)] = next }
      }
      node = next
    }
    nodes[Int(node)].match = nodes[Int(node)].depth
  }

  /// Computes the failure links, breadth first, since each depends on those of shallower nodes.
  mutating func link() {
    var level: [Int32] = [0]
    while !level.isEmpty {
      var below: [Int32] = []
      for parent in level {
        var node = nodes[Int(parent)].child
        while node != 0 {
          let byte = nodes[Int(node)].byte
          let shorter = parent == 0 ? 0 : next(nodes[Int(parent)].shorter, byte)
          nodes[Int(node)].shorter = shorter
          if nodes[Int(node)].match < nodes[Int(node)].depth {
            nodes[Int(node)].match = nodes[Int(shorter)].match
          }
          below.append(node)
          node = nodes[Int(node)].sibling
        }
      }
      level = below
    }
  }

  struct Found {
    /// Whether the byte belongs to a match.
    var isMatched: [Bool]
    /// Whether the byte and the previous byte belong to the same match.
    var isInner: [Bool]
    /// How many trailing bytes may be the start of an unfinished match.
    var open: Int
  }

  func search(_ bytes: [UInt8]) -> Found {
    var found = Found(
      isMatched: [Bool](repeating: false, count: bytes.count),
      isInner: [Bool](repeating: false, count: bytes.count), open: 0)
    // Find the longest match that ends at each byte, then walk backwards to mark the bytes covered.
    var lengths = [Int32](repeating: 0, count: bytes.count)
    var node: Int32 = 0
    for (index, byte) in bytes.enumerated() {
      node = next(node, byte)
      lengths[index] = nodes[Int(node)].match
    }
    var covered: Int32 = 0
    for index in bytes.indices.reversed() {
      covered = max(covered - 1, lengths[index])
      found.isMatched[index] = covered > 0
      found.isInner[index] = covered > 1
    }
    while node != 0, nodes[Int(node)].child == 0 { node = nodes[Int(node)].shorter }
    found.open = Int(nodes[Int(node)].depth)
    return found
  }

  /// How many leading bytes may be the rest of a match. All of them if `bytes` occurs inside a pattern.
  func mayContinueMatch(_ bytes: [UInt8]) -> Int {
    var most = 0
    for pattern in patterns where !bytes.isEmpty {
      // Knuth-Morris-Pratt: search the pattern for a prefix of the bytes.
      let head = Array(bytes.prefix(pattern.count - 1))
      let borders = Self.borders(of: head)
      var length = 0
      for byte in pattern {
        while length > 0, length == head.count || head[length] != byte {
          length = borders[length - 1]
        }
        if length < head.count, head[length] == byte { length += 1 }
        if length == bytes.count { return length }
      }
      most = max(most, length)
    }
    return most
  }

  /// The length of the longest proper border of each prefix.
  private static func borders(of pattern: [UInt8]) -> [Int] {
    var table = [Int](repeating: 0, count: pattern.count)
    var length = 0
    for position in pattern.indices.dropFirst() {
      while length > 0, pattern[length] != pattern[position] { length = table[length - 1] }
      if pattern[length] == pattern[position] { length += 1 }
      table[position] = length
    }
    return table
  }

  private func child(of node: Int32, _ byte: UInt8) -> Int32 {
    if node == 0 { return first[Int(byte)] }
    var child = nodes[Int(node)].child
    while child != 0, nodes[Int(child)].byte != byte { child = nodes[Int(child)].sibling }
    return child
  }

  private func next(_ node: Int32, _ byte: UInt8) -> Int32 {
    var node = node
    while true {
      let found = child(of: node, byte)
      if found != 0 || node == 0 { return found }
      node = nodes[Int(node)].shorter
    }
  }
}
