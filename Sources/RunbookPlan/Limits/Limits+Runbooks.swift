/// Runbooks and inventories.
extension Limits {
  /// Stops the reading of an endless device. The lexer keeps offsets in 32 bits.
  package static let textFileBytes: Int = 64 << 20
  /// The most statements in one plan. Stops nested parts from multiplying without bound.
  package static let statements: Int = 200_000
  /// Of blocks, parts and JSON, which are all read recursively.
  package static let nestingDepth: Int = 64
  /// Nested parts can double an interpolated argument at each level.
  package static let argumentPieces: Int = 1000
  /// The most operators and parentheses in one expression. Keeps it readable and bounds recursion.
  package static let expressionOperators: Int = 100
  /// Far beyond anything sensible and far from overflowing: about 30,000 years in milliseconds.
  package static let integer: Int = 1_000_000_000_000_000
  /// Such text is often passed as one argument, which Linux limits to 128 KiB.
  package static let scriptBytes: Int = 96 << 10
  /// A host's shell receives the whole directory as one line.
  package static let codeDirectoryBytes: Int = 1 << 20
  /// Subdirectories count too, which ends the walk at a loop of symbolic links.
  package static let codeDirectoryEntries: Int = 1000

  package static let groupDepth: Int = 100
  /// The most hosts that the ranges of one file may stand for.
  package static let rangeHosts: Int = 10_000
  package static let titleRows: Int = 20
  /// The most groups and group variables that all hosts together may inherit.
  package static let inheritedItems: Int = 5_000_000
  package static let templateReferences: Int = 32
  package static let inventorySeconds: Int = 120
  /// A local program that prints more is ended as a failure.
  package static let programOutputBytes: Int = 64 << 20
}
