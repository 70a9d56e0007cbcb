import Glibc

/// Asks for 2 MiB heap pages before a very long text is compiled. Compiling takes about 22 times the text's
/// size in memory, and each 4 KiB page costs a page fault. It is only a hint: on a kernel without huge pages
/// nothing changes.
package enum LargePages {
  /// Texts with fewer bytes gain nothing.
  private static let least = 256 << 10
  /// glibc never allocates a larger block from the heap (mallopt(3), M_MMAP_THRESHOLD).
  private static let most = 31 << 20
  private static let size = 2 << 20

  /// Grows the heap for compiling a text, and requests huge pages before that memory is touched.
  package static func prepare(forText bytes: Int) {
    guard bytes >= least else { return }
    let room = min(bytes * 24, most)
    // Only after a block of this size is freed does glibc take the next from the heap and keep the heap that
    // large. So it is the second round that has the effect.
    for _ in 1...2 {
      guard let block = malloc(room) else { return }
      let start = block.alignedUp(toMultipleOf: size)
      let end = (block + room).alignedDown(toMultipleOf: size)
      if start < end { madvise(start, end - start, MADV_HUGEPAGE) }
      free(block)
    }
  }
}
