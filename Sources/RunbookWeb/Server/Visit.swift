import Hummingbird
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// The context of an authenticated request. A route that takes one cannot run without a guest.
struct Visit: ChildRequestContext {
  var coreContext: CoreRequestContextStorage
  let guest: Invitations.Guest
  private let parent: WebContext

  init(context: WebContext) throws {
    guard let guest = context.guest else { throw HTTPError(.unauthorized) }
    coreContext = context.coreContext
    self.guest = guest
    parent = context
  }

  var peer: String? { parent.peer }
  var path: [String] { parent.path }
  var query: [String: String] { parent.query }
  var form: [String: String] { parent.form }
  var body: [UInt8] { parent.body }
  var language: ReportWords.Language { parent.language }
  var zone: BrowserZone { parent.zone }
  var words: ReportWords { ReportWords(language) }

  /// Those that the guest may see.
  var schedules: [Schedule] {
    (ServiceConfiguration.current?.content.schedules ?? []).filter { !guest.roles(on: $0).isEmpty }
  }

  func schedule(named name: String) throws -> Schedule {
    guard let schedule = schedules.first(where: { $0.name == name }) else {
      throw HTTPError(.notFound, message: "There is no such schedule.")
    }
    return schedule
  }

  /// Whether the guest may see the runs of a kind.
  var sees: @Sendable (RunKind) -> Bool {
    { [guest] in guest.rights.seesEverything || guest.sees($0.example) }
  }

  func reader(of run: RunState) -> RunPage.Reader {
    RunPage.Reader(
      guest, of: run, language: language, zone: zone,
      isOffered: parent.offered?.contains(run.identity) == true)
  }

  func require(_ roles: [Role], on run: RunState) throws {
    let granted = guest.roles(on: run)
    if let role = roles.first(where: { !granted.contains($0) }) {
      throw RunControl.Refusal.lacks(role)
    }
  }

  /// The decoded value of a `:name` component of the route.
  func parameter(_ name: String) throws -> String {
    try URLEncoding.pathComponent(parameters.require(name)[...])
  }

  /// A complete page around `body`.
  ///
  /// - Parameter stream: the URL of live updates, and the last event that `body` reflects.
  func page(_ body: Markup, title: String, stream: (String, Int)? = nil) -> Response {
    var frame = PageFrame(
      language: language, title: title, now: SystemClock().now(), clock: zone.clock)
    frame.person = guest.name
    frame.place = Markup.address(path, query: query)
    frame.stream = stream
    frame.signOut = parent.signOut
    frame.token = guest.token
    frame.hasSchedules = !schedules.isEmpty
    frame.warning = guest.rights.isFull ? ServiceConfiguration.current?.warning : nil
    return .html(frame.page(body).text)
  }

  /// Puts the guest's CSRF token into the forms of markup that all guests share.
  func personalized(_ markup: Markup) -> Markup {
    markup.replacing(RunPage.token, with: "\(guest.token)")
  }
}
