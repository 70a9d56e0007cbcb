import RunbookPlan

extension InputDeclaration {
  /// The value that `--input` gives with this text; nil if it is not of the input's type.
  package func value(of text: String) -> Value? {
    switch type {
    case .string: return text.utf8.contains(0) ? nil : .string(text)
    case .list: return text.utf8.contains(0) ? nil : .list(ListText.items(ofInput: text))
    case .bool: return text == "true" ? .bool(true) : text == "false" ? .bool(false) : nil
    case .int:
      guard let number = Int(text), number.magnitude <= Limits.integer else { return nil }
      return .int(number)
    case .duration:
      guard case .milliseconds(let count) = Amounts.duration(text), count >= 0 else { return nil }
      return .duration(count)
    }
  }

  /// The default is always allowed, so that an empty one can mean "not given".
  package func allows(_ value: Value) -> Bool {
    value == defaultValue || constraint?.allows(value) ?? true
  }
}

extension InputConstraint {
  func allows(_ value: Value) -> Bool {
    let texts = if case .list(let items) = value { items } else { [value.environmentText] }
    // Compared as bytes: `==` on strings would accept another spelling of an accented letter.
    if let choices,
      !texts.allSatisfy({ text in choices.contains { $0.utf8.elementsEqual(text.utf8) } })
    {
      return false
    }
    if let pattern {
      guard let pattern = try? InputPattern(pattern), texts.allSatisfy(pattern.matches) else {
        return false
      }
    }
    guard let amount = value.amount else { return true }
    return least?.amount ?? .min <= amount && amount <= most?.amount ?? .max
  }

  /// The allowed values, as the end of "it must be …"; nil if there is no limit to them.
  package var rule: String? {
    var parts: [String] = []
    if let choices { parts.append("one of " + choices.map { "`\($0)`" }.joined(separator: ", ")) }
    if let pattern { parts.append("text that matches `\(pattern)`") }
    if let least { parts.append("at least \(least.literal)") }
    if let most { parts.append("at most \(most.literal)") }
    return parts.isEmpty ? nil : parts.joined(separator: " and ")
  }
}

extension Value {
  fileprivate var amount: Int? {
    switch self {
    case .int(let number), .duration(let number): number
    case .string, .bool, .list: nil
    }
  }

  fileprivate var literal: String {
    guard case .duration(let length) = self else { return environmentText }
    let units: [(name: String, length: Int)] = [("h", 3_600_000), ("m", 60_000), ("s", 1000)]
    return units.first { length % $0.length == 0 }.map { "\(length / $0.length)\($0.name)" }
      ?? "\(length)ms"
  }
}
