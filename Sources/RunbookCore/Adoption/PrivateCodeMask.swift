/// Hides the code of private files in the difference between two plans.
///
/// The difference is found first, so that a file's permissions alone change no step.
struct PrivateCodeMask {
  /// The longest first, since one may contain another.
  private let texts: [[UInt8]]
  private let shellLines: Set<String>
  /// A plan of an earlier release does not say which of its files were private.
  private let isOldUnmarked: Bool

  init(from old: Plan, to new: Plan) {
    let shells: [[String]] = [old, new].map { $0.environments.flatMap(\.privateShellTexts) }
    let codes: [[String]] = [old, new].map { $0.privateCodes.map(\.text) }
    let all: Set<String> = Set((shells + codes).joined())
    texts = all.map { Array($0.utf8) }.filter { !$0.isEmpty }.sorted {
      $0.count == $1.count ? $0.lexicographicallyPrecedes($1) : $0.count > $1.count
    }
    shellLines = Set(shells.joined().flatMap(Self.lines))
    isOldUnmarked = shells[0].isEmpty && codes[0].isEmpty
  }

  func callAsFunction(_ part: PlanDifference.Part) -> PlanDifference.Part {
    if texts.isEmpty { return part }
    var shown: PlanDifference.Part = part
    shown.before = part.before.map { hiding(in: $0, isShell: part.name == "shell") }
    shown.after = part.after.map { hiding(in: $0, isShell: part.name == "shell") }
    if isOldUnmarked, let after = shown.after, after != part.after {
      let kept: Set<String> = Set(Self.lines(of: after))
      shown.before = shown.before.map { Self.hidingLines(of: $0) { !kept.contains($0) } }
    }
    if part.before != part.after, shown.before == shown.after { shown.after? += " (changed)" }
    return shown
  }

  /// A step is described with only those lines of the `shell` declarations that bear on it.
  private func hiding(in text: String, isShell: Bool) -> String {
    if isShell { return Self.hidingLines(of: text) { shellLines.contains($0) } }
    var bytes: [UInt8] = Array(text.utf8)
    for hidden in texts { bytes.replace(hidden, with: PrivateCode.mask.utf8) }
    return String(decoding: bytes, as: UTF8.self)
  }

  /// Hidden lines that follow each other get one mask.
  private static func hidingLines(of text: String, where isHidden: (String) -> Bool) -> String {
    var shown: [String] = []
    for line in lines(of: text) {
      if line.isEmpty ? shown.last != PrivateCode.mask : !isHidden(line) {
        shown.append(line)
      } else if shown.last != PrivateCode.mask {
        shown.append(PrivateCode.mask)
      }
    }
    return shown.joined(separator: "\n")
  }

  private static func lines(of text: String) -> [String] {
    text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false).map {
      String(decoding: $0, as: UTF8.self)
    }
  }
}
