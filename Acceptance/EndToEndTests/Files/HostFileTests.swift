import Foundation
import Glibc
import Testing

@testable import Harness

/// The scripts that care for files on hosts, run by themselves in each shell that hosts have: at moments that no
/// run meets twice.
@Suite("Scripts for files on hosts")
struct HostFileTests {
  private static let shells = ["sh", "bash", "busybox sh"].filter {
    system("\($0) -c : 2>/dev/null") == 0
  }

  /// What the code prints behind the scripts, in a directory of its own; `as` is the user.
  private func run(
    _ scripts: String, _ shell: String, as user: String = "root", _ code: String
  ) async throws -> String {
    let place = try Workplace()
    let actions = Repository.root + "/Sources/Resources/Actions"
    try place.write(
      "code",
      """
      reprise_run=r1 reprise_mark=m1 reprise_key=t1 reprise_mode= reprise_owner= reprise_closed= reprise_done= reprise_to=
      export XDG_STATE_HOME="$PWD/state"
      content() { echo new; }
      \(code)
      """)
    let start = user == "root" ? "sh -c" : "su -s /bin/sh \(user) -c"
    let result = try await place.shell(
      """
      for name in \(scripts); do cat \(actions)/$name.sh; done > all; cat code >> all
      mkdir state app; chmod 755 . all; chmod 777 state app
      \(start) '\(shell) -eu ./all' 2>&1
      """)
    return result.text
  }

