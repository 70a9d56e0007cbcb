import RunbookCore
import RunbookLanguage

/// A `.env` file. The format has no specification, so it is read both as `sh` and as python-dotenv
/// read it. Nothing in it is executed, and no message contains any part of a value.
package enum EnvironmentFile {
  package enum Lookup: Equatable, Sendable {
    case missing
    case value(String, warning: String? = nil)
    case refused(String)
  }

  /// The last assignment to a key.
  struct Assignment {
    /// Nil if it can't be determined.
    var value: String?
    var line: Int
  }

  /// If the two readings differ, the one that keeps the value as written is used, with a warning.
  package static func lookUp(
    _ key: String, in bytes: [UInt8], environment: @escaping (String) -> String?
  ) -> Lookup {
    let text = String(decoding: SavedText.normalized(bytes), as: UTF8.self)
    let shell = ShellAssignments(text, environment: environment).assignments[key]
    let dotenv = DotenvAssignments(text, environment: environment).entries[key]
    guard let line = [shell?.line, dotenv?.assignment.line].compactMap(\.self).max() else {
      return .missing
    }
    let (byShell, byDotenv) = (shell?.value, dotenv?.assignment.value)
    let subject = "\(key) in line \(line)"
    guard let any = byDotenv ?? byShell else {
      return .refused("\(subject) has unbalanced quotes, or can't be expanded")
    }
    if any.contains("\u{FFFD}") { return .refused("\(subject) is not valid UTF-8") }
    if byShell == byDotenv {
      return dotenv?.hasUnsetReference == true
        ? .refused("\(subject) refers to an unset variable") : .value(any)
    }
    let difference = "sh and python-dotenv read \(subject) differently (\(cause(dotenv?.source)))"
    if let byShell, shell?.line == line,
      byShell == dotenv?.literal || byDotenv == nil && !byShell.contains("\n")
    {
      return .value(byShell, warning: difference + "; using the value of sh")
    }
    if let byDotenv, dotenv?.assignment.line == line, byDotenv == dotenv?.literal {
      return .value(byDotenv, warning: difference + "; using the value of python-dotenv")
    }
    return .refused(difference)
  }

  private static func cause(_ source: String?) -> String {
    guard let source else { return "quoting" }
    if source.contains(where: "$`".contains) { return "expansion" }
    if source.contains("\\") { return "backslashes" }
    return "spaces, quotes or shell operators"
  }
}
