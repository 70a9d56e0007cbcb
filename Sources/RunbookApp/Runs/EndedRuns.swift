import Glibc
import RunbookCore
import RunbookSystem

/// Records on this machine which runs have finally ended: a file `ended` in the run's local supervisor
/// directory, even if the run had no local step. `reprise gc` removes it.
///
/// This detects an old copy of the state directory that was restored after the run ended. Runs go by their `nameOnHosts`.
enum EndedRuns {
  private static func directory(of run: String) -> String? {
    let home = Terminal.environment("HOME").map { $0 + "/.local/state" }
    return (Terminal.environment("XDG_STATE_HOME") ?? home).map { $0 + "/reprise/" + run }
  }

  static func has(_ run: String, _ mark: String) -> Bool {
    guard let path = directory(of: run).map({ $0 + "/ended" }),
      let file = try? TextFile.read(path)
    else { return false }
    return file.bytes == Array((mark + "\n").utf8)
  }

  /// Best effort: if the file can't be written, the run's hosts still know that it ended.
  static func add(_ run: String, _ mark: String) {
    guard let directory = directory(of: run) else { return }
    for (position, character) in directory.enumerated() where character == "/" && position > 0 {
      mkdir(String(directory.prefix(position)), 0o700)
    }
    mkdir(directory, 0o700)
    let descriptor = open(directory + "/ended", O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0o600)
    guard descriptor >= 0 else { return }
    let text = Array((mark + "\n").utf8)
    _ = write(descriptor, text, text.count)
    close(descriptor)
  }
}
