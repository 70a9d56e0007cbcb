import FoundationEssentials
import RunbookCore

/// A value that can be written to a field of an event and read back.
protocol JSONPart: JSONWritable {
  /// Returns nil if `json` has the wrong type.
  ///
  /// - Parameter key: the field's name, for error messages.
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError)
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
  private let object: JSONView
  private let owner: StaticString

  init(_ json: JSONView, of owner: StaticString) throws(EventCodingError) {
    guard json.isObject else { throw .malformed("\(owner) is not an object") }
    (object, self.owner) = (json, owner)
  }

  func callAsFunction<Part: JSONPart>(_ key: StaticString) throws(EventCodingError) -> Part {
    guard let member = object.member(key) else {
      if let missing = Part.missing { return missing }
      throw .malformed("\(owner) lacks \(key)")
    }
    guard let part = try Part(member, of: key) else {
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

extension String: JSONPart {
  init?(_ json: JSONView, of key: StaticString) {
    guard let text = json.string else { return nil }
    self = text
  }
}

extension Target: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    if let target = json.isNull ? .local : json.string.map(Target.host) {
      self = target
    } else {
      let json = try Fields(json, of: key)
      self = try .delegated(json("host"), to: json("delegate"))
    }
  }
  static var missing: Self? { .local }
}

extension Int: JSONPart {
  init?(_ json: JSONView, of key: StaticString) {
    guard let number = json.int else { return nil }
    self = number
  }
}

extension Bool: JSONPart {
  init?(_ json: JSONView, of key: StaticString) {
    guard let truth = json.bool else { return nil }
    self = truth
  }
}

extension Optional: JSONPart where Wrapped: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    self = .none
    if json.isNull { return }
    guard let value = try Wrapped(json, of: key) else { return nil }
    self = .some(value)
  }
  static var missing: Self? { .some(.none) }
}

extension Array: JSONPart where Element: JSONPart {
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    guard let elements = json.elements else { return nil }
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
  init?(_ json: JSONView, of key: StaticString) throws(EventCodingError) {
    guard let name = json.string else { return nil }
    guard let value = Self(rawValue: name) else { throw .unknown(what: "\(key)", name: name) }
    self = value
  }
}

extension RunOutcome: JSONPart {}
extension Attempt.Purpose: JSONPart {}
extension OutputStream: JSONPart {}
extension GiveUpCause: JSONPart {}
extension SkipReason: JSONPart {}
extension PollRound: JSONPart {}
extension Safeguard: JSONPart {}
extension FileReading: JSONPart {}
extension Doubt: JSONPart {}
extension DoubtDecision: JSONPart {}
extension Decider: JSONPart {}
extension ProbeStage: JSONPart {}
extension Answer: JSONPart {}
extension ValueType: JSONPart {}
