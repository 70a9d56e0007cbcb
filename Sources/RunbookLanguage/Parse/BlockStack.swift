import RunbookPlan

/// The blocks that are open at the cursor.
final class BlockStack {
  /// Outermost first.
  private(set) var open: [OpenBlock] = []
  /// The first block whose `}` is indented less than its opening line.
  private var suspect: OpenBlock?

  /// The block to blame for a missing `}`.
  var unclosed: OpenBlock? { suspect ?? open.last }

  func push(_ block: OpenBlock) { open.append(block) }

  func pop() { open.removeLast() }

  func suspectInnermost() { suspect = suspect ?? open.last }
}

struct OpenBlock {
  var brace: SourceRange
  var title: BlockTitle
  var shown: String { title.shown }
}

/// The name of a block in diagnostics. The string is built only when it is needed.
struct BlockTitle: ExpressibleByStringInterpolation {
  var what: String
  var name: String?

  init(stringLiteral what: String) { self.what = what }

  init(_ what: String, _ name: String) {
    self.what = what
    self.name = name
  }

  var shown: String { name.map { "\(what) `\($0)`" } ?? what }
}
