import RunbookCore

extension Rollout {
  /// `2 of 12 hosts`
  package func progress(_ words: ReportWords) -> String {
    let all: String =
      isOfHosts
      ? words.count(total, "host") : words(Words.count(total, "item"), "\(total) éléments")
    return "\(done) \(words("of", "sur")) \(all)"
  }

  /// `2 of 12 hosts done; 9 not reached: web-4, web-5 and 7 others`
  package func text(_ words: ReportWords, most: Int = 4) -> String {
    let head: String = progress(words) + words(" done", " terminés")
    if notReached.isEmpty { return head }
    let names: String = words.list(notReached.map { Printable.head(of: $0, width: 60) }, most: most)
    return head
      + words("; \(notReached.count) not reached: ", " ; \(notReached.count) non atteints : ")
      + names
  }
}
