import RunbookPlan

/// Resolves a name where it is read, and checks that it has a value there.
struct NameResolver: FilePass {
  let scope: FileScope

  /// Checks a name that a string or expression reads. Returns its type, or nil after an error.
  @discardableResult
  func check(name: Name, _ context: ReadingContext) -> ValueType? {
    let text = name.text
    if let given = engineName(text, context, at: name.range) { return given }
    guard let symbol = symbols.use(text) else {
      if !symbols.isDoubtful(text) {
        report(
          .unknownName, "unknown name `\(text)`", name.range,
          help: symbols.suggestionHelp(for: text, among: readable(context))
            ?? "declare it: `input \(text)`, or `output \(text)` in an earlier step"
            + (context.group == nil ? "" : "; for an inventory column, write `host_\(text)`"))
      }
      return nil
    }
    availabilityRules.check(text, at: name.range, isBeforeRun: context.place == .beforeRun)
    switch symbol.kind {
    case .secret:
      let note = Diagnostic.Note(text: "declared here", place: symbol.place)
      report(
        .wrongKind, "a secret can be read only in code", name.range,
        help: "strings and conditions are journaled and shown; use `$\(text)` in code",
        notes: [note])
      return nil
    case .output(let output):
      readInText(text, output, name.range, context, isList: false)
    case .byHost(let base):
      if case .output(let output)? = symbols.values[base]?.kind {
        readInText(base, output, name.range, context, isList: true)
      }
    case .group, .addresses:
      if let found = outputThatFinds(text), case .output(let output)? = symbols.values[found]?.kind
      {
        readInText(found, output, name.range, context, isList: true)
      }
    case .value: break
    }
    return symbol.isUntyped ? nil : symbol.type
  }

  /// For `G` or `G_addresses` of a group `from output`: the name of that output.
  func outputThatFinds(_ name: String) -> String? {
    switch symbols.values[name]?.kind {
    case .addresses(let group)?: outputThatFinds(group)
    case .group(let group)? where !symbols.brokenGroups.contains(name): group.foundIn?.text
    default: nil
    }
  }

  private func readInText(
    _ name: String, _ output: Symbol.Output, _ range: SourceRange, _ context: ReadingContext,
    isList: Bool
  ) {
    if context.place == .beforeRun {
      return reportMissing(name, output, .writtenLater, at: range)
    }
    noteShown(name, output, range)
    read(name, output, at: range, group: context.group, isList: isList)
  }

  /// Records a read that would expose the output's value. It is an error if the output proves to be a secret.
  func noteShown(_ name: String, _ output: Symbol.Output, _ range: SourceRange) {
    compilation.secretOutputs.add(
      reading:
        .init(name: name, reference: output.reference, place: Place(scope.file, range)))
  }

  private func readable(_ context: ReadingContext) -> [String] {
    let names = symbols.candidates {
      if case .secret = $0.kind { false } else { true }
    }
    let given = context.group == nil ? [] : ["host", "host_address", "host_user", "host_port"]
    return names + given
  }

  /// The type of a built-in `host…` or `reprise_…` name. nil: not such a name. `.some(nil)`: not
  /// allowed here.
  private func engineName(
    _ text: String, _ context: ReadingContext, at range: SourceRange
  ) -> ValueType?? {
    guard let first = text.utf8.first, first == UInt8(ascii: "h") || first == UInt8(ascii: "r")
    else { return nil }
    switch text {
    case "reprise_run", "reprise_step": return .some(.string)
    case "reprise_attempt":
      report(
        .wrongKind, "`reprise_attempt` can be read only in code", range,
        help: "strings and conditions are the same for each attempt")
      return .some(nil)
    default: break
    }
    guard text == "host" || text.hasPrefix("host_") else { return nil }
    guard context.group != nil else {
      if !symbols.isDoubtful(text) { reportNoHost(text, range, context.place) }
      return .some(nil)
    }
    askColumn(text, at: origin(range))
    return .some(.string)
  }

  func reportNoHost(
    _ name: String, _ range: SourceRange, _ place: ReadingContext.Place = .step
  ) {
    if place == .statement {
      return report(
        .noHost, "`when` is evaluated once for all hosts, so it can't read host variables", range,
        help: "filter the hosts with `on GROUP where …`, or use `unless` in the step")
    }
    report(
      .noHost, "there is no host here, so `\(name)` has no value", range,
      help: "`host` and `host_…` are set only in steps on a group: `step … on GROUP`")
  }

  /// Has the binder check that the inventory has the column for `host_COLUMN`. Every host has a name and an
  /// address, but user and port may be left to ssh, so they need a column too.
  func askColumn(_ name: String, at origin: Origin) {
    guard !["host", "host_address"].contains(name) else { return }
    builder.ask(.column(String(name.dropFirst("host_".count)), origin))
  }

