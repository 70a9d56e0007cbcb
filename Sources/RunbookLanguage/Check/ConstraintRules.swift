import RunbookPlan

/// Checks the `in`, `matching`, `from` and `to` of an input against its type, each other and its default.
struct ConstraintRules: FilePass {
  let scope: FileScope

  func constraint(of input: InputSyntax, _ type: ValueType) -> InputConstraint? {
    var constraint = InputConstraint()
    constraint.access = input.access
    if let list = limit("in", of: input, type, for: [.string, .list, .int], as: .list) {
      constraint.choices = choices(list, type)
    }
    if let text = limit("matching", of: input, type, for: [.string, .list], as: .string) {
      constraint.pattern = pattern(text)
    }
    constraint.least = limit("from", of: input, type, for: [.int, .duration], as: type)?.value
    if let most = limit("to", of: input, type, for: [.int, .duration], as: type) {
      if constraint.allows(most.value) || constraint.choices != nil {
        constraint.most = most.value
      } else {
        report(
          .badConstraint, "this range is empty", most.range,
          help: "`to` must not be less than `from`")
      }
    }
    if let value = input.defaultValue, value.value.type == type,
      !value.value.environmentText.isEmpty,
      !constraint.allows(value.value)
    {
      report(
        .badConstraint, "the default is not allowed", value.range,
        help: "it must be \(constraint.rule ?? "")")
    }
    return constraint == InputConstraint() ? nil : constraint
  }

  /// - Parameters:
  ///   - types: the types of input that take the option.
  ///   - wanted: the type of the option's value.
  private func limit(
    _ word: String, of input: InputSyntax, _ type: ValueType, for types: [ValueType],
    as wanted: ValueType
  ) -> LiteralSyntax? {
    guard let literal = input.limits[word], !literal.isDamaged else { return nil }
    if !types.contains(type) {
      report(
        .badConstraint, "`\(word)` does not apply to \(type.noun)", literal.range,
        help: "it applies to the types " + types.map { "`\($0.rawValue)`" }.joined(separator: ", "))
    } else if literal.value.type != wanted {
      report(
        .typeMismatch, "`\(word)` needs \(wanted.noun), not \(literal.value.type.noun)",
        literal.range,
        help: wanted.literalHelp)
    } else {
      return literal
    }
    return nil
  }

  private func choices(_ literal: LiteralSyntax, _ type: ValueType) -> [String]? {
    guard case .list(let items) = literal.value, !items.isEmpty else {
      report(
        .badConstraint, "there is nothing to choose from", literal.range,
        help: "list the allowed values")
      return nil
    }
    if type == .int, let other = items.first(where: { Int($0).map(String.init) != $0 }) {
      report(
        .badConstraint, "`\(other)` is not a number", literal.range,
        help: "write choices such as `[\"15\", \"16\"]`")
      return nil
    }
    return items
  }

  private func pattern(_ literal: LiteralSyntax) -> String? {
    do {
      _ = try InputPattern(literal.value.environmentText)
      return literal.value.environmentText
    } catch {
      report(.badConstraint, error.summary, literal.range, help: error.help)
      return nil
    }
  }
}
