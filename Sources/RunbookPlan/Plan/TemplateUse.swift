/// A text of a runbook that names a file or a server, with its variables traced to where their values come from.
package struct TemplateUse: Sendable {
  package enum Kind: Sendable {
    case pathOnEngine, pathOnHost
    /// A URL, or the `HOST:PORT` of a `tcp` check.
    case address
  }

  /// What a person can choose.
  package enum Source: Hashable, Sendable {
    case input(String)
    /// The answer to the `ask` of this step.
    case answer(StepPath)
  }

  package enum Piece: Sendable {
    case fixed(String)
    /// The value of one of these.
    case value([Source])
    /// Each item of a list in turn.
    case item([Source])
    /// Known only during the run, such as an output or a host's name.
    case unknown
  }

  package let kind: Kind
  package let template: Template
  package let pieces: [Piece]

  /// All of a plan, in the order of its text.
  package static func all(in plan: Plan) -> [TemplateUse] {
    let tracer = Tracer(plan: plan, index: PlanIndex(plan))
    // `ReportWriter` reads the names from the first table.
    return plan.reports.map {
      tracer.use($0.group == nil ? .pathOnEngine : .pathOnHost, $0.path, 0)
    }
      + (plan.receivers ?? []).map { tracer.use(.address, $0.address, $0.environment) }
      + plan.body.flatMap(tracer.uses)
  }
}

private struct Tracer {
  let plan: Plan
  let index: PlanIndex
  /// The items of the enclosing loops, by loop variable.
  var items: [String: TemplateUse.Piece] = [:]

  func uses(in statement: Statement) -> [TemplateUse] {
    var inner = self
    let children: [Statement]
    switch statement {
    case .step(let step): return step.places.map { use($0.kind, $0.template, step.environment) }
    case .scope(let scope): children = scope.body
    case .parallel(let block): children = block.branches.map(\.statement)
    case .rolling(let rolling): children = rolling.body
    case .firstOf(let block): children = block.alternatives.flatMap(\.body)
    case .forEach(let loop):
      inner.items[loop.items.variable] = item(of: loop)
      children = loop.body
    case .group: children = []
    }
    return children.flatMap(inner.uses)
  }

  func use(_ kind: TemplateUse.Kind, _ template: Template, _ environment: Int) -> TemplateUse {
    let pieces = template.pieces.flatMap { piece -> [TemplateUse.Piece] in
      switch piece {
      case .text(let text): [.fixed(text)]
      case .name(let name): self.pieces(of: meaning(of: name, environment))
      }
    }
    return TemplateUse(kind: kind, template: template, pieces: pieces)
  }

  private func meaning(of name: String, _ environment: Int) -> NameTable.Meaning? {
    guard plan.environments.indices.contains(environment) else { return nil }
    let meanings = plan.environments[environment].meanings
    guard meanings[name] == nil, name.hasSuffix("_by_host") else { return meanings[name] }
    return meanings[String(name.dropLast("_by_host".count))]
  }

  private func pieces(of meaning: NameTable.Meaning?) -> [TemplateUse.Piece] {
    switch meaning {
    case .literal(let value)?: return [.fixed(value.environmentText)]
    case .input(let name)?: return [.value([.input(name)])]
    case .joined(let meanings)?: return meanings.flatMap { pieces(of: $0) }
    case .item(let variable)?: return [items[variable] ?? .unknown]
    case .output(let output)?:
      let asked = output.writers.filter { index.step($0)?.askedValue != nil }
      return [asked.isEmpty ? .unknown : .value(asked.map { .answer($0) })]
    case .group?, .secret?, nil: return [.unknown]
    }
  }

  private func item(of loop: ForEach) -> TemplateUse.Piece {
    guard case .name(let name) = loop.items.list,
      case .value(let sources)? = pieces(of: meaning(of: name, loop.environment)).first
    else { return .unknown }
    return .item(sources)
  }
}

extension Step {
  fileprivate var places: [(kind: TemplateUse.Kind, template: Template)] {
    var onEngine = [pointOfNoReturn?.overrideFile].compactMap(\.self)
    var onHost: [Template] = []
    switch action {
    case .upload(let local, let path, _, _)?, .uploadDirectory(let local, let path, _, _, _)?,
      .download(let path, let local)?:
      onEngine.append(local)
      onHost = [path]
    case .write(let path, _, _, _)?, .setLine(let path, _, _, _, _)?,
      .editLines(let path, _, _, _)?:
      onHost = [path]
    case .stash(let globs, let directory)?: onHost = globs + [directory].compactMap(\.self)
    case .run?, .reboot?, .reconnect?, .confirm?, .ask?, nil: break
    }
    let addresses = (requires + unless + checks + rollbackChecks).compactMap { check -> Template? in
      switch check.subject {
      case .tcp(let address), .http(let address, _, _): address
      case .code, .expression: nil
      }
    }
    return onEngine.map { (.pathOnEngine, $0) }
      + onHost.map { (group == nil ? .pathOnEngine : .pathOnHost, $0) }
      + addresses.map { (.address, $0) }
  }
}
