import Glibc
import RunbookCore
import RunbookLanguage
import RunbookSystem

extension Provenance {
  /// Nil for a built-in runbook, and if git knows no commit for its directory.
  ///
  /// It counts as modified if any tracked file of the repository has changed, or if it is made of a file that git does not watch.
  /// Other untracked files, such as reports and build products, don't count.
  package init?(of loaded: RunbookDirectory.Loaded) {
    let file = loaded.plan.origin.file
    let directory = Path.absolute(Path.directory(of: file))
    guard BuiltInRunbooks.file(file) == nil, let repository = WorkTree(around: directory),
      // A repository's settings can make git run programs. Whoever owns the runbook can run them anyway.
      [0, geteuid(), DefaultPlaces.owner(of: file)].contains(
        DefaultPlaces.owner(of: Path.join(repository.root, ".git")))
    else { return nil }
    let sources = Set(loaded.sources.map { Path.absolute($0.name) }).union([Path.whole(file)])
    let inside = sources.filter { $0.hasPrefix(Path.join(repository.root, "")) }
    let status = repository.ask(
      [
        "status", "--porcelain=v2", "--branch", "--no-ahead-behind", "-uno",
        "--ignore-submodules=untracked",
      ])
    guard let commit = status.first?.wholeMatch(of: /# branch\.oid ([0-9a-f]{40,64})/)?.1 else {
      return nil
    }
    let isClean =
      status.allSatisfy { $0.hasPrefix("#") }
      && repository.ask(["ls-files", "-v", "--recurse-submodules", "--"] + inside).count {
        $0.hasPrefix("H ")
      }
        == sources.count
    self.init(commit: String(commit), isModified: !isClean)
  }
}

/// A git work tree.
struct WorkTree {
  let root: String

  /// - Parameter directory: an absolute path.
  init?(around directory: String) {
    var directory = directory
    while !TextFile.exists(directory + "/.git") {
      if directory.isEmpty || directory == "/" { return nil }
      directory = Path.directory(of: directory)
    }
    root = directory
  }

  /// The lines that git prints; none if it fails.
  fileprivate func ask(_ words: [String]) -> [Substring] {
    // In a git hook these variables would select another repository. Naming ours also admits one that belongs to root.
    let git: [String] = [
      "-u", "GIT_INDEX_FILE", "GIT_DIR=" + Path.join(root, ".git"), "GIT_WORK_TREE=" + root, "git",
      "-C", root,
      "--no-optional-locks", "--literal-pathspecs", "-c", "core.fsmonitor=false",
    ]
    guard let answer = try? Program.run("env", git + words), answer.exitStatus == 0 else {
      return []
    }
    return answer.lines
  }
}
