import FoundationEssentials
import Runbook

/// A value that can be written to a field of an event and read back.
protocol JSONPart: JSONWritable {
  /// Returns nil if `json` has the wrong type.
  ///
  /// - Parameter key: the field's name, for error messages.
  init?(_ json: JSON, of key: StaticString) throws(EventCodingError)
  /// The value of an absent field; nil if the field is required.
  static var missing: Self? { get }
}

extension JSONPart {
  static var missing: Self? { nil }
}

/// The fields of one JSON object while it is decoded; an error names the field.
///
///     let attempt = try Attempt(key: json("key"), number: json.count("number"), purpose: json("purpose"))
struct Fields {
  private let members: [JSON.Member]
  private let owner: StaticString

  init(_ json: JSON, of owner: StaticString) throws(EventCodingError) {
    guard case .object(let members) = json else { throw .malformed("\(owner) is not an object") }
    (self.members, self.owner) = (members, owner)
  }

  func callAsFunction<Part: JSONPart>(_ key: StaticString) throws(EventCodingError) -> Part {
    guard let member = members.first(where: { $0.key == key }) else {
      if let missing = Part.missing { return missing }
      throw .malformed("\(owner) lacks \(key)")
    }
    guard let part = try Part(member.value, of: key) else {
      throw .malformed("\(key) of \(owner) has the wrong type")
    }
    return part
  }

  /// A position, an offset or a size: never below 0, and far from where arithmetic overflows.
  func count(_ key: StaticString) throws(EventCodingError) -> Int {
    let number: Int = try self(key)
    guard (0...1 << 52).contains(number) else {
      throw .malformed("\(key) of \(owner) can't be \(number)")
    }
    return number
  }
}

private func == (text: String, key: StaticString) -> Bool {
  var text = text
  return text.withUTF8 { text in
    key.withUTF8Buffer { text.count == $0.count && text.elementsEqual($0) }
  }
}

extension String: JSONPart {
  init?(_ json: JSON, of key: StaticString) {
    guard case .string(let text) = json else { return nil }
    self = text
  }
}

extension Int: JSONPart {
  init?(_ json: JSON, of key: StaticString) {
    guard case .int(let number) = json else { return nil }
    self = number
  }
}

extension Bool: JSONPart {
  init?(_ json: JSON, of key: StaticString) {
    guard case .bool(let truth) = json else { return nil }
    self = truth
  }
}

extension Optional: JSONPart where Wrapped: JSONPart {
  init?(_ json: JSON, of key: StaticString) throws(EventCodingError) {
    self = .none
    if json == .null { return }
    guard let value = try Wrapped(json, of: key) else { return nil }
    self = .some(value)
  }
  static var missing: Self? { .some(.none) }
}

extension Array: JSONPart where Element: JSONPart {
  init?(_ json: JSON, of key: StaticString) throws(EventCodingError) {
    guard case .array(let elements) = json else { return nil }
    self = []
    reserveCapacity(elements.count)
    for element in elements {
      guard let part = try Element(element, of: key) else { return nil }
      append(part)
    }
  }
}

/// An enum by its raw value.
extension JSONPart where Self: RawRepresentable<String> {
  init?(_ json: JSON, of key: StaticString) throws(EventCodingError) {
    guard case .string(let name) = json else { return nil }
    guard let value = Self(rawValue: name) else { throw .unknown(what: "\(key)", name: name) }
    self = value
  }
}

extension RunOutcome: JSONPart {}
extension Attempt.Purpose: JSONPart {}
extension OutputStream: JSONPart {}
extension SkipReason: JSONPart {}
extension Doubt: JSONPart {}
extension DoubtDecision: JSONPart {}
extension Decider: JSONPart {}
extension ProbeStage: JSONPart {}
extension Answer: JSONPart {}
extension ValueType: JSONPart {}
