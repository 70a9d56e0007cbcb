/// Parses JSON bytes; strict, bounded in depth, without I/O.
package struct JSONReader {
  private let bytes: UnsafeBufferPointer<UInt8>
  private var position: Int
  private var tokens: [JSONView.Token] = []

  /// Parses exactly one value.
  package static func parse(_ bytes: some Collection<UInt8>) throws -> JSON {
    try Array(bytes).withUnsafeBytes { try read($0) { $0.json } }
  }

  /// Checks that the bytes are exactly one value, and lends it to `body` without building a tree.
  package static func read<Success>(
    _ bytes: UnsafeRawBufferPointer, _ body: (JSONView) throws -> Success
  ) throws -> Success {
    try bytes.withMemoryRebound(to: UInt8.self) { bytes in
      try tokens(of: bytes).withUnsafeBufferPointer { tokens in
        try body(JSONView(bytes: bytes, token: tokens.baseAddress!))
      }
    }
  }

  private static func tokens(of bytes: UnsafeBufferPointer<UInt8>) throws -> [JSONView.Token] {
    var reader = JSONReader(bytes: bytes, position: 0)
    reader.tokens.reserveCapacity(32)
    try reader.value(depth: 0)
    reader.skipSpace()
    guard reader.position == bytes.count else { throw reader.error("more than one value") }
    return reader.tokens
  }

  /// The string whose opening quote is at `position`; nil if it is invalid.
  static func string(at position: Int, in bytes: UnsafeBufferPointer<UInt8>) -> String? {
    var reader = JSONReader(bytes: bytes, position: position)
    return try? reader.string()
  }

  private init(bytes: UnsafeBufferPointer<UInt8>, position: Int) {
    self.bytes = bytes
    self.position = position
  }

  private mutating func value(depth: Int) throws {
    guard depth < Limits.nestingDepth else { throw error(JSONSyntaxError.tooDeep) }
    skipSpace()
    switch peek {
    case UInt8(ascii: "{"): try members(depth: depth)
    case UInt8(ascii: "["): try elements(depth: depth)
    case UInt8(ascii: "\""): try stringToken()
    case UInt8(ascii: "t"): try word("true", .bool(true))
    case UInt8(ascii: "f"): try word("false", .bool(false))
    case UInt8(ascii: "n"): try word("null", .null)
    default: try number()
    }
  }

  private mutating func members(depth: Int) throws {
    position += 1
    let own = tokens.count
    tokens.append(.object(size: 1))
    skipSpace()
    if take(UInt8(ascii: "}")) { return }
    repeat {
      skipSpace()
      try stringToken()
      skipSpace()
      guard take(UInt8(ascii: ":")) else { throw error("expected a colon") }
      try value(depth: depth + 1)
      skipSpace()
    } while take(UInt8(ascii: ","))
    guard take(UInt8(ascii: "}")) else { throw error("unterminated object") }
    tokens[own] = .object(size: tokens.count - own)
  }

  private mutating func elements(depth: Int) throws {
    position += 1
    let own = tokens.count
    tokens.append(.array(size: 1))
    skipSpace()
    if take(UInt8(ascii: "]")) { return }
    repeat {
      try value(depth: depth + 1)
      skipSpace()
    } while take(UInt8(ascii: ","))
    guard take(UInt8(ascii: "]")) else { throw error("unterminated array") }
    tokens[own] = .array(size: tokens.count - own)
  }

  private mutating func stringToken() throws {
    let start = position
    if peek == UInt8(ascii: "\"") {
      for end in start + 1..<bytes.count {
        let byte = bytes[end]
        if byte == UInt8(ascii: "\"") {
          position = end + 1
          return tokens.append(.plain(start: start + 1, count: end - start - 1))
        }
        if byte < 0x20 || byte >= 0x80 || byte == UInt8(ascii: "\\") { break }
      }
    }
    _ = try string()
    tokens.append(.string(quote: start))
  }

  private mutating func string() throws -> String {
    guard take(UInt8(ascii: "\"")) else { throw error("expected a string") }
    let start = position
    while let byte = peek, byte != UInt8(ascii: "\""), byte != UInt8(ascii: "\\") {
      guard byte >= 0x20 else { throw error("unescaped control character") }
      position += 1
    }
    guard peek != nil else { throw error("unterminated string") }
    if take(UInt8(ascii: "\"")) { return try text(bytes[start..<position - 1]) }
    return try escapedString(from: start)
  }

  private mutating func escapedString(from start: Int) throws -> String {
    var content = Array(bytes[start..<position])
    while let byte = peek {
      position += 1
      switch byte {
      case UInt8(ascii: "\""): return try text(content)
      case UInt8(ascii: "\\"): content.append(contentsOf: try escape())
      case 0..<0x20: throw error("unescaped control character")
      default: content.append(byte)
      }
    }
    throw error("unterminated string")
  }

  private mutating func escape() throws -> [UInt8] {
    guard let byte = peek else { throw error("incomplete escape sequence") }
    position += 1
    switch byte {
    case UInt8(ascii: "\""), UInt8(ascii: "\\"), UInt8(ascii: "/"): return [byte]
    case UInt8(ascii: "n"): return [0x0A]
    case UInt8(ascii: "t"): return [0x09]
    case UInt8(ascii: "r"): return [0x0D]
    case UInt8(ascii: "b"): return [0x08]
    case UInt8(ascii: "f"): return [0x0C]
    case UInt8(ascii: "u"): return try unicodeEscape()
    default: throw error("unknown escape sequence")
    }
  }

  private mutating func unicodeEscape() throws -> [UInt8] {
    var code = try fourHexDigits()
    if (0xD800..<0xDC00).contains(code), take(UInt8(ascii: "\\")), take(UInt8(ascii: "u")) {
      let low = try fourHexDigits()
      guard (0xDC00..<0xE000).contains(low) else { throw error("unpaired surrogate") }
      code = 0x10000 + (code - 0xD800) << 10 + (low - 0xDC00)
    }
    guard let scalar = Unicode.Scalar(code) else { throw error("unpaired surrogate") }
    return Array(UTF8.encode(scalar)!)
  }

  private mutating func fourHexDigits() throws -> UInt32 {
    var code: UInt32 = 0
    for _ in 0..<4 {
      guard let byte = peek, let digit = Character(Unicode.Scalar(byte)).hexDigitValue else {
        throw error("incomplete escape sequence")
      }
      code = code << 4 + UInt32(digit)
      position += 1
    }
    return code
  }

  private mutating func number() throws {
    let start = position
    var isSmallInt = true
    var small = 0
    while let byte = peek, Self.isNumeric(byte) {
      isSmallInt = isSmallInt && Self.isDigit(byte) && position - start < 18
      if isSmallInt { small = 10 * small + Int(byte - UInt8(ascii: "0")) }
      position += 1
    }
    if isSmallInt, position > start { return tokens.append(.int(small)) }
    let text = String(decoding: bytes[start..<position], as: UTF8.self)
    if let number = Int(text), text.first != "+" { return tokens.append(.int(number)) }
    position = start
    guard text.first != "+", Double(text) != nil else { throw error("expected a value") }
    position += text.utf8.count
    tokens.append(.number(start: start, count: position - start))
  }

  private static func isDigit(_ byte: UInt8) -> Bool { byte &- UInt8(ascii: "0") < 10 }

  private static func isNumeric(_ byte: UInt8) -> Bool {
    switch Unicode.Scalar(byte) {
    case "+", "-", ".", "e", "E": true
    default: isDigit(byte)
    }
  }

  private mutating func word(_ word: StaticString, _ token: JSONView.Token) throws {
    let matches = word.withUTF8Buffer { bytes[position...].starts(with: $0) }
    guard matches else { throw error("expected a value") }
    position += word.utf8CodeUnitCount
    tokens.append(token)
  }

  private func text(_ bytes: some Collection<UInt8>) throws -> String {
    guard let text = String(validating: bytes, as: UTF8.self) else { throw error("not UTF-8") }
    return text
  }

  @inline(__always) private var peek: UInt8? { position < bytes.count ? bytes[position] : nil }

  @inline(__always) private mutating func take(_ byte: UInt8) -> Bool {
    guard peek == byte else { return false }
    position += 1
    return true
  }

  @inline(__always) private mutating func skipSpace() {
    while let byte = peek, byte == 0x20 || byte == 0x0A || byte == 0x09 || byte == 0x0D {
      position += 1
    }
  }

  private func error(_ reason: String) -> JSONSyntaxError {
    JSONSyntaxError(offset: position, reason: reason)
  }
}
