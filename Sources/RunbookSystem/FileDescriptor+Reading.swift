import SystemPackage

extension FileDescriptor {
  /// Reads once. The result is empty at the end of the file.
  package func read(upTo count: Int) throws -> [UInt8] {
    try [UInt8](unsafeUninitializedCapacity: count) { $1 = try read(into: .init($0)) }
  }

  /// Returns fewer than `count` bytes only at the end of the file.
  package func read(_ count: Int, at offset: Int) throws -> [UInt8] {
    try [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
      while filled < count {
        let rest = UnsafeMutableRawBufferPointer(
          rebasing: UnsafeMutableRawBufferPointer(buffer)[filled...])
        let added = try read(fromAbsoluteOffset: Int64(offset + filled), into: rest)
        if added == 0 { return }
        filled += added
      }
    }
  }

  /// Throws `Errno.fileTooLarge` if there are more than `limit` bytes.
  package func readToEnd(limit: Int) throws -> [UInt8] {
    var bytes: [UInt8] = []
    while case let piece = try read(upTo: 65_536), !piece.isEmpty {
      bytes += piece
      if bytes.count > limit { throw Errno.fileTooLarge }
    }
    return bytes
  }
}
