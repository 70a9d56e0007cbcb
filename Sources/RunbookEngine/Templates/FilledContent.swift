import RunbookCore

/// The content of a `write` that the engine has put together: a rendered template, or a file with secrets filled in.
///
/// It reaches the host in variables, as all values do. If it may hold a secret, it travels as one, and only the action gets it.
extension ExchangeBuilder {
  /// Defines `content`. It empties the variables, so that `validate`, `apply` and the daemons that they start don't inherit them.
  static let printingFilledContent: String = {
    let further: [String] = (1..<UploadedText.mostPieces).map { "reprise_content_\($0)" }
    return """
      reprise_filled=$reprise_content\(further.map { "${\($0)-}" }.joined()) reprise_content=
      unset \(further.joined(separator: " "))
      content() { printf '%s' "$reprise_filled"; }
      """
  }()

  /// Has no code, but the secrets that the step's content names.
  func contentReader(_ id: TaskID, _ step: Step) -> Exchange.Script {
    step.action?.contentNames.map { script($0, id, step) } ?? Exchange.Script(text: "")
  }

  /// Makes the script print the text with its secrets, or else the variable that `WriteAction` sets.
  func addContent(_ text: Template, to script: inout Exchange.Script, _ id: TaskID, _ step: Step) {
    let reader: Exchange.Script = contentReader(id, step)
    script.missing = reader.missing
    guard !reader.secrets.isEmpty else {
      script.text += #"content() { printf '%s' "$reprise_content"; }"#
      return
    }
    let seen: RunState = state.asSeen(by: id) ?? state
    let bytes: [UInt8] = text.pieces.flatMap { piece -> [UInt8] in
      if case .name(let name) = piece, let secret = reader.secrets[name] { return secret }
      return Array(seen.text(Template([piece]), for: id, environment: step.environment).utf8)
    }
    script.text += Self.printingFilledContent
    script.secrets.merge(UploadedText.pieces(of: bytes)) { $1 }
  }

  /// The exchange with the rendered template of its task.
  func adding(rendered text: String, to exchange: Exchange, of id: TaskID) -> Exchange {
    var exchange: Exchange = exchange
    guard let step = state.index.step(id.step), writesSecret(id, step) else {
      exchange.environment.merge(UploadedText.variables(for: text)) { $1 }
      return exchange
    }
    let pieces: [String: [UInt8]] = UploadedText.pieces(of: Array(text.utf8))
    exchange.items = exchange.items.map { item in
      switch item {
      case .action(var script, let timeout) where script.takesRendering:
        script.secrets.merge(pieces) { $1 }
        return .action(script, timeout: timeout)
      case .probe(var probe) where probe.script.takesRendering:
        probe.script.secrets.merge(pieces) { $1 }
        return .probe(probe)
      case .action, .probe: return item
      }
    }
    return exchange
  }
}
