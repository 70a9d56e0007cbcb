import RunbookApp

/// How this program introduces itself to editors and assistants.
struct ServerInfo: Encodable {
  let name: String = "reprise"
  let version: String = BuiltInRunbooks.version
}
