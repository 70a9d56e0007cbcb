import RunbookSystem

/// A time as Rundeck writes it: with seconds, perhaps a year, and weekdays that count from 1 for Sunday.
struct QuartzExpression {
  private let fields: [String]

  /// Nil unless it has six or seven fields, and the `?` that Quartz requires.
  init?(_ text: String) {
    fields = text.lowercased().split(whereSeparator: \.isWhitespace).map { String($0) }
    guard (6...7).contains(fields.count), fields[3] == "?" || fields[5] == "?" else { return nil }
  }

  /// The same times in five fields, to the minute; nil if those can't say them.
  var translation: String? {
    guard Int(fields[0]) != nil, fields.dropFirst(6).allSatisfy({ $0 == "*" }) else { return nil }
    // A number after `#` or `/` is a count.
    let named = fields[5].replacing(/([#\/]?)([0-9]+)/) { match -> String in
      guard match.1.isEmpty else { return String(match.0) }
      return Int(match.2).flatMap { (1...7).contains($0) ? WallTime.weekdays[$0 - 1] : nil } ?? "!"
    }
    let weekday = named == "l" ? "sat" : named.replacing("l", with: "L")
    let five = [fields[1], fields[2], fields[3].uppercased(), fields[4], weekday]
    let text = five.map { $0 == "?" ? "*" : $0 }.joined(separator: " ")
    return Cron(text) == nil ? nil : text
  }
}
