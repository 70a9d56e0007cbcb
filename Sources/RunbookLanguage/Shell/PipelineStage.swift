/// The command that the scanner is reading, as a part of its pipeline.
struct PipelineStage {
  /// The offset of the pipeline's first word.
  var start: Int?
  /// Nil for a compound command, and for a name that is quoted or expanded.
  var command: String?
  /// Whether it reads from an earlier stage.
  var isFed: Bool = false

  private static let printers: Set<String> = ["echo", "printf", "yes", "true", ":"]
  private static let filters: Set<String> = [
    "awk", "cat", "cut", "grep", "head", "sed", "sort", "tac", "tail", "tr", "uniq", "wc",
  ]

  /// False if it only prints its arguments, or only filters the text of an earlier stage.
  var canFail: Bool {
    guard let command else { return true }
    return !Self.printers.contains(command) && !(isFed && Self.filters.contains(command))
  }

  var next: PipelineStage { PipelineStage(start: start, isFed: true) }
}
