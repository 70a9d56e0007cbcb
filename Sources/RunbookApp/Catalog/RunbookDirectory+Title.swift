import RunbookCore
import RunbookSystem

extension RunbookDirectory {
  /// Reads a runbook's title without compiling it, so that a list appears at once.
  package func title(of name: String) -> String {
    guard let (_, file) = try? Self.find(name, in: path) else { return "" }
    let lines = (try? TextFile.read(file).normalized.bytes)?.split(separator: 0x0A) ?? []
    guard let header = lines.first(where: { $0.starts(with: "runbook ".utf8) }) else { return "" }
    let parts = String(decoding: header, as: UTF8.self).split(separator: "\"")
    return parts.count > 1 ? String(parts[1]) : ""
  }
}
