import RunbookPlan

/// Lowers `rolling` and `for`.
struct LoopLowering: FilePass {
  let scope: FileScope

  func lower(_ syntax: RollingSyntax) -> Statement? {
    let group = nameResolver.group(syntax.group)
    let sizes = syntax.sizes.map { lower($0, areSeveral: true) }
    let mayFail = syntax.body.mayFail.map { lower($0, least: 0) }
    let width = syntax.width.map { lower($0) }
    let body = lower(
      syntax.body, syntax.keyword, .batches(of: group?.id ?? syntax.group.text, sizes: sizes))
    guard let group else { return nil }
    var rolling = Rolling(
      group: group.id, size: .literal(1), onFailure: syntax.body.onFailure ?? .stop,
      environment: scope.environment, body: body, origin: origin(syntax.keyword))
    rolling.width = width
    if case .hosts(let count)? = mayFail {
      rolling.mayFail = count
    } else {
      rolling.mayFailShare = mayFail
    }
    if sizes.count == 1, case .hosts(let count) = sizes[0] {
      rolling.size = count
    } else {
      rolling.sizes = sizes
    }
    return .rolling(rolling)
  }

  /// - Parameters:
  ///   - areSeveral: a string or list may hold several sizes.
  ///   - least: the smallest size that it may hold.
  private func lower(_ size: RollingSyntax.Size, areSeveral: Bool = false, least: Int = 1)
    -> BatchSize
  {
    switch size {
    case .percent(let share): return .percent(share)
    case .hosts(let count):
      guard case .name(let name) = count, let symbol = symbols.values[name.text],
        symbol.type == .string || symbol.type == .list || symbol.type == .int && least == 0
      else { return .hosts(valueLowering.count(count)) }
      let value: Value?
      switch symbol.meaning {
      case .literal(let given): value = given
      case .input(let input):
        builder.ask(.sizes(input, areSeveral: areSeveral, least: least))
        value = builder.plan.inputs.first { $0.name == input }?.defaultValue
      case .secret, .group, .output, .item, .joined: return .hosts(valueLowering.count(count))
      }
      _ = symbols.use(name.text)
      if let value,
        let help = LoopInputs.help(forSizes: value, areSeveral: areSeveral, least: least)
      {
        report(
          .outOfRange, "the value of `\(name.text)` is not a number of hosts", name.range,
          help: help)
      }
      return symbol.type == .int ? .hosts(.name(name.text)) : .given(name.text)
    }
  }

  func lower(_ syntax: ForEachSyntax) -> Statement {
    let items = source(of: syntax)
    if position.isInLoop(over: items.variable) {
      report(
        .twoMeanings, "`\(items.name)` is already the variable of an enclosing loop",
        syntax.variable.range, help: "choose another name")
    }
    return .forEach(
      ForEach(
        items: items, onFailure: syntax.body.onFailure ?? .stop, environment: scope.environment,
        body: lower(syntax.body, syntax.keyword, .items(items)), origin: origin(syntax.keyword)))
  }

  private func lower(_ body: BlockSyntax, _ keyword: SourceRange, _ loop: Loop.Source)
    -> [Statement]
  {
    position.within(keyword, loop: loop, continues: body.onFailure == .continue) {
      StatementLowering(scope: scope).statements(of: body)
    }
  }

  private func source(of syntax: ForEachSyntax) -> ItemSource {
    var source = ItemSource(
      variable: scope.filePrefix + syntax.variable.text, list: .literal(.list([])))
    switch syntax.list {
    case .literal(let literal) where !literal.isDamaged:
      source.list = .literal(literal.value)
      requireList(literal.value.type, at: literal.range)
    case .name(let name):
      source.list = .name(name.text)
      source.hostGroup = check(list: name)
    default: break
    }
    return source
  }

  /// For a list with a value per host, returns the group whose current host supplies it.
  private func check(list name: Name) -> GroupID? {
    var hostGroup: GroupID?
    switch symbols.use(name.text)?.kind {
    case .group?:
      report(
        .typeMismatch, "`for` needs a list, but this is a group of hosts", name.range,
        help: "write `rolling \(name.text) by 1`")
      return nil
    case .output(let output)? where output.reference.isByHost:
      for case .batches(let group, [.hosts(.literal(1))]) in position.loops { hostGroup = group }
      guard hostGroup != nil else {
        report(
          .outputByHost, "`\(name.text)` has one value per host, but a loop needs one list",
          name.range,
          help:
            "put the loop in `rolling GROUP by 1 [in parallel]`, or read the list on a `single` group"
        )
        return nil
      }
    default: break
    }
    requireList(
      nameResolver.check(name: name, .init(place: .step, group: hostGroup)), at: name.range)
    return hostGroup
  }

  private func requireList(_ type: ValueType?, at range: SourceRange) {
    guard let type, type != .list else { return }
    report(
      .typeMismatch, "`for` needs a list, but this is \(type.noun)", range,
      help: ForEachSyntax.listHelp)
  }
}
