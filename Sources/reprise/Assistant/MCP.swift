/// The messages of the Model Context Protocol, with the fields that this server uses.
enum MCP {
  /// A result with the fields that all results share.
  struct Complete<Fields: Encodable>: Encodable {
    var fields: Fields

    func encode(to encoder: any Encoder) throws {
      try fields.encode(to: encoder)
      var shared = encoder.container(keyedBy: Field.self)
      try shared.encode("complete", forKey: .resultType)
      try shared.encode([Field.serverInfo.rawValue: ServerInfo()], forKey: .meta)
    }
  }

  /// The protocol version that any request may carry.
  struct Metadata: Decodable {
    private(set) var version: String?

    init(from decoder: any Decoder) throws {
      let meta = try? decoder.container(keyedBy: Field.self).nestedContainer(
        keyedBy: Field.self, forKey: .meta)
      version = try meta?.decodeIfPresent(String.self, forKey: .version)
    }
  }

  private enum Field: String, CodingKey {
    case resultType
    case meta = "_meta"
    case serverInfo = "io.modelcontextprotocol/serverInfo"
    case version = "io.modelcontextprotocol/protocolVersion"
  }

  struct Empty: Encodable {}

  struct InitializeParams: Decodable {
    var protocolVersion: String?
  }

  struct CallParams: Decodable {
    var name: String
  }

  struct CancelledParams: Decodable {
    var requestId: RPC.Scalar
  }

  struct Capabilities: Encodable {
    let tools: Empty = Empty()
  }

  struct DiscoverResult: Encodable {
    var supportedVersions: [String]
    var instructions: String
    let capabilities: Capabilities = Capabilities()
    let ttlMs: Int = 3_600_000
    let cacheScope: String = "public"
  }

  struct InitializeResult: Encodable {
    var protocolVersion: String
    var instructions: String
    let capabilities: Capabilities = Capabilities()
    let serverInfo: ServerInfo = ServerInfo()
  }

  struct ListToolsResult: Encodable {
    var tools: [Tool]
    let ttlMs: Int = 3_600_000
    let cacheScope: String = "public"
  }

  struct Tool: Encodable {
    var name: String
    var description: String
    var inputSchema: Schema
    var annotations: Annotations
  }

  struct Schema: Encodable {
    let type: String = "object"
    var properties: [String: Property]
    var required: [String]
    let additionalProperties: Bool = false
  }

  struct Property: Encodable {
    var type: String
    var description: String
  }

  struct Annotations: Encodable {
    let readOnlyHint: Bool = true
    var openWorldHint: Bool
  }

  struct CallResult: Encodable {
    var content: [TextContent]
    var isError: Bool
  }

  struct TextContent: Encodable {
    let type: String = "text"
    var text: String
  }

}
