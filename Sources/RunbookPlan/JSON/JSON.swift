/// A parsed JSON value.
package enum JSON: Hashable, Sendable {
  case null
  case bool(Bool)
  case int(Int)
  /// A number that is not an `Int`, as source text.
  case number(String)
  case string(String)
  case array([JSON])
  case object([Member])

  package struct Member: Hashable, Sendable {
    package var key: String
    package var value: JSON

    package init(key: String, value: JSON) {
      self.key = key
      self.value = value
    }
  }
}

extension JSON {
  /// An object's value for a key. Of duplicate keys the last wins, as in most parsers.
  package subscript(key: String) -> JSON? {
    guard case .object(let members) = self else { return nil }
    return members.last { $0.key == key }?.value
  }

  package var members: [String: JSON]? {
    guard case .object(let members) = self else { return nil }
    return Dictionary(members.map { ($0.key, $0.value) }) { _, last in last }
  }

  package var elements: [JSON]? {
    if case .array(let elements) = self { elements } else { nil }
  }

  /// The text of a scalar; nil for null, arrays and objects.
  package var text: String? {
    switch self {
    case .bool(let truth): truth ? "true" : "false"
    case .int(let number): String(number)
    case .number(let digits): digits
    case .string(let text): text
    case .null, .array, .object: nil
    }
  }
}

/// JSON from Swift literals: `["line": 1, "text": .string(text)]`.
extension JSON: ExpressibleByStringLiteral, ExpressibleByIntegerLiteral,
  ExpressibleByBooleanLiteral,
  ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
  package init(stringLiteral text: String) { self = .string(text) }
  package init(integerLiteral number: Int) { self = .int(number) }
  package init(booleanLiteral truth: Bool) { self = .bool(truth) }
  package init(arrayLiteral elements: JSON...) { self = .array(elements) }
  package init(dictionaryLiteral members: (String, JSON)...) {
    self = .object(members.map { Member(key: $0, value: $1) })
  }
}

extension JSON: JSONWritable {
  package func write(to json: inout JSONWriter) {
    switch self {
    case .null: json.null()
    case .bool(let truth): json.bool(truth)
    case .int(let number): json.int(number)
    case .number(let digits): json.number(digits)
    case .string(let text): json.string(text)
    case .array(let elements): elements.write(to: &json)
    case .object(let members):
      json.object { json in
        for member in members {
          json.key(member.key)
          member.value.write(to: &json)
        }
      }
    }
  }
}

/// Where and why bytes are not JSON.
package struct JSONSyntaxError: Error, Hashable {
  /// The reason for JSON that exceeds `Limits.nestingDepth`.
  package static let tooDeep: String = "nested too deeply"

  package var offset: Int
  package var reason: String
}
