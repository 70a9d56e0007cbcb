import RunbookCore
import RunbookReport

/// The browser page with a task's checks and one section of its output.
struct OutputPage {
  /// Identifies one stream of one attempt.
  struct Place: Hashable, Sendable {
    var run: String
    var task: TaskID
    var key: AttemptKey
    var stream: OutputStream

    /// - Parameter position: `GENERATION.OFFSET`; empty means the end.
    func address(
      _ name: String = "output", at position: String = "", find text: String = "",
      isMore: Bool = false
    ) -> String {
      Markup.address(
        "run", run, name,
        query: [
          ("task", task.description), ("attempt", key), ("stream", stream.rawValue),
          ("at", position), ("find", text), ("more", isMore ? "1" : ""),
        ])
    }
  }

  /// A piece of output, or a gap.
  enum Piece: Sendable {
    case text([UInt8])
    case missing(Int)
    /// Output that is not shown here, only linked.
    case passedOver(from: String)
  }

  var place: Place
  var pieces: [Piece] = []
  /// The search text; empty if there is no search.
  var wanted = ""
  /// Positions as `GENERATION.OFFSET`; nil where there is nothing more.
  var earlier: String?
  var later: String?
  /// The position from which `page.js` fetches new output; nil if the task has ended.
  var next: String?
  /// Where the next search begins; nil: it was not found.
  var afterFound: String?
  /// The search continued after an earlier match.
  var isNextSearch = false

  private let state: RunState
  private let words: ReportWords

  init(_ place: Place, _ state: RunState, language: ReportWords.Language) {
    self.place = place
    self.state = state
    words = ReportWords(language)
  }

  private var output: Markup {
    let more: Markup? = next.map { " data-more=\"\(place.address(at: $0, isMore: true))\"" }
    let text = pieces.map { piece -> Markup in
      switch piece {
      case .text(let bytes): return ColouredText(Self.text(bytes[...])).markup { TextSearch.marking(wanted, in: $0) }
      case .missing(let count):
        return
          "<span class=\"attention\">[\(words("\(count) bytes are missing here", "\(count) octets manquent ici"))]</span>\n"
      case .passedOver(let start):
        return
          "<a href=\"\(place.address(at: start))\">[\(words("more output", "d'autres lignes sont ici"))]</a>\n"
      }
    }
    return "<pre id=\"output\" class=\"output\" tabindex=\"0\"\(more)>\(text)</pre>"
  }

  var body: Markup {
    let id = place.task
    guard let step = state.index.step(id.step) ?? state.removedSteps.last(where: { $0.path == id.step }) else { return "" }
    let task: TaskState? = state.tasks[id]
    let stepPage = Markup.address("run", place.run, "step", query: [("step", id.step)])
    let attempts = state.allAttempts(of: id).map { ($0.id, $0) }
    let choices = attempts.flatMap { key, attempt in
      OutputStream.allCases.compactMap { stream -> Markup? in
        let size = attempt[stream].kept
        let other = Place(run: place.run, task: id, key: key, stream: stream)
        guard size > 0 || other == place else { return nil }
        let name =
          words.name(of: attempt.attempt) + ", "
          + (stream == .output
            ? words("standard output", "sortie standard")
            : words("standard error", "erreur standard"))
        let current: Markup = other == place ? " aria-current=\"true\"" : ""
        return """
          <li><a href="\(other.address())"\(current)>\(name) <span class="quiet">\(Words.size(size))</span></a></li>
          """
      }
    }
    let shown: ShownState = task.map { state.shown($0) } ?? .toCome
    let checks = (task.map { RunDocument.checks(of: $0, step) } ?? []).map { check -> Markup in
      let sign = check.answer == .holds ? ShownState.done : .failed
      let found = check.found.isEmpty ? words.found(check) : check.found
      let printed: Markup = found.isEmpty ? "" : "<pre>\(ColouredText(found).markup)</pre>"
      return "<li>\(Markup.sign(sign, words))<div><code>\(check.text)</code>\(printed)</div></li>"
    }
    let evidence: Markup = checks.isEmpty ? "" : "<ul class=\"signed\">\(checks)</ul>"
    let host = id.target.label.map { words(" on ", " sur ") + $0 } ?? ""
    return """
      \(RunHeader.markup(state, current: nil, words))
      <div class="heading" id="task"><h1>\(Markup.sign(shown, words)) \(step.title ?? step.name)\(host)\(state.itemSuffix([id]))</h1>
      <p class="quiet">\(words.shown(shown)) · <a href="\(stepPage)">\(id.step)</a> · \(step.origin.place)</p></div>
      <section id="checks">\(Markup.panel(words("Checks", "Contrôles"), evidence))</section>
      <div class="panel"><h2>\(words("Output", "Sortie"))</h2>
      <ul class="filter" id="streams">\(choices)</ul>\(search)\(links)\(output)\(links)</div>
      """
  }

