import RunbookCore

/// What a run leaves unfinished: on its hosts, or for lack of them.
///
///     ⊘ db-2 was left behind, by ada@desk
///         unknown  install: may have run in part, or still be running
///         changed  stop
///         not run  start and verify
struct LeftBehindText {
  private let situation: RunSituation
  private let state: RunState

  init(_ situation: RunSituation, _ state: RunState) {
    self.situation = situation
    self.state = state
  }

  var lines: [Line] { survivors + running + hosts + dropped + skipped }

  var hosts: [Line] {
    situation.leftBehind.flatMap { host in
      [head(.abandoned, host.name, " was left behind, by " + host.by)]
        + host.facts(in: state, ReportWords(.en)).map { label, text in
          var line = Line("    ")
          line.append(label, .quiet)
          line.pad(to: 13)
          line.append(text)
          return line
        }
    }
  }

  /// Actions that nobody follows any more.
  private var running: [Line] {
    let attempts = state.inFlight.compactMap { state.attempts[$0] }.filter {
      $0.attempt.purpose == .rollback || state.index.step($0.task.step)?.changesHost ?? true
    }
    let names = state.inWords(attempts.map(\.task).sorted { $0.description < $1.description })
    return names.isEmpty
      ? [] : [head(.unwatched, Words.list(names, most: 8), " may still be running")]
  }

  var survivors: [Line] {
    situation.stillChanged.survivors.flatMap { id, processes in
      [
        head(
          .inDoubt, id.step + state.place([id]),
          " could not be ended: " + Words.survivors(processes)),
        Detail.toDo.line(
          "end them on \(Words.host(state.site(of: id))) before anything else runs there"),
      ]
    }
  }

  /// Actions that failed halfway and that an adoption has taken out of the run.
  private var dropped: [Line] {
    let named = state.namesLeftBehind.map(Target.host)
    let ids = state.tasks {
      $0.outcome == .abandoned && $0.isTouched && !$0.isUndoneWell
        && !named.contains($0.id.target.subject) && !named.contains(state.site(of: $0.id))
        && Participation(of: $0.id, in: state).isGone
    }.map(\.id)
    if ids.isEmpty { return [] }
    let names = Words.list(state.inWords(ids), most: 8)
    return [
      head(.abandoned, names, " started and was not completed: the run no longer has its host")
    ]
  }

  private var skipped: [Line] {
    [(situation.skippedByLimit, "no host within --limit"), (situation.notSelected, "not selected")]
      .filter { !$0.0.isEmpty }.map {
        head(.abandoned, Words.list($0, most: 12), " not run: " + $1)
      }
  }

  private func head(_ shown: ShownState, _ subject: String, _ rest: String) -> Line {
    var line = Line()
    line.append(shown.glyph)
    line.append(" " + subject, .strong)
    line.append(rest)
    return line
  }
}

extension HostLeftBehind {
  /// What there is to say about the host, the worst first.
  package func facts(in state: RunState, _ words: ReportWords) -> [(label: String, text: String)] {
    func steps(_ ids: [TaskID], and rest: [String] = []) -> String {
      let names = ids.map { id in
        id.step + state.itemSuffix([id])
          + (state.site(of: id).name != name
            ? " (\(Words.host(state.site(of: id))))"
            : id.target.delegate == nil ? "" : words(" for ", " pour ") + (id.host ?? ""))
      }
      return words.list(names.withoutRepeats + rest, most: 12)
    }
    var facts: [(label: String, text: String)] = []
    if !unknown.isEmpty {
      let why = words(
        "may have run in part, or still be running; it may even start if the host returns",
        "peut-être exécuté en partie, ou encore en cours ; peut même démarrer si l'hôte revient")
      facts.append((words("unknown", "inconnu"), steps(unknown) + words.colon + " " + why))
    }
    if !failed.isEmpty { facts.append((words("failed", "échec"), steps(failed))) }
    if !changed.isEmpty || unknown.isEmpty && failed.isEmpty {
      facts.append(
        (words("changed", "modifié"), changed.isEmpty ? words("nothing", "rien") : steps(changed)))
    }
    // Only the steps that the run has reached have tasks.
    let rest = state.outcome == .succeeded ? [] : [words("any later step", "toute étape suivante")]
    if !notRun.isEmpty {
      facts.append((words("not run", "non exécuté"), steps(notRun, and: rest)))
    }
    return facts
  }
}
