/// A number of hosts, such as one of the sizes in `rolling GROUP by 1, 5, 50%`.
package enum BatchSize: Codable, Hashable, Sendable {
  case hosts(Amount)
  /// A share of the whole group, rounded down.
  case percent(Int)
  /// The name of a string or list that holds sizes, as in `--input batches=1,5,50%`.
  case given(String)

  /// The sizes in a string or list; nil if it holds none, or anything else.
  package static func list(in value: Value) -> [BatchSize]? {
    let words: [String] = value.environmentText
      .split(omittingEmptySubsequences: false) { $0 == "," || $0 == "\n" }.map {
        String($0).trimmed
      }
    let sizes: [BatchSize] = words.compactMap { word in
      let isShare: Bool = word.hasSuffix("%")
      let digits: Substring = word.dropLast(isShare ? 1 : 0)
      guard digits.allSatisfy(\.isNumber), let number = Int(digits),
        number <= (isShare ? 100 : Limits.integer)
      else { return nil }
      return isShare ? .percent(number) : .hosts(.literal(number))
    }
    return sizes.count == words.count ? sizes : nil
  }

  /// The size as written.
  package var text: String {
    switch self {
    case .hosts(let count): count.text
    case .percent(let share): "\(share)%"
    case .given(let name): name
    }
  }
}

extension [BatchSize] {
  package var text: String { map(\.text).joined(separator: ", ") }
}
