import Glibc
import RunbookCore
import RunbookReport
import RunbookSystem

/// Where runbooks are and where runs are kept, unless an option or a variable says otherwise.
///
/// `runbooks/` and `state/` are siblings, found by searching upwards from the current directory as git does.
/// So an operator who takes over finds the runs from any subdirectory. If there is no such directory, runs
/// are kept in the user's state directory.
package enum DefaultPlaces {
  package static var runbooks: String { ServiceConfiguration.current?.runbooks ?? nearestRunbooks }

  private static let nearestRunbooks: String =
    nearest(hasRunbooks).map { Path.join($0, "runbooks") }
    ?? (BuiltInRunbooks.isEmpty ? "runbooks" : BuiltInRunbooks.directory)

  /// `runbooks` as an absolute path.
  package static var wholeRunbooks: String { Path.absolute(runbooks) }

  package static let state =
    nearest { directory in
      // Runs of a single file, `run ./x.runbook`, may be in a state/ that has no runbooks/ beside it.
      hasRunbooks(directory) || isTrusted("state/reprise.sqlite", in: directory)
    }.map { Path.join($0, "state") } ?? userState

  /// A sibling of the directory `reprise`, which the supervisor uses on this machine as on every host.
  static var userState: String {
    let home = Terminal.environment("HOME") ?? "."
    return Path.join(
      Terminal.environment("XDG_STATE_HOME") ?? home + "/.local/state", "reprise-runs")
  }

  /// Creates the missing part of a path, for this user alone.
  static func makePrivate(_ directory: String) {
    var path = ""
    for part in directory.split(separator: "/", omittingEmptySubsequences: false) {
      path += part + "/"
      mkdir(path, 0o700)
    }
  }

  /// Advice for an operator who finds no runs. A new `runbooks/` hides the runs that began without one.
  package static func whereOtherRunsAre(than directory: String) -> String {
    directory != userState && TextFile.exists(Path.join(userState, "reprise.sqlite"))
      ? "--state " + Commands.quoted(userState) : "--state DIR"
  }

  /// The first of `.`, `..`, `../..`, up to the root, of which `condition` holds.
  private static func nearest(_ condition: (String) -> Bool) -> String? {
    var directory = "."
    for _ in 0...Path.absolute(".").split(separator: "/").count {
      if condition(directory) { return directory }
      directory = directory == "." ? ".." : directory + "/.."
    }
    return nil
  }

  private static func hasRunbooks(_ directory: String) -> Bool {
    isTrusted("runbooks", in: directory)
      && !TextFile.runbooks(in: Path.join(directory, "runbooks")).isEmpty
  }

  /// Whether the entry exists and can be trusted. Above the current directory it must belong to
  /// root, this user or the owner of the current directory, so that a stranger's `/tmp/runbooks`
  /// is not run from `/tmp/mine`.
  private static func isTrusted(_ name: String, in directory: String) -> Bool {
    guard let owner = owner(of: Path.join(directory, name)) else { return false }
    return directory == "." || [0, geteuid(), self.owner(of: ".")].contains(owner)
  }

  static func owner(of path: String) -> uid_t? {
    var facts = stat()
    return stat(path, &facts) == 0 ? facts.st_uid : nil
  }
}
