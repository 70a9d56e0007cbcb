import Hummingbird
import RunbookCore
import RunbookReport

/// The routes that need no invitation.
struct PublicRoutes {
  let authenticator: Authenticator
  let probe: StateProbe

  func register(on router: Router<WebContext>) {
    router.get("page.css") { _, _ in asset(PageAssets.style, type: "text/css") }
    router.get("page.js") { _, _ in asset(PageAssets.script, type: "text/javascript") }
    router.get("api/v1/openapi.yaml") { _, _ in
      Response.content(
        String(decoding: Resource.openAPI, as: UTF8.self), type: "application/yaml")
    }
    router.get("health") { _, _ in await health() }
    router.get("favicon.ico") { _, _ in Response(status: .noContent) }
    router.get("language/:language") { try chooseLanguage($1) }
    router.get("enter/:secret", use: authenticator.signIn)
  }

  /// Says no more than whether the runs can be read, since anyone may ask.
  private func health() async -> Response {
    await probe.isReadable()
      ? .text("ok") : .text("the state can't be read", status: .serviceUnavailable)
  }

  /// An asset's URL changes with its content, so it can be cached forever.
  private func asset(_ bytes: [UInt8], type: String) -> Response {
    .content(String(decoding: bytes, as: UTF8.self), type: type + "; charset=utf-8")
      .with(.cacheControl, "public, max-age=31536000, immutable")
  }

  private func chooseLanguage(_ context: WebContext) throws -> Response {
    let language = ReportWords.Language(rawValue: try context.parameters.require("language")) ?? .en
    let back = context.query["back"] ?? Markup.address()
    // Prevent an open redirect. Browsers drop invisible characters, which could leave `//site`.
    let isLocal =
      back.hasPrefix("/") && !back.hasPrefix("//") && !back.contains("\\")
      && back.utf8.allSatisfy { (0x21...0x7E).contains($0) }
    return .redirect(to: isLocal ? back : Markup.address()).with(
      .setCookie,
      "\(RequestValidator.languageCookie)=\(language); Path=/; SameSite=Lax; Max-Age=31536000")
  }
}
