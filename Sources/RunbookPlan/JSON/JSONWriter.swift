/// Writes compact JSON into a byte buffer, keys in the order in which they are given.
///
/// The journal hashes these bytes, so we must control their exact layout. Encoding an event
/// takes about a microsecond.
///
///     var json = JSONWriter()
///     json.object { $0.fields(("step", "precheck/docker"), ("batch", [1, 2])) }
package struct JSONWriter {
  package private(set) var bytes: [UInt8] = []

  package init() { bytes.reserveCapacity(256) }

  enum Container { case object, array }

  mutating func begin(_ container: Container) {
    separate()
    bytes.append(UInt8(ascii: container == .object ? "{" : "["))
  }

  mutating func end(_ container: Container) { bytes.append(UInt8(ascii: container == .object ? "}" : "]")) }

  mutating func key(_ name: String) {
    string(name)
    bytes.append(UInt8(ascii: ":"))
  }

  package mutating func object(_ fields: (inout JSONWriter) -> Void) {
    begin(.object)
    fields(&self)
    end(.object)
  }

  package mutating func array<Elements: Sequence>(
    _ elements: Elements, _ write: (inout JSONWriter, Elements.Element) -> Void
  ) {
    begin(.array)
    for element in elements { write(&self, element) }
    end(.array)
  }

  package mutating func fields<each Part: JSONWritable>(_ fields: repeat (String, each Part)) {
    repeat field(each fields)
  }

  private mutating func field<Part: JSONWritable>(_ field: (key: String, value: Part)) {
    if field.value.isLeftOut { return }
    separate()
    bytes.append(UInt8(ascii: "\""))
    bytes.append(contentsOf: field.key.utf8)
    bytes.append(contentsOf: "\":".utf8)
    field.value.write(to: &self)
  }

  /// The text of one object.
  package static func text(_ fields: (inout JSONWriter) -> Void) -> String {
    var json = JSONWriter()
    json.object(fields)
    return String(decoding: json.bytes, as: UTF8.self)
  }

  package mutating func string(_ text: String) {
    separate()
    bytes.append(UInt8(ascii: "\""))
    var text = text
    text.withUTF8 { escape($0) }
    bytes.append(UInt8(ascii: "\""))
  }

  package mutating func int(_ number: Int) { self.number(String(number)) }

  /// - Parameter digits: a number in JSON syntax.
  package mutating func number(_ digits: String) {
    separate()
    bytes.append(contentsOf: digits.utf8)
  }

  package mutating func bool(_ truth: Bool) {
    separate()
    bytes.append(contentsOf: (truth ? "true" : "false").utf8)
  }

  package mutating func null() {
    separate()
    bytes.append(contentsOf: "null".utf8)
  }

  /// No finished value ends in one of these three bytes, so the last one tells where a comma goes.
  private mutating func separate() {
    switch bytes.last {
    case nil, UInt8(ascii: "{"), UInt8(ascii: "["), UInt8(ascii: ":"): break
    default: bytes.append(UInt8(ascii: ","))
    }
  }

  /// Escapes the characters that JSON requires, plus DEL. Everything else is written as UTF-8.
  private mutating func escape(_ text: UnsafeBufferPointer<UInt8>) {
    for byte in text {
      switch byte {
      case UInt8(ascii: "\""), UInt8(ascii: "\\"):
        bytes.append(UInt8(ascii: "\\"))
        bytes.append(byte)
      case UInt8(ascii: "\n"): bytes.append(contentsOf: "\\n".utf8)
      case UInt8(ascii: "\t"): bytes.append(contentsOf: "\\t".utf8)
      case UInt8(ascii: "\r"): bytes.append(contentsOf: "\\r".utf8)
      case 0..<0x20, 0x7F:
        bytes.append(contentsOf: "\\u00".utf8)
        bytes.append(hexDigit(byte >> 4))
        bytes.append(hexDigit(byte & 15))
      default: bytes.append(byte)
      }
    }
  }
}

private func hexDigit(_ value: UInt8) -> UInt8 {
  value < 10 ? UInt8(ascii: "0") + value : UInt8(ascii: "a") + value - 10
}

/// A type that can be the value of a field.
package protocol JSONWritable {
  func write(to json: inout JSONWriter)
  /// The field is left out.
  var isLeftOut: Bool { get }
}

extension JSONWritable {
  package var isLeftOut: Bool { false }
}

/// An enum by its raw value.
extension JSONWritable where Self: RawRepresentable<String> {
  package func write(to json: inout JSONWriter) { json.string(rawValue) }
}

extension String: JSONWritable {
  package func write(to json: inout JSONWriter) { json.string(self) }
}

extension Int: JSONWritable {
  package func write(to json: inout JSONWriter) { json.int(self) }
}

extension Bool: JSONWritable {
  package func write(to json: inout JSONWriter) { json.bool(self) }
}

extension Optional: JSONWritable where Wrapped: JSONWritable {
  package func write(to json: inout JSONWriter) {
    if let self { self.write(to: &json) } else { json.null() }
  }
  package var isLeftOut: Bool { self == nil }
}

extension Array: JSONWritable where Element: JSONWritable {
  package func write(to json: inout JSONWriter) { json.array(self) { $1.write(to: &$0) } }
}

extension Array {
  /// Nil if the array is empty, so that the field is omitted.
  package var unlessEmpty: Self? { isEmpty ? nil : self }
}
