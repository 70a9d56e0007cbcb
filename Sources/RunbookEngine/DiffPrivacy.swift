import RunbookCore

/// Hides the lines of a diff that come from a file which not everyone may read.
///
/// A preview reaches terminals, logs and guests, so it must not be more readable than what it compares. A line that the
/// runbook spells out is no secret, wherever it stands.
struct DiffPrivacy {
  /// Who may read what the added lines come from.
  enum Source {
    case everyone, few
    /// The file itself, or code that may have read anything.
    case likeTheFile

    init(mode: Int?) { self = mode.map(DiffPrivacy.isPrivate) == true ? .few : .everyone }
  }

  let source: Source
  private var spelledOut: Set<Substring> = []

  init(source: Source) { self.source = source }

  /// - Parameter mode: the permissions of the local file, for an `upload`.
  init(of id: TaskID, _ step: Step, uploading mode: Int?, in state: RunState) {
    let texts: [Template]
    switch step.action {
    case .setLine(_, let text, _, _, _)?: (source, texts) = (.likeTheFile, [text])
    case .editLines(_, let edits, _, _)?: (source, texts) = (.likeTheFile, edits.compactMap(\.text))
    case .write(_, .code, _, _)?:
      (source, texts) = (Source(mode: step.sourceMode) == .few ? .few : .likeTheFile, [])
    default: (source, texts) = (Source(mode: mode ?? step.sourceMode), [])
    }
    spelledOut = Set(
      texts.map { Self.bare(state.text($0, for: id, environment: step.environment)[...]) })
  }

  /// A filter can turn a secret into anything, such as its hash. So a template's line is shown only if it comes out the same
  /// with asterisks in the place of the secrets.
  init(_ step: Step, renderedWithMasks text: String?) {
    source = .few
    guard let text, Source(mode: step.sourceMode) == .everyone else { return }
    spelledOut = Set(text.utf8.split(separator: 0x0A).map { Self.bare(Substring($0)) })
  }

  /// - Parameters:
  ///   - oldMode: octal; empty if there is no file yet.
  ///   - newMode: octal.
  func hiding(in lines: [String], oldMode: String, newMode: String) -> [String] {
    func isPrivate(_ mode: String) -> Bool { Int(mode, radix: 8).map(Self.isPrivate) ?? false }
    let hidesOld: Bool = isPrivate(oldMode)
    let hidesNew: Bool =
      source == .few || source == .likeTheFile && (hidesOld || isPrivate(newMode))
    let shown: [String] = lines.map { line in
      guard let sign = line.unicodeScalars.first, sign != "@", sign != "\\",
        sign == "+" ? hidesNew : hidesOld
      else { return line }
      let text: Substring = Self.bare(Substring(line.unicodeScalars.dropFirst()))
      return text.isEmpty || spelledOut.contains(text) ? line : "\(sign)***"
    }
    return shown == lines
      ? lines : shown + ["\\ Lines of a file that others may not read are hidden."]
  }

  private static func isPrivate(_ mode: Int) -> Bool { mode & 0o004 == 0 }

  /// An edit keeps a line's indentation and its ending.
  private static func bare(_ line: Substring) -> Substring {
    let rest: Substring = line.drop(while: \.isWhitespace)
    return rest.dropLast(rest.reversed().prefix(while: \.isWhitespace).count)
  }
}
