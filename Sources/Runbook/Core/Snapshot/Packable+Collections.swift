extension Int: Packable {
  mutating func move(with packer: inout Packer) { packer.move(&self) }
}

extension String: Packable {
  mutating func move(with packer: inout Packer) { packer.move(&self) }
}

/// Whether there is a value belongs to the shape.
extension Optional: Packable where Wrapped: Packable {
  mutating func move(with packer: inout Packer) { self?.move(with: &packer) }
}

/// The length belongs to the shape.
extension Array: Packable where Element: Packable {
  mutating func move(with packer: inout Packer) {
    for position in indices { self[position].move(with: &packer) }
  }
}

extension Set: Packable where Element: Packable & Codable {
  mutating func move(with packer: inout Packer) {
    var unpacked: Self = []
    packer.move(items: self) { unpacked.insert($0) }
    self = unpacked
  }
}

extension Dictionary: Packable where Key: Packable & Codable, Value: Packable & Codable & Hashable {
  private struct Entry: Packable, Codable, Hashable {
    var key: Key
    var value: Value

    mutating func move(with packer: inout Packer) {
      key.move(with: &packer)
      value.move(with: &packer)
    }
  }

  mutating func move(with packer: inout Packer) {
    var unpacked: Self = [:]
    packer.move(items: lazy.map { Entry(key: $0, value: $1) }) { unpacked[$0.key] = $0.value }
    self = unpacked
  }
}

extension StateTable: Packable where Value: Packable & Codable & Hashable {
  mutating func move(with packer: inout Packer) {
    var unpacked: Self = .init()
    packer.move(items: values) { unpacked.insert($0) }
    self = unpacked
  }
}

extension StateTable: Codable where Value: Codable {
  package init(from decoder: any Decoder) throws { self.init(try [Value](from: decoder)) }
  package func encode(to encoder: any Encoder) throws { try Array(values).encode(to: encoder) }
}
