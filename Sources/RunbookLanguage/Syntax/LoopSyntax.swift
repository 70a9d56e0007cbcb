import RunbookPlan

struct RollingSyntax {
  enum Size {
    case hosts(AmountSyntax)
    case percent(Int)
  }
  var keyword: SourceRange
  var group: Name
  var sizes: [Size]
  /// `in parallel [up to N]`
  var width: Size?
  var body: BlockSyntax
}

struct ForEachSyntax {
  static let listHelp: String = "write `[\"a\", \"b\"]`, or name an input or output of type `list`"

  var keyword: SourceRange
  var variable: Name
  /// A literal or a name.
  var list: ExpressionSyntax
  var body: BlockSyntax
}