  /// bash runs a trap for the end at a signal too, wherever it is by then.
  @Test(arguments: shells)
  func aSignalAtTheEndOfAWriteRemovesNothing(_ shell: String) async throws {
    let text = try await run(
      "files acl inode history write plain edit compare undo", shell,
      #"""
      echo old > app/other; echo old > app/.hidden
      exec 2> said
      (
        rmdir() { command rmdir "$@"; sh -c 'kill -s TERM "$PPID"'; }
        reprise_path=$PWD/app/file
        reprise_write
      ) || :
      ls -A app
      """#)
    #expect(text == ".hidden\nfile\nother\n")
  }

  /// Whoever owns a directory can put a link in the place of what root makes there.
  @Test(arguments: shells)
  func aLinkInThePlaceOfAClosedDirectoryIsNotFollowed(_ shell: String) async throws {
    let text = try await run(
      "files acl inode history write plain edit compare undo", shell,
      #"""
      mkdir -m 700 victim; echo precious > victim/file; victim=$PWD/victim
      mkdir() {
        command mkdir "$@"
        for made; do :; done
        case $PWD/$made in */app/./.reprise-*) rmdir "$made"; ln -s "$victim" "$made" ;; esac
      }
      reprise_path=$PWD/app/file
      (reprise_write) 2> said || echo "$?"
      grep -c 'another user has replaced' said
      ls -A victim
      """#)
    #expect(text == "77\n1\nfile\n")
  }

  /// A name is that file alone, a pattern takes no file twice, and what others need stays.
  @Test(arguments: shells)
  func stashTakesWhatIsMeant(_ shell: String) async throws {
    let text = try await run(
      "files login carry stash", shell,
      #"""
      cd app; touch env .env ..data; mkdir -p .reprise-stash/old .local/state/reprise own/reprise; cd ..
      XDG_STATE_HOME=$PWD/app/own host=h reprise_owed=apply
      for pattern in none env '.*' '*'; do
        reprise_mark=$pattern reprise_globs=$PWD/app/$pattern reprise_done=
        (reprise_stash) > said
        grep -o 'moved [0-9]*\|nothing to move\|[.a-z]* was not moved' said
        [ "$pattern" != none ] || ls "$XDG_STATE_HOME/reprise/kept-files"
        reprise_done=yes
        (reprise_unstash) > said
      done
      ls -A app | wc -l | tr -d ' '
      """#)
    // Nothing was moved: nothing is there to be applied.
    #expect(
      text == """
        nothing to move
        r1
        moved 1
        moved 2
        .local was not moved
        moved 3
        .local was not moved
        6

        """)
  }

  /// The note of what is to be applied is a path: nothing else is removed, and none is left.
  @Test(arguments: shells)
  func aRollbackLeavesNoNoteOfItsApply(_ shell: String) async throws {
    let text = try await run(
      "files acl inode history write plain edit compare undo", shell,
      #"""
      cd app; echo old > file; echo mine > undone
      host=h reprise_owed=$reprise_mark reprise_path=$PWD/file
      applying() { echo applied; }
      for call in reprise_write reprise_undo_write; do
        ($call) > ../said
        reprise_apply
        reprise_done=yes
      done
      cat file undone; ls -A "$XDG_STATE_HOME"
      """#)
    #expect(text == "applied\napplied\nold\nmine\n")
  }

  /// BusyBox has no fractions of a second, and some languages a comma before them.
  @Test(arguments: shells)
  func aTimeIsReadHoweverItIsPrinted(_ shell: String) async throws {
    let text = try await run(
      "files", shell,
      #"""
      _asked=1700000005000 reprise_idle=6000:4000
      for time in 1700000000.123456789 1700000000,123456789 1700000000; do
        stat() { case $2 in %.9Y) echo "$time" ;; *) echo 1700000000 ;; esac; }
        reprise_is_of_run Y file && echo "$_at"
      done
      """#)
    #expect(text == "1700000000123\n1700000000123\n1700000000000\n")
  }

  @Test(.enabled(if: getuid() == 0, "needs root"), arguments: shells)
  func aUserWritesTheirReadOnlyFilesAndNoneTheyCanNotRead(_ shell: String) async throws {
    let text = try await run(
      "files acl inode history write plain edit compare undo upload", shell, as: "nobody",
      #"""
      reprise_verify() { :; }
      reprise_path=$PWD/app/file reprise_mode=0400
      content() { echo first; }
      (reprise_write) > state/said
      reprise_mode=
      content() { echo second; }
      (reprise_write) > state/said
      cat app/file; ls -l app/file | cut -c 1-10
      chmod 0 app/file
      reprise_size=7 reprise_sha256=none
      (reprise_upload) 2>&1 | sed 's/.*app/app/'
      """#)
    #expect(text == "second\n-r--------\napp/file can't be read\n")
  }

  @Test(arguments: ["", "openssl() { return 1; }"])
  func aLargeUploadIsVerifiedWithOrWithoutOpenSSL(_ tool: String) async throws {
    let text = try await run(
      "files acl inode history write plain edit compare undo upload", "sh",
      #"""
      \#(tool)
      content() { cat; }
      reprise_path=$PWD/app/file reprise_local=big reprise_size=8000000
      reprise_sha256=$(head -c 8000000 /dev/zero | sha256sum | cut -c 1-64)
      yes | head -c 8000000 | reprise_upload 2> state/said || echo "$? $(ls -A app)"
      head -c 8000000 /dev/zero | reprise_upload > state/said
      wc -c < app/file
      """#)
    #expect(text == "74 \n8000000\n")
  }

  @Test(arguments: shells)
  func reportsThatAreWrittenAtTheSameTimeKeepAllSections(_ shell: String) async throws {
    let text = try await run(
      "files acl inode report", shell,
      #"""
      echo mine > app/report
      # Another run is faster.
      reprise_sync() {
        [ -e ../../other ] || echo theirs >> ../report
        : > ../../other
      }
      reprise_report_path=app/report reprise_report_section=one reprise_report=text
      test "$(reprise_report_write)" = "$PWD/app/report"
      cat app/report; ls -A app
      """#)
    #expect(
      text == """
        mine
        theirs

        <!-- reprise: begin one -->
        text
        <!-- reprise: end one -->
        report

        """)
  }

  @Test(arguments: shells)
  func stateIsFoundBelowANameWithABlank(_ shell: String) async throws {
    let text = try await run(
      "files left", shell,
      #"""
      XDG_STATE_HOME="$PWD/a home" REPRISE_STATE_FALLBACKS=
      mkdir -p "$XDG_STATE_HOME/reprise/r1"
      reprise_list_left | cut -s -f 1
      """#)
    #expect(text == "r1\n")
  }

  /// Code with an interpreter of its own lies in a file, whose name is nobody's value.
  @Test(.timeLimit(.minutes(1)))
  func codeWithAnInterpreterReadsAnInputCalledCode() async throws {
    let place = try Workplace()
    try place.writeRunbook(
      "work",
      """
        input code = "mine"
        step one {
          write "\(place.directory)/file" {
            content ```
              #!/bin/sh
              echo "$code"
            ```
          }
        }
      """)
    let done = try await place.reprise("run", "work")
    #expect(done.status == 0, "\(done.text) \(done.errorText)")
    #expect(try await place.shell("cat file").text == "mine\n")
  }
}
