/// Values, files and secrets.
extension Limits {
  /// A process's environment takes 128 KiB for one string (Linux); 96 leave room for its name.
  package static let valueBytes: Int = 96 << 10
  /// All values together: a quarter of the stack limit is what Linux gives to a new program.
  package static let environmentBytes: Int = 1 << 20
  /// A longer value matches no pattern.
  package static let matchedCharacters: Int = 1000
  package static let inputFileBytes: Int = 1 << 20
  /// In base64, it must fit into one value.
  package static let execInputBytes: Int = 64 << 10
  /// The supervisor cuts an output at the same size.
  package static let outputBytes: Int = 64 << 10
  package static let listItems: Int = 10_000
  /// Of nested loops, multiplied. The message in `Loop` spells it out.
  package static let loopIterations: Int = 1_000_000
  package static let answerCharacters: Int = 1000
  package static let commentCharacters: Int = 1000

  package static let contentFileBytes: Int = 96 << 10
  /// Of a template, and of its result.
  package static let renderedBytes: Int = 512 << 10
  package static let templateFiles: Int = 100
  /// For one host.
  package static let templateSeconds: Int = 20
  /// `plan` compares a larger upload by its checksum.
  package static let uploadDiffBytes: Int = 512 << 10
  /// A host answers with one byte for each, and an answer has at most 64 KiB.
  package static let uploadEntries: Int = 50_000
  package static let downloadMatches: Int = 1000
  /// The most that is read in one request from a file that changes between two.
  package static let changingFileBytes: Int = 16 << 20

  /// Shorter values would match by chance and are refused.
  package static let leastSecretBytes: Int = 4
  package static let handedSecretBytes: Int = 8192
  package static let secretCommandSeconds: Int = 60
  /// The most bytes that references may expand to, in the whole file.
  package static let dotenvExpansionBytes: Int = 16 << 20
  package static let sudoPasswordBytes: Int = 255
}
