import RunbookCore
import RunbookReport

/// Who decided what, newest first.
struct DecisionLog {
  let view: RunView

  private static let mostRows: Int = 10

  var markup: Markup {
    let (words, all) = (view.words, view.context.decisions)
    // A resume that does nothing else is not one of the report's decisions.
    let resumes = view.context.timeline.sessions.dropFirst().filter { session in
      !all.contains { $0.time == session.start }
    }
    var rows: [(time: Timestamp, text: Markup)] = resumes.map {
      (
        $0.start,
        "<b>\(view.person($0.name))</b> \(words("resumed the run", "a repris l'exécution"))"
      )
    }
    var rest = all[...]
    while let first = rest.first {
      // One click may decide for many hosts.
      let same = rest.prefix {
        ($0.time, $0.kind, $0.by, $0.task?.step) == (
          first.time, first.kind, first.by, first.task?.step
        )
      }
      rest = rest.dropFirst(same.count)
      let ids = same.compactMap(\.task)
      let subject = ids.first.map { " " + $0.step + view.place(of: ids) } ?? ""
      let comment = first.comment.map { words.colon + " " + $0 } ?? ""
      let verb = words("", "a ") + words.decision(first.kind)
      rows.append((first.time, "<b>\(view.person(first.by))</b> \(verb)\(subject)\(comment)"))
    }
    if rows.isEmpty { return "" }
    let items = rows.sorted { $0.time < $1.time }.suffix(Self.mostRows).reversed().map {
      row -> Markup in
      "<li><time>\(view.context.clock.time(row.time))</time><p>\(row.text)</p></li>"
    }
    let more: Markup? =
      rows.count > Self.mostRows
      ? """
      <a href="\(Markup.address("run", view.run, "history"))">\(words("Earlier decisions", "Décisions précédentes"))</a>
      """ : nil
    return "<ol class=\"log\">\(items)</ol>\(more)"
  }
}
