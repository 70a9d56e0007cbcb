/// `for NAME in LIST { … }`: the block once for each item; each item is a scope.
package struct ForEach: Codable, Hashable, Sendable {
  package var items: ItemSource
  package var onFailure: FailurePolicy
  package var environment: Int
  package var body: [Statement]
  package var origin: Origin
}

/// The header of a `for` loop.
package struct ItemSource: Codable, Hashable, Sendable {
  /// The loop variable, prefixed with the path of the part that declares it.
  package var variable: String
  package var list: Expression
  /// For a list with a value per host: the group of the enclosing `rolling … by 1`, whose host supplies it.
  package var hostGroup: GroupID?

  /// The loop variable as written.
  package var name: String { variable.split(separator: "/").last.map(String.init) ?? variable }

  var text: String { "\(name) in \(list.text)" }
}
