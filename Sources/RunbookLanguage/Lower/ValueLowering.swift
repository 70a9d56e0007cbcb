import RunbookPlan

/// Lowers strings, counts and durations.
struct ValueLowering: FilePass {
  let scope: FileScope

  /// The text of a string that must be a literal. Reports an error if it contains a `$name`.
  func plainText(_ string: StringSyntax) -> String? {
    if let literal = string.literal { return literal }
    for case .name(let name) in string.pieces.map(\.content) { _ = symbols.use(name) }
    report(
      .literalNeeded, "variables are not allowed in this string", string.nameRange ?? string.range,
      help: "remove the variable, or write `$$` for a dollar sign")
    return nil
  }

  /// Checks the names in a string and turns it into a template.
  func template(_ string: StringSyntax, _ context: ReadingContext) -> Template {
    var pieces: [Template.Piece] = []
    for piece in string.pieces {
      switch piece.content {
      case .text(let text): pieces.append(.text(text))
      case .name(let name):
        nameResolver.check(name: Name(text: name, range: piece.range), context)
        pieces.append(.name(name))
      }
    }
    return Template(pieces)
  }

  /// A number of at least one.
  func count(_ amount: AmountSyntax) -> Amount {
    checked(amount, .int, help: "write 1 or more")
  }

  /// A duration greater than zero.
  func time(_ amount: AmountSyntax) -> Amount {
    checked(amount, .duration, help: "write a positive duration, such as `30s`")
  }

  private func checked(
    _ amount: AmountSyntax, _ type: ValueType, help: String
  ) -> Amount {
    switch amount {
    case .literal(let literal):
      switch literal.value {
      case .int(let number), .duration(let number):
        if number < 1 {
          report(.outOfRange, "this value must be greater than zero", literal.range, help: help)
        }
        return .literal(number)
      case .string, .bool, .list: return .literal(1)
      }
    case .name(let name):
      guard let symbol = symbols.use(name.text) else {
        if !symbols.isDoubtful(name.text) {
          let inputs = symbols.candidates { $0.type == type }
          report(
            .unknownName, "unknown name `\(name.text)`", name.range,
            help: symbols.suggestionHelp(for: name.text, among: inputs)
              ?? "write \(type.noun), or declare `input \(name.text): \(type.rawValue)`")
        }
        return .literal(1)
      }
      guard case .value(let found) = symbol.kind else {
        report(
          .wrongKind, "`\(name.text)` is \(symbol.noun), not an input", name.range,
          help: "only an input is known when the run starts")
        return .literal(1)
      }
      if found != type, !symbol.isUntyped {
        report(
          .typeMismatch, "`\(name.text)` is \(found.noun), not \(type.noun)", name.range,
          help: "declare it with the type `\(type.rawValue)`")
      } else {
        checkValue(of: symbol, name, help: help)
      }
      return .name(name.text)
    }
  }

  /// Checks that an amount is positive: a literal or default now, an input's value when the run starts.
  private func checkValue(of symbol: Symbol, _ name: Name, help: String) {
    var value: Value?
    switch symbol.meaning {
    case .literal(let given): value = given
    case .input(let input):
      // Check each input once, however often it is used as an amount.
      guard builder.requirePositive(input: input) else { return }
      value = builder.plan.inputs.first { $0.name == input }?.defaultValue
    case .secret, .group, .output, .item, .joined: break
    }
    switch value {
    case .int(let number)?, .duration(let number)?:
      guard number < 1 else { return }
      report(
        .outOfRange, "the value of `\(name.text)` must be greater than zero", name.range, help: help
      )
    case .string?, .bool?, .list?, nil: return
    }
  }
}
