/// `for NAME in LIST { … }`: the block once for each item; each item is a scope.
package struct ForEach: Codable, Hashable, Sendable {
  package var items: ItemSource
  package var onFailure: FailurePolicy
  package var environment: Int
  package var body: [Statement]
  package var origin: Origin

  package init(
    items: ItemSource, onFailure: FailurePolicy, environment: Int, body: [Statement], origin: Origin
  ) {
    self.items = items
    self.onFailure = onFailure
    self.environment = environment
    self.body = body
    self.origin = origin
  }
}

/// The header of a `for` loop.
package struct ItemSource: Codable, Hashable, Sendable {
  /// The loop variable, prefixed with the path of the part that declares it.
  package var variable: String
  package var list: Expression
  /// For a list with a value per host: the group of the enclosing `rolling … by 1`, whose host supplies it.
  package var hostGroup: GroupID?

  package init(variable: String, list: Expression, hostGroup: GroupID? = nil) {
    self.variable = variable
    self.list = list
    self.hostGroup = hostGroup
  }

  /// The loop variable as written.
  package var name: String { variable.split(separator: "/").last.map(String.init) ?? variable }

  package var text: String { "\(name) in \(list.text)" }
}
