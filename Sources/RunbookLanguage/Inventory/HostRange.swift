import RunbookPlan

/// Several hosts in one word: `web[01-03,07]` as for pdsh and Slurm, or `web{01..03}` as for bash.
enum HostRange {
  private static let longestWord: Int = 1_000

  /// Whether the word has something like a range, also an invalid one or Ansible's `web[01:03]`.
  static func occurs(in word: String) -> Bool {
    guard let (before, inner, _) = split(word[...]), !HostAddress.isNumeric(inner) else {
      return false
    }
    // `[web-1]:22`, as in known_hosts.
    if before.isEmpty || before.last == "@", inner.contains(where: \.isLetter) { return false }
    return inner.contains { $0.isNumber || ":-,".contains($0) }
  }

  /// The words that it stands for, in order; itself if it has no range. Nil if a range is invalid, or if there are more
  /// than `most`.
  static func expand(_ word: String, most: Int) -> [String]? {
    guard occurs(in: word) else { return [word] }
    guard word.utf8.count <= longestWord else { return nil }
    var heads: [String] = [""]
    var rest: Substring = word[...]
    while let (before, inner, after) = split(rest) {
      guard let numbers = numbers(in: inner, most: most / heads.count) else { return nil }
      heads = heads.flatMap { head in numbers.map { head + before + $0 } }
      rest = after
    }
    let words: [String] = heads.map { $0 + rest }
    return words.contains(where: isBadAddress) ? nil : words
  }

  /// Four numbers of which one exceeds 255, or has a leading zero, which resolvers read as octal.
  private static func isBadAddress(_ word: String) -> Bool {
    let parts: [String] = word.drop { word.contains("@") && $0 != "@" }.trimmingPrefix("@").prefix {
      $0 != ":"
    }.pieces(between: ".")
    return parts.count == 4 && parts.allSatisfy { $0.allSatisfy(\.isNumber) }
      && parts.contains { UInt8($0).map(String.init) != $0 }
  }

  private static func split(_ word: Substring) -> (
    before: Substring, inner: Substring, after: Substring
  )? {
    guard let open = word.firstIndex(where: "[{".contains),
      let close = word[open...].firstIndex(of: word[open] == "[" ? "]" : "}")
    else { return nil }
    return (word[..<open], word[open..<close].dropFirst(), word[close...].dropFirst())
  }

  /// Each number has at least as many digits as the first of its span; in a padded span of bash, as the longer end.
  private static func numbers(in spans: Substring, most: Int) -> [String]? {
    var numbers: [String] = []
    for span in spans.pieces(between: ",") {
      let ends: [String] = span.replacing("..", with: "-").pieces(between: "-")
      guard ends.count <= 2, ends.allSatisfy({ $0.allSatisfy(\.isNumber) }),
        let first = UInt32(ends[0]),
        let last = UInt32(ends[ends.count - 1]), first <= last,
        Int(last - first) < most - numbers.count
      else { return nil }
      let isPadded: Bool = span.contains("..") && ends.contains { $0.count > 1 && $0.first == "0" }
      let width: Int = isPadded ? max(ends[0].count, ends[ends.count - 1].count) : ends[0].count
      numbers += (first...last).map {
        String(repeating: "0", count: max(0, width - String($0).count)) + String($0)
      }
    }
    return numbers
  }
}
