/// Where a task runs. There is no conversion from an optional, so a failed lookup can't mean this machine.
package enum Target: Codable, Hashable, Comparable, Sendable {
  /// The machine that runs the engine.
  case local
  /// A host of the inventory, by its name.
  case host(String)

  /// The host's name; nil for this machine.
  package var name: String? {
    if case .host(let name) = self { name } else { nil }
  }
}

extension Target: ExpressibleByStringLiteral, ExpressibleByStringInterpolation {
  package init(stringLiteral name: String) { self = .host(name) }
}

/// A name, or nothing for this machine.
extension Target: JSONWritable {
  package func write(to json: inout JSONWriter) { name.write(to: &json) }
  package var isLeftOut: Bool { self == .local }
}

extension Target: Packable {
  mutating func move(with packer: inout Packer) {
    guard case .host(var name) = self else { return }
    packer.move(&name)
    self = .host(name)
  }
}
