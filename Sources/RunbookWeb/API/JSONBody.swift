import Hummingbird
import RunbookApp
import RunbookCore

/// The JSON object that a request carries. A field of the wrong type or name is a bad request, so that a
/// typo can't silently drop a limit or a condition.
struct JSONBody {
  let value: JSON
  private let members: [String: JSON]

  /// - Parameter fields: the names that may occur; nil allows any.
  init(_ visit: Visit, fields: Set<String>?) throws {
    do {
      value = try JSONReader.parse(visit.body)
    } catch let error as JSONSyntaxError {
      throw Self.invalid("The body is not JSON: \(error.reason) at byte \(error.offset).")
    }
    guard let members = value.members else { throw Self.invalid("The body must be an object.") }
    if let fields, let unknown = members.keys.sorted().first(where: { !fields.contains($0) }) {
      throw Self.invalid(
        "Unknown field `\(unknown.prefix(64))`; expected \(fields.sorted().joined(separator: ", "))."
      )
    }
    self.members = members
  }

  subscript(name: String) -> JSON? { members[name] }

  func required(_ name: String) throws -> String {
    guard let text = try string(name) else { throw Self.invalid("`\(name)` is required.") }
    return text
  }

  func string(_ name: String) throws -> String? {
    guard let value = members[name] else { return nil }
    guard case .string(let text) = value else { throw Self.invalid("`\(name)` must be a string.") }
    return text
  }

  func flag(_ name: String) throws -> Bool {
    guard let value = members[name] else { return false }
    guard case .bool(let truth) = value else {
      throw Self.invalid("`\(name)` must be true or false.")
    }
    return truth
  }

  /// An array of one or more strings; empty if the field is missing.
  func strings(_ name: String) throws -> [String] {
    guard let value = members[name] else { return [] }
    let texts = (value.elements ?? []).compactMap { element -> String? in
      if case .string(let text) = element { text } else { nil }
    }
    guard !texts.isEmpty, texts.count == value.elements?.count else {
      throw Self.invalid("`\(name)` must be an array of one or more strings.")
    }
    return texts
  }

  /// The member `override`: names of safeguards that the command takes.
  func overrides(of command: String) throws -> [Safeguard] {
    let possible = Safeguard.overridable(by: command)
    return try strings("override").map { name in
      guard let safeguard = possible.first(where: { $0.rawValue == name }) else {
        throw Self.invalid(
          "`override` may have \(possible.map(\.rawValue).joined(separator: ", ")).")
      }
      return safeguard
    }
  }

  /// An object of strings, numbers and booleans, as the text that `--input` would get.
  func scalars(_ name: String) throws -> [String: String] {
    guard let value = members[name] else { return [:] }
    guard let all = value.members, all.values.allSatisfy({ $0.text != nil }) else {
      throw Self.invalid("`\(name)` must be an object of strings, numbers and booleans.")
    }
    return all.compactMapValues(\.text)
  }

  static func invalid(_ message: String) -> HTTPError { HTTPError(.badRequest, message: message) }
}
