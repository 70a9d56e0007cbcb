import RunbookSystem

/// Reads one field of a `Cron`, in lower case.
enum CronField {
  /// Of a list of numbers, names, ranges and steps.
  static func values(_ field: Substring, in range: ClosedRange<Int>, names: [String] = [])
    -> Set<Int>?
  {
    func number(_ text: Substring?, or usual: Int) -> Int? {
      guard let text else { return usual }
      return Int(text) ?? names.firstIndex(of: String(text)).map { $0 + range.lowerBound }
    }
    // 7 is Sunday again, which `mon/2` does not reach.
    let top = names.isEmpty ? range.upperBound : range.lowerBound + names.count - 1
    var values: Set<Int> = []
    for item in field.split(separator: ",", omittingEmptySubsequences: false) {
      guard let match = item.wholeMatch(of: /(?:\*|(\w+)(?:-(\w+))?)(?:\/([0-9]+))?/),
        let first = number(match.1, or: range.lowerBound),
        var last = number(match.2, or: match.1 != nil && match.3 == nil ? first : top),
        let step = Int(match.3 ?? "1")
      else { return nil }
      if match.2 == "sun", first > 0 { last = 7 }
      // cron takes `*/90` for minutes, and then runs every 60.
      guard range.contains(first), range.contains(last), first <= last,
        (1...range.count).contains(step)
      else { return nil }
      values.formUnion(stride(from: first, through: last, by: step))
    }
    return values
  }
}

/// An item of the field for the day of the month, or for that of the week.
enum CronDay: Sendable {
  case dates(Set<Int>)
  /// `L` is 0, and `L-2` is 2.
  case beforeLast(Int)
  case weekdays(Set<Int>)
  /// `sat#2`
  case nth(Int, weekday: Int)
  /// `friL`
  case last(weekday: Int)

  static func ofMonth(_ item: Substring) -> CronDay? {
    guard let match = item.wholeMatch(of: /l(?:-([0-9]{1,2}))?/) else {
      return CronField.values(item, in: 1...31).map(dates)
    }
    return Int(match.1 ?? "0").map(beforeLast)
  }

  static func ofWeek(_ item: Substring) -> CronDay? {
    func numbers(_ text: Substring) -> Set<Int>? {
      CronField.values(text, in: 0...7, names: WallTime.weekdays).map { Set($0.map { $0 % 7 }) }
    }
    guard let match = item.wholeMatch(of: /([0-7]|[a-z]{3})(?:l|#([1-5]))/) else {
      return numbers(item).map(weekdays)
    }
    guard let weekday = numbers(match.1)?.first else { return nil }
    return match.2.flatMap { Int($0) }.map { nth($0, weekday: weekday) } ?? last(weekday: weekday)
  }

  func contains(_ time: WallTime) -> Bool {
    func later(by days: Int) -> WallTime { WallTime(seconds: time.seconds + days * 86_400) }
    return switch self {
    case .dates(let days): days.contains(time.day)
    case .beforeLast(let days): later(by: days + 1).day == 1 && later(by: days).month == time.month
    case .weekdays(let days): days.contains(time.weekday)
    case .nth(let week, let weekday): time.weekday == weekday && (time.day + 6) / 7 == week
    case .last(let weekday): time.weekday == weekday && later(by: 7).month != time.month
    }
  }
}
