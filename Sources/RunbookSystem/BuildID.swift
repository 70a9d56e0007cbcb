import CSpawn

package enum BuildID {
  /// The linker's hash of this program's code; nil if it was linked without one.
  package static let own: [UInt8]? = {
    var size: Int = 0
    return own_build_id(&size).map { Array(UnsafeBufferPointer(start: $0, count: size)) }
  }()
}
