import RunbookCore
import RunbookSystem

/// The items of a database server: `postgres:settings`, `postgres:roles`, `redis:keys`, `postgres:/app` for a database,
/// and `postgres:/app/table-data/public.orders` for each of its objects.
struct DatabaseDump {
  private(set) var items: [String: ItemState] = [:]

  /// A longer item gets no diff.
  private static let mostLines: Int = 5000

  /// - Parameter part: `/NAME` for what `pg_dump` prints of that database; anything else is a list of lines in any order.
  mutating func add(_ text: String, as part: String, of server: String) {
    let name = "\(server):\(part)"
    guard part.hasPrefix("/") else {
      items[name] = Self.state(of: text.pieces(between: "\n").filter(Self.says).sorted())
      return
    }
    items[name] = ItemState(kind: "d")
    var objects: [String: [String]] = [:]
    var object: String?
    var lines = text.pieces(between: "\n")[...]
    while let line = lines.popFirst() {
      if line.hasPrefix("-- "),
        let header = line.prefixMatch(
          of: #/-- (?:Data for )?Name: (.*); Type: ([A-Z ]+); Schema: (.*); Owner: /#)
      {
        let (kind, schema) = (
          header.2.lowercased().replacing(" ", with: "-"), header.3 == "-" ? "" : header.3 + "."
        )
        // No rollback takes back a sequence's numbers.
        object = kind == "sequence-set" ? nil : "\(name)/\(kind)/\(schema)\(header.1)"
      } else if line.hasPrefix("COPY "), line.hasSuffix(" FROM stdin;") {
        let rows = lines.prefix { $0 != "\\." }
        lines = lines.dropFirst(rows.count + 1)
        if let object { objects[object, default: []] += rows.sorted() }
      } else if line.hasPrefix("\\connect") {
        // The session's settings follow.
        object = nil
      } else if let object, Self.says(line) {
        objects[object, default: []].append(line)
      }
    }
    items.merge(objects.mapValues(Self.state)) { $1 }
  }

  /// False for comments, and for what a dump says only to psql.
  private static func says(_ line: String) -> Bool {
    !line.isEmpty
      && !["--", "SET default_", "\\", "SELECT pg_catalog.set_config"].contains(
        where: line.hasPrefix)
  }

  private static func state(of lines: [String]) -> ItemState {
    ItemState(
      kind: "-", content: SHA256.hash(Array(lines.joined(separator: "\n").utf8)).hexadecimal,
      size: lines.count,
      text: lines.count <= mostLines ? lines : nil)
  }
}
