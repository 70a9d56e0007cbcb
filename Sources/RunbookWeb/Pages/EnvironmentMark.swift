import RunbookApp
import RunbookCore
import RunbookReport

/// How pages name an environment. Production and protected environments stand out, so that nobody takes them for staging.
struct EnvironmentMark {
  private let name: String
  private let isProduction: Bool
  private let isProtected: Bool

  init(_ name: String) {
    let words: [Substring] = name.lowercased().split { !$0.isLetter }
    self.name = name
    isProduction =
      words.contains { $0 == "prod" || $0 == "production" }
      && !words.contains { $0 == "pre" || $0 == "non" }
    isProtected =
      ServiceConfiguration.current?.content.environment(named: name)?.isProtected == true
  }

  /// To put after a runbook's name.
  var tag: Markup {
    " <span class=\"environment\(isProduction || isProtected ? " critical" : "")\">\(name)</span>"
  }

  /// For the top of a page on which one can act there; empty for an ordinary environment.
  func band(_ words: ReportWords) -> Markup {
    guard isProduction || isProtected else { return "" }
    let kind: String =
      isProduction ? "Production" : words("Protected environment", "Environnement protégé")
    return "<p class=\"band\"><b>\(kind)</b> \(name)</p>"
  }
}
