import RunbookCore

/// A host or an input by which a run can be found.
package struct RunLabel: Hashable, Sendable {
  /// States store a digest of it, so its form is a stored format.
  package let text: String

  private static let milliseconds: [String: Int] = [
    "ms": 1, "s": 1000, "m": 60_000, "h": 3_600_000,
  ]

  package init(host: String) { text = "host " + host }

  /// - Parameter value: as `--input` takes it. Equal durations have one label, whatever their units.
  package init(input name: String, value: String) {
    let digits: Substring = value.prefix { $0.isASCII && $0.isNumber }
    var same: String = value
    if let count = Int(digits), let unit = Self.milliseconds[String(value[digits.endIndex...])] {
      same = "\(count &* unit)ms"
    }
    text = "input \(name)=\(same)"
  }

  /// Every host that a run has had, and its present inputs.
  package static func all(of bindings: [Binding]) -> Set<RunLabel> {
    var labels: Set<RunLabel> = Set(bindings.flatMap(\.hosts).map { RunLabel(host: $0.name) })
    for (name, value) in bindings.last?.inputs ?? [:] {
      let text: String =
        switch value {
        case .list(let items): ListText.input(for: items)
        case .duration(let length): "\(length)ms"
        case .string, .int, .bool: value.environmentText
        }
      labels.insert(RunLabel(input: name, value: text))
    }
    return labels
  }
}
