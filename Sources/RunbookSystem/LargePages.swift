import Glibc

/// Asks for 2 MiB heap pages before a very long text is compiled or a long run is read, since each 4 KiB page
/// costs a page fault. It is only a hint: on a kernel without huge pages nothing changes.
package enum LargePages {
  /// Less memory gains nothing.
  private static let least = 6 << 20
  /// glibc never allocates a larger block from the heap (mallopt(3), M_MMAP_THRESHOLD).
  private static let most = 31 << 20
  private static let size = 2 << 20

  /// Compiling takes about 22 times the text's size in memory.
  package static func prepare(forText bytes: Int) { prepare(bytes * 24) }

  /// Showing a run takes about 300 bytes for each of its events.
  package static func prepare(forEvents count: Int) { prepare(min(count, most) * 320) }

  /// Grows the heap, and requests huge pages before that memory is touched.
  private static func prepare(_ bytes: Int) {
    guard bytes >= least else { return }
    let room = min(bytes, most)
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
