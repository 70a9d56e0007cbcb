/// A local directory with the patterns of its `without`.
///
/// Checksums, approvals and corrections know an upload's source by one name. Two steps may leave different files out of
/// one directory, so the patterns are part of that name: `/srv/site/ (without "*.pyc", "tmp/")`.
package struct UploadedDirectory: Hashable, Sendable {
  /// Ends with a slash.
  package var path: String
  package var patterns: [String]

  private static let separator: String = "/ (without "

  package init(path: String, patterns: [String]) {
    self.path = path
    self.patterns = patterns
  }

  /// Nil for the name of a file.
  package init?(name: String) {
    if name.hasSuffix("/") {
      self.init(path: name, patterns: [])
      return
    }
    guard name.hasSuffix(")") else { return nil }
    for range in name.ranges(of: Self.separator).reversed() {
      let list: String = "[" + name[range.upperBound...].dropLast() + "]"
      guard let patterns = (try? JSONReader.parse(list.utf8))?.elements else { continue }
      self.init(path: name[..<range.lowerBound] + "/", patterns: patterns.compactMap(\.text))
      return
    }
    return nil
  }

  package var name: String {
    patterns.isEmpty ? path : path.dropLast() + Self.separator + Self.list(patterns) + ")"
  }

  /// The path of a file or directory that is known by this name.
  package static func path(named name: String) -> String { Self(name: name)?.path ?? name }

  static func list(_ patterns: [String]) -> String {
    patterns.map { TemplateInventory.text(of: .string($0)) }.joined(separator: ", ")
  }
}
