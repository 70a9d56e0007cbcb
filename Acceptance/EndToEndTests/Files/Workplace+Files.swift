import Testing

@testable import Harness

extension Workplace {
  /// Writes the runbook `work`, in which HERE stands for this directory, and requires that the script succeeds.
  ///
  /// The script has its own backups, in `kept`. `ends STATUS WORDS…` runs reprise with its output in `said`, and
  /// `has FILE FORMAT` compares a file with what `printf` prints.
  func expect(_ body: String, _ script: String, sourceLocation: SourceLocation = #_sourceLocation)
    async throws
  {
    try writeRunbook("work", body.replacing("HERE", with: directory))
    let result = try await shell(
      #"""
      exec 2>&1; set -eu; umask 022
      export XDG_STATE_HOME="$PWD/home"; kept=$XDG_STATE_HOME/reprise/kept-files
      ends() {
        wanted=$1 status=0; shift
        "$reprise" "$@" < /dev/null > said 2>&1 || status=$?
        cat said; [ "$status" -eq "$wanted" ] || { echo "exit status $status of $*"; exit 1; }
      }
      has() { printf "$2" | cmp -s - "$1" || { echo "$1 is not $2:"; cat -A "$1"; exit 1; }; }
      \#(script)
      """#)
    #expect(result.status == 0, "\(result.text)", sourceLocation: sourceLocation)
  }
}
