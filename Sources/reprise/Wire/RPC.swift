import FoundationEssentials

/// The messages of JSON-RPC 2.0.
enum RPC {
  /// A JSON string, number or boolean.
  enum Scalar: Codable, Hashable, Sendable {
    case string(String)
    case integer(Int)
    case number(Double)
    case boolean(Bool)

    init(from decoder: any Decoder) throws {
      let value = try decoder.singleValueContainer()
      if let integer = try? value.decode(Int.self) {
        self = .integer(integer)
      } else if let number = try? value.decode(Double.self) {
        self = .number(number)
      } else if let boolean = try? value.decode(Bool.self) {
        self = .boolean(boolean)
      } else {
        self = .string(try value.decode(String.self))
      }
    }

    func encode(to encoder: any Encoder) throws { try value.encode(to: encoder) }

    var text: String { value.description }

    private var value: any Encodable & CustomStringConvertible {
      switch self {
      case .string(let value): value
      case .integer(let value): value
      case .number(let value): value
      case .boolean(let value): value
      }
    }
  }

  struct Request {
    let method: String
    /// nil for a notification, which gets no response.
    let id: Scalar?
    let data: Data

    /// Decodes `params`. If it is missing, it counts as an empty object.
    func parameters<Value: Decodable>(_ type: Value.Type = Value.self) throws(Failure) -> Value {
      do {
        return try JSONDecoder().decode(Parameters<Value>.self, from: data).params
          ?? JSONDecoder().decode(type, from: Data("{}".utf8))
      } catch DecodingError.keyNotFound(let key, _) {
        throw .parameters("`\(key.stringValue)` is missing")
      } catch DecodingError.typeMismatch(_, let context), DecodingError.valueNotFound(
        _, let context)
      {
        let path = context.codingPath.map(\.stringValue).joined(separator: ".")
        throw .parameters("`\(path)` has the wrong type")
      } catch {
        throw .parameters("invalid parameters for `\(method)`")
      }
    }
  }

  private struct Parameters<Value: Decodable>: Decodable {
    var params: Value?
  }

  /// The fields that decide how an incoming message is handled.
  struct Header: Decodable {
    let id: Scalar?
    let method: String?
    let isResponse: Bool

    init(from decoder: any Decoder) throws {
      let fields = try decoder.container(keyedBy: Field.self)
      id = try fields.decodeIfPresent(Scalar.self, forKey: .id)
      method = try? fields.decode(String.self, forKey: .method)
      isResponse = fields.contains(.result) || fields.contains(.error)
    }
  }

  enum Outgoing: Encodable {
    case result(Scalar, (any Encodable)?)
    case failure(Scalar?, Failure)
    case notification(String, any Encodable)

    func encode(to encoder: any Encoder) throws {
      var fields = encoder.container(keyedBy: Field.self)
      try fields.encode("2.0", forKey: .jsonrpc)
      switch self {
      case .result(let id, let result):
        try fields.encode(id, forKey: .id)
        guard let result else { return try fields.encodeNil(forKey: .result) }
        try fields.encode(result, forKey: .result)
      case .failure(let id, let failure):
        try fields.encode(id, forKey: .id)
        try fields.encode(failure, forKey: .error)
      case .notification(let method, let parameters):
        try fields.encode(method, forKey: .method)
        try fields.encode(parameters, forKey: .params)
      }
    }
  }

  private enum Field: CodingKey {
    case jsonrpc, id, method, params, result, error
  }

  /// Why a request has no result.
  struct Failure: Error, Encodable {
    struct Versions: Encodable {
      var supported: [String]
      var requested: String
    }

    var code: Int
    var message: String
    var data: Versions?

    static func request(_ message: String) -> Failure { Failure(code: -32600, message: message) }
    static func method(_ name: String) -> Failure {
      Failure(code: -32601, message: "unknown method `\(name)`")
    }
    static func parameters(_ message: String) -> Failure { Failure(code: -32602, message: message) }
    static func failed(_ message: String) -> Failure { Failure(code: -32803, message: message) }
  }
}
