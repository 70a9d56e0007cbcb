/// Text with interpolated limits, which it writes with their units and never rounds.
struct LimitsText: ExpressibleByStringInterpolation, StringInterpolationProtocol {
  typealias StringInterpolation = Self

  private(set) var text: String = ""
  /// The text between the interpolations.
  private(set) var literals: [String] = []

  init(literalCapacity: Int, interpolationCount: Int) {}
  init(stringInterpolation: Self) { self = stringInterpolation }
  init(stringLiteral: String) { appendLiteral(stringLiteral) }

  mutating func appendLiteral(_ literal: String) {
    text += literal
    literals.append(literal)
  }

  /// A number that is not in `Limits`. It needs a check in Acceptance/manual/limits_checks.py.
  mutating func appendInterpolation(tested number: String) { text += number }

  mutating func appendInterpolation(_ count: Int) {
    let digits = String(count)
    if digits.wholeMatch(of: /10{9,}/) != nil {
      text += "10^\(digits.count - 1)"
      return
    }
    for (index, digit) in digits.enumerated() {
      if index > 0, (digits.count - index).isMultiple(of: 3) { text += "," }
      text.append(digit)
    }
  }

  mutating func appendInterpolation(bytes: Int) {
    if bytes.isMultiple(of: 1 << 20) { return append(bytes >> 20, "MiB") }
    if bytes.isMultiple(of: 1 << 10) { return append(bytes >> 10, "KiB") }
    append(bytes, "bytes")
  }

  mutating func appendInterpolation(milliseconds: Int) {
    guard milliseconds.isMultiple(of: 1000) else { return append(milliseconds, "ms") }
    appendInterpolation(seconds: milliseconds / 1000)
  }

  mutating func appendInterpolation(seconds: Int) {
    if seconds == 3600 { return append(1, "hour") }
    if seconds >= 1000, seconds.isMultiple(of: 60) { return append(seconds / 60, "minutes") }
    append(seconds, "s")
  }

  private mutating func append(_ count: Int, _ unit: String) {
    appendInterpolation(count)
    text += " " + unit
  }
}
