import RunbookCore

/// Maps the times of a run to fractions of a chart's width. Long pauses are shortened, so that a
/// night's wait does not squeeze the work into one pixel.
struct TimeScale {
  private var pieces: [(period: ClosedRange<Timestamp>, width: Double)] = []
  private var width: Double = 0
  private(set) var isShortened: Bool = false

  init(_ whole: ClosedRange<Timestamp>, pauses: [ClosedRange<Timestamp>]) {
    let pauses = pauses.map { $0.clamped(to: whole) }.merged
    let busy = whole.length - pauses.reduce(0) { $0 + $1.length }
    let longestPause = max(busy / 5, 1)
    var start = whole.lowerBound
    for pause in pauses {
      append(start...pause.lowerBound, atMost: .max)
      append(pause, atMost: longestPause)
      start = pause.upperBound
    }
    append(start...whole.upperBound, atMost: .max)
  }

  func position(of time: Timestamp) -> Double {
    var before = 0.0
    for (period, width) in pieces where time > period.lowerBound {
      let part = (period.lowerBound...min(time, period.upperBound)).length
      before += width * Double(part) / Double(period.length)
    }
    return width > 0 ? before / width : 0
  }

  func time(at position: Double) -> Timestamp? {
    var rest = position * width
    for (period, width) in pieces {
      if rest <= width { return period.lowerBound + Int(Double(period.length) * rest / width) }
      rest -= width
    }
    return pieces.last?.period.upperBound
  }

  private mutating func append(_ period: ClosedRange<Timestamp>, atMost limit: Int) {
    guard period.length > 0 else { return }
    isShortened = isShortened || period.length > limit
    pieces.append((period, Double(min(period.length, limit))))
    width += Double(min(period.length, limit))
  }
}

extension ClosedRange<Timestamp> {
  /// Milliseconds.
  var length: Int { upperBound.milliseconds - lowerBound.milliseconds }
}

extension [ClosedRange<Timestamp>] {
  /// The same periods in order, without overlaps.
  var merged: Self {
    sorted { $0.lowerBound < $1.lowerBound }.reduce(into: []) { result, next in
      guard let last = result.last, next.lowerBound <= last.upperBound else {
        return result.append(next)
      }
      result[result.count - 1] = last.lowerBound...Swift.max(last.upperBound, next.upperBound)
    }
  }
}
