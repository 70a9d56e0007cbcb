import RunbookCore

/// The body of a webhook request: a notice in the format of the service that receives it.
package struct ChatMessage: Sendable {
  package enum Service: Sendable {
    case slack, mattermost, teams, other

    /// Recognizes a service by the path of its URL, which self-hosting and relays preserve.
    package init(address: String) {
      let path = address.prefix { $0 != "?" }.split(separator: "/").dropFirst(2)
      let last = Array(path.suffix(4))
      if last == ["triggers", "manual", "paths", "invoke"] {
        self = .teams
      } else if last.count == 4, last[0] == "services", last[2].hasPrefix("B") {
        self = .slack
      } else if path.dropLast().last == "hooks", path.last?.count == 26 {
        self = .mattermost
      } else {
        self = .other
      }
    }
  }

  private let notice: Notice
  private let run: String
  private let runbook: String
  private let identity: RunIdentity
  private let title: String?
  private let link: String?

  /// - Parameter link: the run's page, where one is known.
  package init(_ notice: Notice, of state: RunState, link: String?) {
    self.notice = notice
    run = state.runID
    runbook = state.plan.name
    identity = state.identity
    title = state.plan.title.map { ChatText.shortened($0, toScalars: 200) }
    self.link = link
  }

  package func json(for service: Service, limit: Int = Limits.chatBytes) -> String {
    let id = notice.id(in: run)
    let lastLine = link.map { "\n" + $0 } ?? ""
    let (plain, escaped) = text(for: service, limit: limit - lastLine.utf8.count)
    return JSONWriter.text {
      $0.fields(
        ("text", escaped + lastLine), ("id", id),
        ("event", notice.kind.rawValue), ("run", run), ("runbook", runbook), ("title", title),
        ("time", notice.time.rfc3339), ("link", link))
      $0.fields(
        ("listedName", identity.name == runbook ? nil : identity.name),
        ("environment", identity.environment))
      switch service {
      case .slack: $0.fields(("mrkdwn", false), ("unfurl_links", false), ("unfurl_media", false))
      case .teams: $0.fields(("type", "message"), ("attachments", [attachment(plain)]))
      case .mattermost, .other: break
      }
    }
  }

  /// As much of the notice as fits into `limit` bytes once it is escaped.
  private func text(for service: Service, limit: Int) -> (plain: String, escaped: String) {
    var scalars = max(limit, 0)
    while true {
      // A cut may leave an `@` without the word that made it harmless.
      let plain = ChatText.inert(ChatText.shortened(notice.text, toScalars: scalars))
      let escaped =
        switch service {
        // A workflow that posts `text` instead of the card treats it as HTML.
        case .slack, .teams: ChatText.withEntities(plain)
        case .mattermost: ChatText.withMarkdownEscapes(plain)
        case .other: ChatText.withoutLinkLabels(plain)
        }
      if escaped.utf8.count <= limit || scalars == 0 { return (plain, escaped) }
      scalars = scalars * 9 / 10
    }
  }

  /// An Adaptive Card. Unlike a `TextBlock`, a `TextRun` is not Markdown.
  private func attachment(_ text: String) -> Object {
    let run = Object { $0.fields(("type", "TextRun"), ("text", text)) }
    let block = Object { $0.fields(("type", "RichTextBlock"), ("inlines", [run])) }
    let actions = link.map { link in
      [Object { $0.fields(("type", "Action.OpenUrl"), ("title", "Open the run"), ("url", link)) }]
    }
    let card = Object {
      $0.fields(
        ("$schema", "http://adaptivecards.io/schemas/adaptive-card.json"),
        ("type", "AdaptiveCard"), ("version", "1.2"), ("body", [block]), ("actions", actions))
    }
    return Object {
      $0.fields(
        ("contentType", "application/vnd.microsoft.card.adaptive"), ("contentUrl", Null()),
        ("content", card))
    }
  }

  private struct Object: JSONWritable {
    let fields: (inout JSONWriter) -> Void
    func write(to json: inout JSONWriter) { json.object(fields) }
  }

  private struct Null: JSONWritable {
    func write(to json: inout JSONWriter) { json.null() }
  }
}
