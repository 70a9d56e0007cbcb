/// The text of a `content from file` or `from template` whose source others may not read. It is stored with the run, but never shown.
struct PrivateContent {
  private let texts: [Template]
  /// The step's action with a mask in the place of the text.
  let maskedAction: Action

  init?(of step: Step) {
    guard let sourceMode = step.sourceMode, sourceMode & 0o004 == 0,
      case .write(let path, let content, let mode, let owner)? = step.action
    else { return nil }
    switch content {
    case .text(let text) where !text.pieces.isEmpty: texts = [text]
    case .jinja(let template): texts = template.files.map { Template(text: $0.text) }
    case .text, .code: return nil
    }
    maskedAction = .write(
      path: path, content: .text(Template(text: CredentialMask.hidden)), mode: mode, owner: owner)
  }

  /// Whether `source` may be the file that the text was read from. There, a dollar sign may be doubled or begin a name.
  func mayCome(from source: String) -> Bool { texts.contains { Self.mayBe($0, from: source) } }

  private static func mayBe(_ text: Template, from source: String) -> Bool {
    text.pieces.allSatisfy { piece in
      switch piece {
      case .text(let text):
        text.split { $0 == "$" || $0.isNewline }.allSatisfy { source.contains($0) }
      case .name(let name): source.contains(name)
      }
    }
  }
}

extension Adoption {
  /// With a mask for each private file, in the plan and among the sources.
  var withoutPrivateContent: Adoption {
    var shown: Adoption = self
    var contents: [PrivateContent] = []
    shown.plan = plan.withoutPrivateCode.mapSteps { step in
      guard let content = PrivateContent(of: step) else { return step }
      contents.append(content)
      var masked: Step = step
      masked.action = content.maskedAction
      return masked
    }
    // The paths of the sources begin in the directory from which the runbook was compiled.
    let paths: [String] =
      plan.privateCodes.compactMap(\.file)
      + plan.environments.flatMap { $0.privateShell ?? [] }.map(\.file)
    let names: Set<Substring?> = Set(paths.map { $0.split(separator: "/").last })
    for (path, source) in sources
    where names.contains(path.split(separator: "/").last)
      || contents.contains(where: { $0.mayCome(from: source) })
    {
      shown.sources[path] = CredentialMask.hidden
    }
    return shown
  }
}
