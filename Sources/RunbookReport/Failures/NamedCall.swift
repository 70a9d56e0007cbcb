/// What a script that has failed says it has done, in lines that begin with `asked: ` and `answer: `.
struct NamedCall {
  private(set) var asked: String?
  private(set) var answer: String?
  /// The lines that are neither.
  private(set) var others: [String] = []

  init(_ lines: [String]) {
    for line in lines {
      if let text = Self.text(after: "asked: ", in: line) {
        (asked, answer) = (text, nil)
      } else if asked != nil, let text = Self.text(after: "answer: ", in: line) {
        answer = text
      } else {
        others.append(line)
      }
    }
  }

  var answerLines: [Line] { answer.map { [Detail.answer.line($0)] } ?? [] }

  private static func text(after label: String, in line: String) -> String? {
    line.hasPrefix(label)
      ? Printable.head(of: String(line.dropFirst(label.count)), width: 400) : nil
  }
}
