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
    self = packer.move(items: self, into: { Self(minimumCapacity: $0) }, add: { $0.insert($1) })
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
    let entries: some Collection<Entry> = lazy.map { Entry(key: $0, value: $1) }
    self = packer.move(
      items: entries, into: { Self(minimumCapacity: $0) }, add: { $0[$1.key] = $1.value })
  }
}

extension StateTable: Packable where Value: Packable & Codable & Hashable {
  mutating func move(with packer: inout Packer) {
    self = packer.move(items: values, into: { Self(minimumCapacity: $0) }, add: { $0.insert($1) })
  }
}

extension StateTable: Codable where Value: Codable {
  @usableFromInline package init(from decoder: any Decoder) throws {
    self.init(try [Value](from: decoder))
  }
  @usableFromInline package func encode(to encoder: any Encoder) throws {
    try Array(values).encode(to: encoder)
  }
}
