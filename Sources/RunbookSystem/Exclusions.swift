import Glibc

/// Decides which entries of a directory an `upload` leaves out. The patterns are read like those of `.gitignore`.
struct Exclusions {
  private struct Rule {
    var components: [String]
    var isForDirectories: Bool
    /// It begins with `!`.
    var keeps: Bool
  }

  /// In a worktree or a submodule, `.git` is a file.
  private static let versionControl: [String] = [
    ".git", ".hg/", ".svn/", ".bzr/", ".jj/", ".pijul/", "_darcs/", "CVS/",
  ]

  private let rules: [Rule]

  init(_ patterns: [String]) {
    rules = (Self.versionControl + patterns).map { written in
      let pattern: Substring = written.dropFirst(written.hasPrefix("!") ? 1 : 0)
      let components: [String] = pattern.split(separator: "/").map(String.init)
      let isAnchored: Bool = pattern.dropLast().contains("/")
      return Rule(
        components: (isAnchored ? [] : ["**"]) + components.filter { $0 != "." },
        isForDirectories: pattern.hasSuffix("/"), keeps: written.hasPrefix("!"))
    }
  }

  /// - Parameter path: relative to the uploaded directory.
  func contain(_ path: String, isDirectory: Bool) -> Bool {
    let names: [String] = path.utf8.split(separator: UInt8(ascii: "/")).map {
      String(Substring($0))
    }
    let rule: Rule? = rules.last {
      (isDirectory || !$0.isForDirectories) && Self.match($0.components[...], names[...])
    }
    return rule?.keeps == false
  }

  private static func match(_ pattern: ArraySlice<String>, _ names: ArraySlice<String>) -> Bool {
    guard let first = pattern.first, let name = names.first else {
      return pattern.isEmpty && names.isEmpty
    }
    if first == "**" {
      return pattern.count == 1
        || names.indices.contains { match(pattern.dropFirst(), names[$0...]) }
    }
    return fnmatch(first, name, 0) == 0 && match(pattern.dropFirst(), names.dropFirst())
  }
}
