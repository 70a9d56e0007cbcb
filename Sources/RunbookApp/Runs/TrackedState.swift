import RunbookCore
import RunbookEngine
import RunbookSystem

/// Refuses a journal that came with a git repository: `resume` would run what the author of some
/// commit wrote into it.
@MainActor enum TrackedState {
  private static var cleared: Set<String> = []

  static func refuse(_ directory: String) throws(JournalError) {
    guard !cleared.contains(directory), WorkTree(around: Path.absolute(directory)) != nil else { return }
    // In a git hook these variables would select another repository. `core.fsmonitor` could run any program.
    let variables = ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"].flatMap { ["-u", $0] }
    let question = [
      "git", "-C", directory, "-c", "core.fsmonitor=false", "ls-files", "reprise.sqlite*",
    ]
    // If git is not installed, nothing was cloned here.
    if let answer = try? Program.run("env", variables + question), !answer.output.isEmpty {
      throw .tracked(path: Path.join(directory, "reprise.sqlite"))
    }
    cleared.insert(directory)
  }
}
