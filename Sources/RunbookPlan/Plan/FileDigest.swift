/// The content of a file, by its size and checksum.
package struct FileDigest: Codable, Hashable, Sendable {
  /// Bytes.
  package var size: Int
  /// Lower-case hexadecimal.
  package var sha256: String
  /// Its permission bits. Older runs have none.
  package var mode: Int?

  package init(size: Int, sha256: String, mode: Int? = nil) {
    self.size = size
    self.sha256 = sha256
    self.mode = mode
  }

  package func hasContent(of other: FileDigest) -> Bool {
    size == other.size && sha256 == other.sha256
  }
}
