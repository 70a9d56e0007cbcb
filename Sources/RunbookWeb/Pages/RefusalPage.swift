import Hummingbird
import RunbookCore
import RunbookReport

/// Says why a decision or a start came to nothing, in the words of the command that refused it.
enum RefusalPage {
  static func body(_ reason: String, back: String, language: ReportWords.Language) -> Markup {
    let words = ReportWords(language)
    return """
      <article class="card confirmation attention"><h1>\(title(language))</h1>
      <pre role="alert">\(reason)</pre>
      <div class="buttons"><a class="button" href="\(back)">\(words("Back", "Retour"))</a></div></article>
      """
  }

  static func title(_ language: ReportWords.Language) -> String {
    ReportWords(language)("Nothing was started", "Rien n'a été lancé")
  }
}

extension Visit {
  func page(refusing reason: String, back: String) -> Response {
    var response = page(
      RefusalPage.body(reason, back: back, language: language), title: RefusalPage.title(language))
    response.status = .conflict
    return response
  }
}
