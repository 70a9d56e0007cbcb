/// Why bytes are not a value of an output.
package struct OutputProblem: Error, Hashable, Sendable {
  package var text: String

  package init(text: String) {
    self.text = text
  }

  package static let tooLong: OutputProblem = .init(
    text: "more than \(Limits.outputBytes >> 10) KiB were printed")
}

extension Value {
  /// Parses printed bytes as a value, ignoring surrounding whitespace. They must be UTF-8 without NUL.
  package init(output bytes: [UInt8], as type: ValueType) throws(OutputProblem) {
    if bytes.count > Limits.outputBytes { throw .tooLong }
    if bytes.contains(0) { throw OutputProblem(text: "the value contains a NUL byte") }
    guard let printed = String(validating: bytes, as: UTF8.self) else {
      throw OutputProblem(text: "the value is not UTF-8 text")
    }
    let text = printed.trimmed
    switch type {
    case .string: self = .string(text)
    case .list:
      let items = ListText.lines(of: printed)
      if let problem = ListText.problem(with: items) { throw OutputProblem(text: problem) }
      self = .list(items)
    case .int:
      guard let number = Int(text) else {
        throw OutputProblem(text: "\(quoted(text)) is not an integer")
      }
      self = .int(number)
    case .bool:
      guard text == "true" || text == "false" else {
        throw OutputProblem(text: "\(quoted(text)) is neither true nor false")
      }
      self = .bool(text == "true")
    case .duration:
      guard let value = Value.milliseconds(of: text) else {
        throw OutputProblem(text: "\(quoted(text)) is not a duration such as 500ms, 30s, 5m or 2h")
      }
      self = .duration(value)
    }
  }

  /// Milliseconds of a duration that is not negative. Unlike in a runbook, it may have a plus sign, and a
  /// bare number counts seconds.
  package static func milliseconds(of text: String) -> Int? {
    let unsigned = String(text.trimmingPrefix("+"))
    guard
      case .milliseconds(let count) = Amounts.duration(Int(text) == nil ? unsigned : unsigned + "s"),
      count >= 0
    else { return nil }
    return count
  }
}

private func quoted(_ text: String) -> String { "\"\(text.prefix(60))\"" }

extension String {
  package var trimmed: String {
    guard let first = firstIndex(where: { !$0.isWhitespace }),
      let last = lastIndex(where: { !$0.isWhitespace })
    else { return "" }
    return String(self[first...last])
  }
}
