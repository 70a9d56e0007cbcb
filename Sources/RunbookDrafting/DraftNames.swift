/// Hands out valid names for steps, phases and values, each only once.
struct DraftNames {
  private static let reserved: Set<String> = [
    "after", "and", "false", "in", "not", "on", "or", "true", "when",
  ]
  /// Words that the parser would take for a part of the declaration.
  private static let reservedForValues: Set<String> = [
    "dispensable", "exported", "failure", "fresh", "from", "is", "lasting", "matching", "optional",
    "reserved", "restricted", "result", "single", "to", "where",
  ]

  private var steps: Set<String> = []
  private var values: Set<String>

  /// - Parameter values: the names of values and groups that are taken.
  init(values: Set<String>) { self.values = values }

  mutating func step(_ name: String) -> String { Self.take(name, "-", from: &steps) }

  /// A name from the first words of a heading or sentence.
  mutating func step(for text: String, otherwise fallback: String) -> String {
    step(Self.name(of: text, "-") ?? fallback)
  }

  mutating func value(_ text: String) -> String {
    var name: String = Self.name(of: text, "_") ?? "value"
    if name == "host" || name.hasPrefix("host_") || name.hasPrefix("reprise_")
      || Self.reservedForValues.contains(name) || Self.reserved.contains(name)
    {
      name = "the_" + name
    }
    return Self.take(name, "_", from: &values)
  }

  mutating func reserve(value name: String) { values.insert(name) }

  private static func take(_ name: String, _ separator: String, from taken: inout Set<String>)
    -> String
  {
    var result: String = name
    var number: Int = 1
    while reserved.contains(result) || !taken.insert(result).inserted {
      number += 1
      result = "\(name)\(separator)\(number)"
    }
    return result
  }

  /// `2. Arrêter the node` as `arreter-node`; nil without Latin letters.
  private static func name(of text: String, _ separator: String) -> String? {
    let plain: String = text.unicodeScalars.prefix(200).map(withoutAccent).joined().lowercased()
    let words: [Substring] = plain.split { !$0.isLetter && !$0.isNumber }
      .drop { $0.first?.isNumber ?? true }.filter { !["the", "an"].contains($0) }
    return words.isEmpty ? nil : words.prefix(5).map { $0.prefix(24) }.joined(separator: separator)
  }

  private static func withoutAccent(_ scalar: Unicode.Scalar) -> String {
    if scalar.isASCII { return String(scalar) }
    if scalar.properties.generalCategory == .nonspacingMark { return "" }
    // LATIN SMALL LETTER E WITH ACUTE, LATIN SMALL LIGATURE OE
    let name: [String] = (scalar.properties.name ?? "").words
    guard name.count > 3, name[0] == "LATIN" else { return " " }
    return name[3] == "SHARP" ? "ss" : name[3].count < 3 ? name[3] : " "
  }
}
