import RunbookCore

/// A time zone of the system's database (TZif, RFC 8536). The C library has one zone for the whole process, and
/// Foundation's need ICU.
package struct Zone: Hashable, Sendable {
  package static let utc: Zone = Zone(name: "UTC", changes: [], offsets: [0], rule: nil)

  package let name: String
  /// In seconds since 1970.
  private let changes: [Int]
  /// In seconds: the offset before the first change, and then the one after each.
  private let offsets: [Int]
  /// For the time after the last change.
  private let rule: ZoneRule?

  /// Milliseconds that the zone's clocks are ahead of UTC.
  package func offset(at time: Timestamp) -> Int {
    let second = time.milliseconds / 1000
    var (low, high) = (0, changes.count)
    while low < high {
      let middle = (low + high) / 2
      if changes[middle] <= second { low = middle + 1 } else { high = middle }
    }
    if low == changes.count, let rule { return rule.offset(at: second) * 1000 }
    return offsets[low] * 1000
  }

  package func wallTime(at time: Timestamp) -> WallTime {
    WallTime(seconds: (time + offset(at: time)).milliseconds / 1000)
  }
}

extension Zone {
  package init?(name: String, file: [UInt8]) {
    func number(at start: Int, bytes: Int) -> Int {
      file[start + 1..<start + bytes].reduce(Int(Int8(bitPattern: file[start]))) {
        $0 << 8 | Int($1)
      }
    }
    /// The layout of the block at `start`, whose times have `width` bytes.
    func block(at start: Int, width: Int) -> (times: Int, types: Int, end: Int)? {
      guard start + 44 <= file.count, file[start...].starts(with: "TZif".utf8) else { return nil }
      let counts = (0..<6).map { number(at: start + 20 + 4 * $0, bytes: 4) }
      let end = zip(counts, [1, 1, width + 4, width + 1, 6, 1]).reduce(start + 44) {
        $0 + $1.0 * $1.1
      }
      // A zone with leap seconds does not count time as the system's clock does.
      guard counts.allSatisfy({ $0 >= 0 }), counts[2] == 0, end <= file.count else { return nil }
      return (counts[3], counts[4], end)
    }
    guard let old = block(at: 0, width: 4), let data = block(at: old.end, width: 8) else {
      return nil
    }
    let times = old.end + 44
    let table = times + 9 * data.times
    let types: [Int] = [0] + file[table - data.times..<table].map(Int.init)
    guard types.allSatisfy({ $0 < data.types }) else { return nil }
    let footer = String(decoding: file[data.end...].filter { $0 != 10 }, as: UTF8.self)
    let rule = ZoneRule(footer)
    if rule == nil, footer.contains(",") { return nil }
    self.init(
      name: name, changes: (0..<data.times).map { number(at: times + 8 * $0, bytes: 8) },
      offsets: types.map { number(at: table + 6 * $0, bytes: 4) }, rule: rule)
  }
}
