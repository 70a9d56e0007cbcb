import RunbookCore

/// The items of `for` loops on screens and in reports. An item may come from a host.
enum ItemText {
  /// `[app]`, or `[app / users]` in nested loops.
  static func label(_ items: [String]) -> String {
    let shown = items.map { Printable.head(of: Printable.text($0), width: 60) }
    return "[" + shown.joined(separator: " / ") + "]"
  }
}

extension RunState {
  /// The items of these tasks, after a space; empty outside `for`.
  package func itemSuffix(_ ids: [TaskID]) -> String {
    let all = ids.map(\.instance).withoutRepeats.map(items(at:)).filter { !$0.isEmpty }
    return all.isEmpty ? "" : " " + Words.list(all.withoutRepeats.map(ItemText.label), most: 4)
  }
}
