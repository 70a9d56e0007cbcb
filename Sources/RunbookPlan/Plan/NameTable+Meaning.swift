extension NameTable.Meaning {
  /// The pieces of an interpolated argument, or else the meaning itself.
  package var pieces: [Self] {
    if case .joined(let pieces) = self { pieces } else { [self] }
  }

  package var isKnownBeforeRun: Bool {
    switch self {
    case .literal, .input: true
    case .joined(let pieces): pieces.allSatisfy(\.isKnownBeforeRun)
    case .secret, .group, .output, .item: false
    }
  }

  /// The value, if it depends on nothing but inputs.
  package func value(given inputs: [String: Value]) -> Value? {
    switch self {
    case .literal(let value): value
    case .input(let name): inputs[name]
    case .joined(let pieces): Value(joining: pieces.map { $0.value(given: inputs) })
    case .secret, .group, .output, .item: nil
    }
  }
}

extension Value {
  /// Concatenates values; nil if one is missing.
  package init?(joining pieces: [Value?]) {
    if pieces.contains(nil) { return nil }
    self = .string(pieces.compactMap { $0?.environmentText }.joined())
  }
}
