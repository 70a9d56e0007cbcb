/// One of the sizes in `rolling GROUP by 1, 5, 50%`.
package enum BatchSize: Codable, Hashable, Sendable {
  case hosts(Amount)
  /// A share of the whole group, rounded down to no less than one host.
  case percent(Int)
}

extension [BatchSize] {
  /// The sizes as written.
  package var text: String {
    map { size -> String in
      switch size {
      case .hosts(let count): count.text
      case .percent(let share): "\(share)%"
      }
    }.joined(separator: ", ")
  }
}
