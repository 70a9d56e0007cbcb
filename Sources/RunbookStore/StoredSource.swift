import FoundationEssentials
import RunbookCore
import RunbookEngine

/// The bytes of a `RunSource`, as they are stored and hashed.
struct StoredSource: Sendable {
  var id: String
  var description: [UInt8]
  var plan: [UInt8]
  var sources: [UInt8]
  var binding: [UInt8]

  /// What the first event is chained to.
  var start: [UInt8] { HashChain.first([Array(id.utf8), description, plan, sources, binding]) }

  func decoded() throws -> RunSource {
    try RunSource(
      description: Self.description(description, of: id), plan: Self.decode(plan, "plan", of: id),
      sources: Self.decode(sources, "sources", of: id), binding: Self.decode(binding, "binding", of: id))
  }

  static func description(_ bytes: [UInt8], of id: String) throws -> RunDescription {
    guard case .runStarted(let description) = try EventCoding.decode(bytes) else {
      throw Damage(detail: "run \(id): description")
    }
    return description
  }

  static func decode<Value: Decodable>(_ bytes: [UInt8], _ part: String, of id: String) throws -> Value {
    do {
      return try JSONDecoder().decode(Value.self, from: Data(bytes))
    } catch {
      throw Damage(detail: "run \(id): \(part): \(error)")
    }
  }

  /// Encodes deterministically, because the result is hashed.
  static var encoder: JSONEncoder {
    let encoder = JSONEncoder()
    encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
    return encoder
  }
}

extension StoredSource {
  init(_ source: RunSource) throws(JournalError) {
    do {
      self.init(
        id: source.description.id, description: EventCoding.encode(.runStarted(source.description)),
        plan: [UInt8](try Self.encoder.encode(source.plan)),
        sources: [UInt8](try Self.encoder.encode(source.sources)),
        binding: [UInt8](try Self.encoder.encode(source.binding)))
    } catch {
      throw .other("\(error)")
    }
  }
}
