/// Where a task runs. There is no conversion from an optional, so a failed lookup can't mean this machine.
package enum Target: Codable, Hashable, Comparable, Sendable {
  /// The machine that runs the engine.
  case local
  /// A host of the inventory, by its name.
  case host(String)
  /// A host, as served by one of the several delegates of its step. Nothing connects to it: see `RunState.site(of:)`.
  indirect case delegated(String, to: String)

  package init(_ name: String?, delegate: String?) {
    self = name.map { name in delegate.map { .delegated(name, to: $0) } ?? .host(name) } ?? .local
  }

  /// The host's name; nil for this machine.
  package var name: String? {
    switch self {
    case .local: nil
    case .host(let name), .delegated(let name, _): name
    }
  }

  package var delegate: String? {
    if case .delegated(_, let delegate) = self { delegate } else { nil }
  }

  /// Without its delegate, to compare the targets of different steps.
  package var subject: Target {
    if case .delegated(let name, _) = self { .host(name) } else { self }
  }

  /// As people name it in commands: `HOST` or `HOST@DELEGATE`.
  package var label: String? {
    if case .delegated(let name, let delegate) = self { name + "@" + delegate } else { name }
  }
}

extension Target: ExpressibleByStringLiteral, ExpressibleByStringInterpolation {
  package init(stringLiteral name: String) { self = .host(name) }
}

/// A name, `{"host":…,"delegate":…}`, or nothing for this machine.
extension Target: JSONWritable {
  package func write(to json: inout JSONWriter) {
    guard let delegate else { return name.write(to: &json) }
    json.object { $0.fields(("host", name), ("delegate", delegate)) }
  }
  package var isLeftOut: Bool { self == .local }
}

extension Target: Packable {
  mutating func move(with packer: inout Packer) {
    guard var name else { return }
    packer.move(&name)
    self = Target(name, delegate: delegate)
  }
}
