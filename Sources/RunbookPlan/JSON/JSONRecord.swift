/// An item of a command's `--json` and of the API's lists. Its stored properties are its fields.
package protocol JSONRecord: Encodable {}

extension JSONRecord {
  /// One line, with the fields in the order of their declaration, which Foundation's encoder does not keep. Nil
  /// fields are left out.
  package var json: String {
    let output = OrderedEncoder.Output()
    do {
      try OrderedEncoder(output: output, depth: 0).encode(self)
    } catch {
      preconditionFailure("\(Self.self) has a field that can't be encoded: \(error)")
    }
    output.close(downTo: 0)
    return String(decoding: output.writer.bytes, as: UTF8.self)
  }
}

/// Writes as it goes: a container ends when something outside it is written. It serves as its own containers.
private struct OrderedEncoder: Encoder {
  final class Output {
    var writer: JSONWriter = .init()
    private var open: [JSONWriter.Container] = []

    func begin(_ container: JSONWriter.Container) {
      writer.begin(container)
      open.append(container)
    }

    func close(downTo depth: Int) {
      while open.count > depth { writer.end(open.removeLast()) }
    }
  }

  let output: Output
  /// The number of containers around what it writes.
  let depth: Int
  var count: Int = 0
  var codingPath: [any CodingKey] { [] }
  var userInfo: [CodingUserInfoKey: Any] { [:] }

  func container<Key>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    KeyedEncodingContainer(Fields(encoder: inside(.object)))
  }
  func unkeyedContainer() -> any UnkeyedEncodingContainer { inside(.array) }
  func singleValueContainer() -> any SingleValueEncodingContainer { self }

  private func inside(_ container: JSONWriter.Container) -> Self {
    output.close(downTo: depth)
    output.begin(container)
    return Self(output: output, depth: depth + 1)
  }
}

extension OrderedEncoder: SingleValueEncodingContainer, UnkeyedEncodingContainer {
  func encodeNil() {
    output.close(downTo: depth)
    output.writer.null()
  }

  func encode<Part: Encodable>(_ value: Part) throws {
    output.close(downTo: depth)
    if Part.self == String.self, let text = value as? String { return output.writer.string(text) }
    if Part.self == Int.self, let number = value as? Int { return output.writer.int(number) }
    if Part.self == Bool.self, let truth = value as? Bool { return output.writer.bool(truth) }
    // Other numbers would hand themselves back to this method for ever.
    guard !(value is any Numeric) else {
      throw EncodingError.invalidValue(value, .init(codingPath: [], debugDescription: "not an Int"))
    }
    try value.encode(to: self)
  }

  func nestedContainer<Key>(keyedBy type: Key.Type) -> KeyedEncodingContainer<Key> {
    container(keyedBy: type)
  }
  func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { unkeyedContainer() }
  func superEncoder() -> any Encoder { self }
}

private struct Fields<Key: CodingKey>: KeyedEncodingContainerProtocol {
  let encoder: OrderedEncoder
  var codingPath: [any CodingKey] { [] }

  func encodeNil(forKey key: Key) { after(key.stringValue).encodeNil() }
  func encode<Part: Encodable>(_ value: Part, forKey key: Key) throws {
    try after(key.stringValue).encode(value)
  }
  func nestedContainer<Inner>(keyedBy type: Inner.Type, forKey key: Key) -> KeyedEncodingContainer<
    Inner
  > {
    after(key.stringValue).container(keyedBy: type)
  }
  func nestedUnkeyedContainer(forKey key: Key) -> any UnkeyedEncodingContainer {
    after(key.stringValue).unkeyedContainer()
  }
  func superEncoder() -> any Encoder { after("super") }
  func superEncoder(forKey key: Key) -> any Encoder { after(key.stringValue) }

  private func after(_ key: String) -> OrderedEncoder {
    encoder.output.close(downTo: encoder.depth)
    encoder.output.writer.key(key)
    return encoder
  }
}
