import RunbookCore
import RunbookReport

/// The HTML frame that all pages share.
struct PageFrame {
  enum SignOut: Sendable {
    case form
    /// The proxy's own page.
    case link(String)
    case impossible
  }

  var signOut: SignOut = .impossible
  /// The viewer's CSRF token.
  var token: String = ""
  var hasSchedules: Bool = false
  /// About the service as a whole.
  var warning: String?
  /// The viewer's name; empty if not authenticated.
  var person = ""
  var language: ReportWords.Language
  var title: String
  /// This page's address, to return to after a change of language.
  var place = Markup.address()
  var now: Timestamp
  var clock: ClockText
  /// The address of the live updates, and the last event that the page already reflects.
  var stream: (address: String, event: Int)?

  init(
    language: ReportWords.Language, title: String, now: Timestamp, clock: ClockText
  ) {
    self.language = language
    self.title = title
    self.now = now
    self.clock = clock
  }

  func page(_ body: Markup) -> Markup {
    let words = ReportWords(language)
    let other: ReportWords.Language = language == .en ? .fr : .en
    let live: Markup? = stream.map {
      " data-stream=\"\($0.address)\" data-event=\"\($0.event)\""
    }
    let schedules: Markup? = hasSchedules ? "<a href=\"\(Markup.address("schedules"))\">\(SchedulesPage.title(words))</a>" : nil
    let alert: Markup? = warning.map { .alert(words("The configuration has a mistake", "La configuration contient une erreur"), $0) }
    let lost = words("As of %, reconnecting …", "État de %, nouvel essai …")
    let ignored = words(
      "Your click was ignored, because the button had just appeared or changed. Check the page and click again.",
      "Votre clic a été ignoré, car le bouton venait d'apparaître ou de changer. Vérifiez la page et cliquez de nouveau."
    )
    return """
      <!DOCTYPE html>
      <html lang="\(language.rawValue)"><head><meta charset="utf-8">
      <meta name="viewport" content="width=device-width, initial-scale=1">
      <title>\(title)</title>
      <link rel="icon" href="\(Markup.address("favicon.ico"))">
      <link rel="stylesheet" href="\(Markup.address("page.css"))?\(PageAssets.version)">
      <script src="\(Markup.address("page.js"))?\(PageAssets.version)" defer></script></head>
      <body data-name="\(title)" data-now="\(now.milliseconds)" data-asof="\(clock.time(now))" \
      data-offset="\(clock.offset(now) / 60_000)" data-root="\(Markup.address())" \
      data-lost="\(lost)" data-ignored="\(ignored)"\(live)>
      <header><a class="brand" href="\(Markup.address())">Reprise</a>
      <a href="\(Markup.address())">\(words.runs)</a>\(schedules)<span class="person">\(person)</span>\(signOutControl(words))
      <a lang="\(other.rawValue)" href="\(Markup.address("language", other.rawValue, query: [("back", place)]))">\
      \(other == .en ? "English" : "Français")</a></header>
      <div id="link" role="status"></div>
      <main>\(alert)\(body)</main>
      <div id="ignored" role="alert"></div>
      </body></html>

      """
  }

  private func signOutControl(_ words: ReportWords) -> Markup {
    let label = words("Sign out", "Quitter")
    return switch signOut {
    case .form:
      """
      <form method="post" action="\(Markup.address("sign-out"))">\(Markup.hidden("token", token))<button>\(label)</button></form>
      """
    case .link(let address): "<a href=\"\(address)\">\(label)</a>"
    case .impossible: ""
    }
  }
}

/// The two files that pages load.
enum PageAssets {
  static let style = Resource.pageStyle
  static let script = Resource.pageScript

  /// A hash of both files, so that browsers don't use cached copies after a change.
  static let version: String = {
    var hash: UInt64 = 0xCBF2_9CE4_8422_2325
    for byte in style + script { hash = (hash ^ UInt64(byte)) &* 0x100_0000_01B3 }
    return String(hash, radix: 36)
  }()
}
