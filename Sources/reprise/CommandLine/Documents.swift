import Glibc
import RunbookCore
import RunbookSystem

/// Paths of the documentation. `make install` and the package put it under the program's prefix.
enum Documents {
  static let guide = path("guide/README.md")
  static let json = path("json.md")
  static let rehearsing = path("guide/test.md")

  /// The installed documentation directory, or else `docs` of the source tree. `.ci/man` writes the installed
  /// path in both cases.
  private static let directory: String = {
    guard let program = realpath("/proc/self/exe", nil) else { return "docs" }
    defer { free(program) }
    let prefix = Path.directory(of: Path.directory(of: String(cString: program)))
    let installed = Path.join(prefix, "share/doc/reprise")
    return access(installed, F_OK) == 0 ? installed : "docs"
  }()

  private static func path(_ name: String) -> String { Path.join(directory, name) }
}
