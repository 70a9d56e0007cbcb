/// zsh's `fc` and `history` print a line break as `\n`, exactly like a typed backslash and `n`.
enum ZshListing {
  /// Whether the line has a `\n` outside quotes, which nobody types.
  static func hasLineBreak(_ line: String) -> Bool { !breaks(in: line).isEmpty }

  /// The command as it was typed; nil if that is ambiguous.
  ///
  /// - Parameter isZsh: whether zsh is known to have printed it, so that even a quoted `\n` is suspect.
  static func restored(_ line: String, isZsh: Bool) -> String? {
    guard !line.contains("\n"), line.contains("\\n") else { return line }
    let breaks = breaks(in: line)
    guard let first = breaks.first else {
      // For printf both readings give the same result.
      return isZsh && !line.hasPrefix("printf ") ? nil : line
    }
    guard breaks.count == line.ranges(of: "\\n").count, isZsh || !line.contains("\\\\n"),
      isZsh || ShellLines.isOpen(String(line.prefix(first)))
    else { return nil }
    return line.replacing("\\n", with: "\n")
  }

  /// The offsets of the unquoted `\n`, including those that continue a line.
  private static func breaks(in line: String) -> [Int] {
    guard line.contains("\\n") else { return [] }
    let marked = line.replacing(" \\\\n", with: "  \n ").replacing("\\\\", with: "__")
      .replacing("\\n", with: "\n ")
    return TypedShell.outer(marked).enumerated().filter { $0.element == "\n" }.map(\.offset)
  }
}
