import RunbookPlan

/// Checks the types of an expression while lowering it.
struct TypeChecker: FilePass {
  let scope: FileScope

  /// Lowers an expression that must be true or false. Returns nil after an error.
  func condition(_ syntax: ExpressionSyntax, _ context: ReadingContext) -> Expression? {
    guard let (expression, type) = lower(syntax, context) else { return nil }
    return isTruth(type, syntax) ? expression : nil
  }

  private typealias Typed = (expression: Expression, type: ValueType)

  private func isTruth(_ type: ValueType, _ syntax: ExpressionSyntax) -> Bool {
    if type == .bool { return true }
    var name = "…"
    if case .name(let written) = syntax { name = written.text }
    report(
      .notACondition, "a condition must be a boolean, but this is \(type.noun)", syntax.range,
      help: "compare it: `\(name) == \(example(type))`")
    return false
  }

  private func example(_ type: ValueType) -> String {
    switch type {
    case .string: "\"…\""
    case .int: "1"
    case .bool: "true"
    case .duration: "30s"
    case .list: "[]"
    }
  }

  private func lower(_ syntax: ExpressionSyntax, _ context: ReadingContext) -> Typed? {
    switch syntax {
    case .literal(let literal):
      return literal.isDamaged ? nil : (.literal(literal.value), literal.value.type)
    case .name(let name): return self.name(name, context)
    case .not(let operand, _):
      guard let (inner, type) = lower(operand, context), isTruth(type, operand) else { return nil }
      return (.not(inner), .bool)
    case .parentheses(let inner, _): return lower(inner, context)
    case .damaged: return nil
    case .binary(let operation, let left, let right, _):
      let first = lower(left, context)
      let second = lower(right, context)
      guard let first, let second, fits(operation, left, first.type, right, second.type)
      else { return nil }
      return (join(operation, first.expression, second.expression), .bool)
    }
  }

  private func name(_ name: Name, _ context: ReadingContext) -> Typed? {
    let isOfEngine = name.text == "host" || name.text.hasPrefix("host_")
    let isColumn =
      context.place == .hosts && symbols.values[name.text] == nil && !isOfEngine
    guard context.place == .inventory || isColumn else {
      return nameResolver.check(name: name, context).map { (.name(name.text), $0) }
    }
    // In `where` a name is an input or a column. The columns are not known until the inventory is read.
    if let symbol = symbols.values[name.text], case .value(let type) = symbol.kind,
      symbol.meaning != .item(scope.filePrefix + name.text)
    {
      _ = symbols.use(name.text)
      guard availabilityRules.check(name.text, at: name.range, isBeforeRun: true) else {
        return nil
      }
      return symbol.isUntyped ? nil : (.name(name.text), type)
    }
    // It may be an input whose declaration could not be parsed.
    if symbols.isDoubtful(name.text) { return nil }
    let cleaned = Inventory.cleaned(name.text)
    if cleaned != name.text {
      report(
        .unknownColumn, "unknown column `\(name.text)`", name.range,
        help: "column names are normalized to lower case and `_`: `\(cleaned)`")
      return nil
    }
    if isColumn { builder.ask(.column(name.text, origin(name.range))) }
    return (.column(name.text), .string)
  }

  /// Whether the operand types suit the operator. Reports a mismatch.
  private func fits(
    _ operation: ExpressionSyntax.Operator, _ left: ExpressionSyntax, _ first: ValueType,
    _ right: ExpressionSyntax, _ second: ValueType
  ) -> Bool {
    switch operation {
    case .and, .or:
      let isFirst = isTruth(first, left)
      return isTruth(second, right) && isFirst
    case .isWordOf:
      if first == .string, second == .list { return true }
      guard first == .string, second == .string else {
        let (side, type) = first == .string ? (right, second) : (left, first)
        report(
          .typeMismatch, "`in` looks for a word in a string, but this is \(type.noun)",
          side.range, help: "compare with `==`, or write a string")
        return false
      }
    case .equal, .unequal: break
    case .less, .lessOrEqual, .greater, .greaterOrEqual:
      guard isOrdered(first), isOrdered(second) else {
        let (side, type) = isOrdered(first) ? (right, second) : (left, first)
        report(
          .typeMismatch,
          "`\(operation.rawValue)` compares numbers or durations, but this is " + type.noun,
          side.range, help: "declare it as `int` or `duration`, or compare with `==`")
        return false
      }
    }
    if first == second { return true }
    report(
      .typeMismatch, "\(first.noun) can't be compared with \(second.noun)", right.range,
      help: mismatchHelp(first))
    return false
  }

  private func isOrdered(_ type: ValueType) -> Bool { type == .int || type == .duration }

  private func join(
    _ operation: ExpressionSyntax.Operator, _ left: Expression, _ right: Expression
  ) -> Expression {
    switch operation {
    case .and: .and(left, right)
    case .or: .or(left, right)
    case .equal: .compare(.equal, left, right)
    case .unequal: .compare(.unequal, left, right)
    case .less: .compare(.less, left, right)
    case .lessOrEqual: .compare(.lessOrEqual, left, right)
    case .greater: .compare(.greater, left, right)
    case .greaterOrEqual: .compare(.greaterOrEqual, left, right)
    case .isWordOf: .compare(.isWordOf, left, right)
    }
  }

  private func mismatchHelp(_ type: ValueType) -> String {
    "both sides must have the same type; \(type.literalHelp)"
  }
}

extension ValueType {
  var noun: String {
    switch self {
    case .string: "a string"
    case .int: "a number"
    case .bool: "a boolean"
    case .duration: "a duration"
    case .list: "a list"
    }
  }

  var literalHelp: String {
    switch self {
    case .string: "put text in double quotes"
    case .list: "write `[\"a\", \"b\"]`"
    case .int: "write an integer without a unit"
    case .bool: "write `true` or `false`"
    case .duration: "write a number with a unit: `500ms`, `30s`, `5m`, `2h`"
    }
  }
}
