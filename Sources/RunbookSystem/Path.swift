import Glibc

/// Path operations that keep the user's spelling, so that messages show paths as they were written.
package enum Path {
  /// The part before the last slash; "" for a bare name.
  package static func directory(of path: String) -> String {
    guard let slash = path.lastIndex(of: "/") else { return "" }
    return slash == path.startIndex ? "/" : String(path[..<slash])
  }

  package static func name(of path: String) -> String {
    path.split(separator: "/").last.map(String.init) ?? path
  }

  /// The absolute path of a directory, with symbolic links resolved; unchanged if it does not exist.
  package static func absolute(_ directory: String) -> String {
    guard let real = realpath(directory.isEmpty ? "." : directory, nil) else { return directory }
    defer { free(real) }
    return String(cString: real)
  }

  /// The absolute path of a file. A path that begins with `~` is left for its consumer to expand.
  package static func whole(_ path: String) -> String {
    if path.hasPrefix("~") { return path }
    // A shell completes the name of a directory with a slash.
    var bare = path
    while bare != "/", bare.hasSuffix("/") { bare.removeLast() }
    return join(absolute(directory(of: bare)), name(of: bare))
  }

  /// Resolves `name` relative to `directory`.
  package static func join(_ directory: String, _ name: String) -> String {
    if name.hasPrefix("/") || directory.isEmpty || directory == "." { return name }
    return directory.hasSuffix("/") ? directory + name : directory + "/" + name
  }
}
