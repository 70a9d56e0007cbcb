import RunbookReport
import RunbookSystem

/// What `reprise diff` has printed for a run.
enum DiffPage {
  static func title(_ words: ReportWords) -> String {
    words("File changes to come", "Changements de fichiers à venir")
  }

  static func body(_ diff: Program, of run: String, _ words: ReportWords) -> Markup {
    let table = ForecastView(program: diff, words: words).markup
    return """
      <div class="heading"><p><a href="\(Markup.address("run", run))">← \(words("Back to the run", "Retour à l'exécution"))</a></p>\
      </div>\(Markup.panel(title(words), table))
      """
  }
}
