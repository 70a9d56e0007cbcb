/// The messages of the Language Server Protocol, with the fields that this server uses.
enum LSP {
  struct Position: Codable {
    var line: Int
    var character: Int
  }

  struct Range: Encodable {
    var start: Position
    var end: Position
  }

  struct Location: Encodable {
    var uri: String
    var range: Range
  }

  struct InitializeParams: Decodable {
    var capabilities: ClientCapabilities?
  }

  struct ClientCapabilities: Decodable {
    var general: GeneralCapabilities?
  }

  struct GeneralCapabilities: Decodable {
    var positionEncodings: [String]?
  }

  struct InitializeResult: Encodable {
    var capabilities: ServerCapabilities
    let serverInfo: ServerInfo = ServerInfo()
  }

  struct ServerCapabilities: Encodable {
    var positionEncoding: String
    let textDocumentSync: FullSync = FullSync()
    let completionProvider: [String: [String]] = ["triggerCharacters": ["$", "{"]]
    let renameProvider: [String: Bool] = ["prepareProvider": true]
    let hoverProvider: Bool = true
    let definitionProvider: Bool = true
    let referencesProvider: Bool = true
    let documentFormattingProvider: Bool = true
  }

  struct FullSync: Encodable {
    let openClose: Bool = true
    let change: Int = 1
    let save: Bool = true
  }

  struct TextDocument: Decodable {
    var uri: String
    var text: String?
  }

  struct ContentChange: Decodable {
    var text: String
  }

  struct SyncParams: Decodable {
    var textDocument: TextDocument
    var contentChanges: [ContentChange]?
  }

  struct DocumentParams: Decodable {
    var textDocument: TextDocument
    var position: Position?
  }

  struct RenameParams: Decodable {
    var newName: String
  }

  struct PublishDiagnosticsParams: Encodable {
    var uri: String
    var diagnostics: [Diagnostic]
  }

  struct Diagnostic: Encodable {
    var range: Range
    var severity: Severity
    var code: String
    let source: String = "reprise"
    var message: String
    var relatedInformation: [RelatedInformation]
  }

  struct RelatedInformation: Encodable {
    var location: Location
    var message: String
  }

  struct ShowMessageParams: Encodable {
    var type: Severity
    var message: String
  }

  struct CompletionItem: Encodable {
    var label: String
    var kind: Int
    var detail: String
    var documentation: String
    var textEdit: TextEdit
  }

  struct Hover: Encodable {
    var contents: MarkupContent
    var range: Range
  }

  struct MarkupContent: Encodable {
    let kind: String = "markdown"
    var value: String
  }

  struct TextEdit: Encodable {
    var range: Range
    var newText: String
  }

  struct WorkspaceEdit: Encodable {
    var changes: [String: [TextEdit]]
  }

  enum Severity: Int, Encodable {
    case error = 1
    case warning = 2
  }
}
