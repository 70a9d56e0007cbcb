import CSpawn

package enum Heap {
  /// glibc gives each thread a heap of its own, and reuses freed memory only there. Swift's tasks move between
  /// threads, so a long run would keep the peak of each. Call this before any thread starts.
  package static func shareAmongThreads() { mallopt(M_ARENA_MAX, 1) }
}