  private var search: Markup {
    let hidden = Markup.hidden
    let lost: Markup? =
      !wanted.isEmpty && afterFound == nil
      ? "<p class=\"attention\" role=\"status\">\(isNextSearch ? words("no more matches", "rien de plus") : words("not found", "introuvable"))\(words.colon) \(wanted)</p>"
      : nil
    return """
      <form class="filter" method="get">\(hidden("task", place.task.description))\(hidden("attempt", place.key))\
      \(hidden("stream", place.stream.rawValue))\(hidden("at", afterFound ?? ""))\(hidden("found", wanted))
      <label><span class="visually-hidden">\(words("Search", "Chercher"))</span>
      <input type="search" name="find" value="\(wanted)"></label>
      <button>\(afterFound == nil ? words("Search", "Chercher") : words("Next", "Suivant"))</button>
      <a href="\(place.address("download"))">\(words("Download all", "Tout télécharger"))</a></form>\(lost)
      """
  }

  private var links: Markup {
    func link(_ position: String?, _ text: String) -> Markup? {
      position.map { "<a href=\"\(place.address(at: $0))\">\(text)</a> " }
    }
    return """
      <nav class="filter">\(earlier == nil ? nil : link("0.0", words("Beginning", "Début")))\
      \(link(earlier, words("Earlier", "Avant")))\(link(later, words("Later", "Après")))\
      \(later == nil ? nil : link("", words("End", "Fin")))</nav>
      """
  }

  private static func text(_ bytes: ArraySlice<UInt8>) -> String {
    String(decoding: bytes, as: UTF8.self)
  }
}

/// Finds text in bytes, ignoring ASCII case.
enum TextSearch {
  /// The text with its matches highlighted.
  static func marking(_ wanted: String, in text: String) -> Markup {
    let wanted = Array(wanted.utf8)
    var markup: Markup = ""
    var rest = ArraySlice(text.utf8)
    while let start = first(wanted, in: rest) {
      let (before, match) = (rest[..<start], rest[start..<(start + wanted.count)])
      markup += "\(String(decoding: before, as: UTF8.self))<mark>\(String(decoding: match, as: UTF8.self))</mark>"
      rest = rest[(start + wanted.count)...]
    }
    return markup + "\(String(decoding: rest, as: UTF8.self))"
  }

  static func first(_ wanted: [UInt8], in bytes: ArraySlice<UInt8>) -> Int? {
    guard let head = wanted.first.map(small), bytes.count >= wanted.count else { return nil }
    return bytes.withUnsafeBufferPointer { buffer in
      wanted.withUnsafeBufferPointer { wanted in
        for start in 0...(buffer.count - wanted.count) where small(buffer[start]) == head {
          var position = 1
          while position < wanted.count, small(buffer[start + position]) == small(wanted[position])
          {
            position += 1
          }
          if position == wanted.count { return bytes.startIndex + start }
        }
        return nil
      }
    }
  }

  private static func small(_ byte: UInt8) -> UInt8 {
    (0x41...0x5A).contains(byte) ? byte + 0x20 : byte
  }
}
