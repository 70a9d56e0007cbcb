/// What is shown of long lists and texts.
extension Limits {
  /// Nobody fixes more mistakes in one go. The rest appear once these are fixed.
  package static let diagnostics: Int = 200
  package static let scriptErrorCharacters: Int = 400
  package static let execStreamBytes: Int = 32 << 10
  package static let directoryDiffs: Int = 20
  package static let resultTexts: Int = 50
  package static let laterRuns: Int = 20

  /// The most open runs, and the most others, on one page.
  package static let listedRuns: Int = 100
  package static let failureCards: Int = 20
  package static let hostColumns: Int = 9
  package static let timelineLanes: Int = 10
  package static let stepLogStreams: Int = 1000
  /// Shared equally. Of a stream with more than its share, the end is shown.
  package static let stepLogBytes: Int = 512 << 10
  package static let stepLogLines: Int = 10_000
}