  /// Resolves the name of a group, or reports an error and returns nil.
  func group(_ name: Name, hasFound: Bool = true) -> Symbol.Group? {
    guard let symbol = symbols.use(name.text) else {
      if !symbols.isDoubtful(name.text) {
        let groups = symbols.candidates {
          if case .group = $0.kind { true } else { false }
        }
        report(
          .unknownGroup, "unknown group `\(name.text)`", name.range,
          help: symbols.suggestionHelp(for: name.text, among: groups)
            ?? declaration(ofGroup: name.text))
      }
      return nil
    }
    guard case .group(let group) = symbol.kind else {
      let note = Diagnostic.Note(text: "declared here", place: symbol.place)
      report(
        .wrongKind, "`\(name.text)` is \(symbol.noun), not a group of hosts", name.range,
        help: "a group is declared with `hosts`", notes: [note])
      return nil
    }
    availabilityRules.check(name.text, at: name.range, isBeforeRun: !hasFound)
    if let output = group.foundIn {
      guard hasFound else {
        report(
          .wrongKind, "the hosts of `\(name.text)` are known only during the run", name.range,
          help: "use a group that is selected from the inventory")
        return nil
      }
      readFound(output, of: name)
    }
    return group
  }

  /// Help text that shows how to declare an unknown group.
  private func declaration(ofGroup name: String) -> String {
    if name == "all" { return "declare it: `hosts all where name != \"\"` selects every host" }
    // A name like `web-1` is not valid for a group, so it is probably a host.
    if name.contains("-"), let help = NameParser.help(forHost: name) { return help }
    return "declare it: `hosts \(name) where …` or `hosts \(name) is \"…\"`"
  }

  /// Using a `from output` group counts as reading that output.
  private func readFound(_ output: Name, of group: Name) {
    guard case .output(let found)? = symbols.values[output.text]?.kind,
      !symbols.brokenGroups.contains(group.text)
    else { return }
    read(output.text, found, at: group.range, group: nil, isList: true)
  }

  /// Checks a read of an output: it must be certain to have a value, and one for the host that reads it.
  ///
  /// - Parameters:
  ///   - group: the hosts of the step that reads it; nil where there is no host.
  ///   - isList: whether the values of all hosts are read.
  func read(
    _ name: String, _ output: Symbol.Output, at range: SourceRange, group: GroupID?, isList: Bool
  ) {
    if !output.rivals.isEmpty {
      let uses = output.rivals.map { "`\($0)`" }.joined(separator: " and ")
      return report(
        .outputWrittenTwice, "`\(name)` is provided by both \(uses)", range,
        help: "give the parts' outputs different names")
    }
    if output.reference.isByHost, !isList, group == nil {
      return report(
        .outputByHost, "`\(name)` has one value per host, but there is no host here", range,
        help: "read `\(name)_by_host`: a line `HOST<tab>VALUE` for each host")
    }
    if !isList, position.noteOwnRead(of: output.reference) { return }
    guard output.reference.defaultValue == nil else { return }
    if !output.chains.isEmpty,
      let reason = scope.loaded.outline.reasonMissing(output.chains, before: position.chain)
    {
      return reportMissing(name, output, reason, at: range)
    }
    guard output.reference.isByHost, !isList, let group, !output.groups.contains(group),
      !output.groups.isEmpty
    else { return }
    builder.ask(
      .ownOutput(name, readers: group, writers: output.groups, origin(range)))
  }

  func reportMissing(
    _ name: String, _ output: Symbol.Output, _ reason: MissingReason, at range: SourceRange
  ) {
    let writer = output.reference.writers.first ?? ""
    let why =
      switch reason {
      case .writtenLater: "`\(writer)`, which writes it, comes later"
      case .emptyList: "`\(writer)` is in a `for` loop, whose list may be empty"
      case .emptyGroup: "`\(writer)` is skipped if its optional group is empty"
      case .ownStep:
        "only its `check` and `rollback` can read an output of this step, on the same host"
      case .condition:
        "`\(writer)` or an enclosing block may be skipped by `when`, `where` or `unless`"
      case .otherAlternative: "`\(writer)` is in another alternative of `first of`"
      case .notEveryAlternative: "not every alternative of `first of` writes it"
      case .parallel: "`\(writer)` runs in parallel; wait for it with `after`"
      case .continues: "`\(writer)` may have failed under `on failure continue`"
      case .foreignShell: "`shell` is also prepended to code that runs before `\(writer)`"
      }
    let place = symbols.values[name].map {
      [Diagnostic.Note(text: "written here", place: $0.place)]
    }
    report(
      .outputMissing, "`\(name)` may have no value here", range,
      help: "\(why); or give it a default: `output \(name) = …`", notes: place ?? [])
  }
}

/// Where a name is read. It decides which names are visible.
struct ReadingContext {
  enum Place {
    /// `where`: columns, inputs.
    case inventory
    /// Locks and reports: inputs and groups, no outputs.
    case beforeRun
    /// `when`, which is evaluated before its statement: no host.
    case statement
    /// `on GROUP where`: columns, and whatever a step on that host can read.
    case hosts
    /// The forms of a step.
    case step
  }
  var place: Place
  /// The hosts of the step; nil where there is no host.
  var group: GroupID? = nil
}
