import Testing

@testable import Harness

@Suite("A write that is killed after it has made its record")
struct KilledWriteTests {
  /// `arm PATTERN` kills the next action that runs `mv` with such arguments.
  private static let fuse = #"""
    mkdir bin; echo old > f; : > armed
    cat > bin/mv << END
    #!/bin/sh
    case "\$*" in \$(cat $PWD/armed)) : > $PWD/armed; kill -9 0 ;; esac
    exec /bin/mv "\$@"
    END
    chmod +x bin/mv; PATH=$PWD/bin:$PATH
    arm() { echo "$1" > armed; }
    ends 75 run work; arm '* ./f*'; ends 1 resume --approve go
    """#

  /// The patterns interrupt the undoing of `b` between the records of `c`, and before the file is replaced.
  @Test(arguments: ["", "*-1/before", "*-2/before", "* ./f .."])
  func itsRecordRaisesNoQuestionInARollback(_ pattern: String) async throws {
    try await Workplace().expect(
      """
      step a { write "HERE/f" { line "a" } }
      step b { write "HERE/f" { line "b" } rollback at end }
      step go { confirm "Go on?" }
      step c { write "HERE/f" { line "c" } }
      step end { confirm "Finish?" }
      """,
      #"""
      \#(Self.fuse)
      has f 'old\na\nb\n'; ends 75 resume; arm '\#(pattern)'
      \#(pattern.isEmpty ? "ends 0 resume --approve end" : "ends 1 resume --approve end; ends 0 resume")
      has f 'old\na\nc\n'
      ends 0 rollback work --yes; has f 'old\n'; [ ! -e "$kept" ]
      """#)
  }

  @Test func aTemporaryLineThatIsPutBackByHandIsNotLost() async throws {
    try await Workplace().expect(
      """
      step a { write "HERE/f" { line "a" } }
      step b { write "HERE/f" { line "b" } rollback at end }
      step go { confirm "Go on?" }
      step c { unless `test -e HERE/skip` write "HERE/f" { line "c" } }
      """,
      #"""
      \#(Self.fuse)
      touch skip; ends 0 resume; has f 'old\na\n'; echo b >> f
      ends 75 rollback work --yes; has f 'old\na\nb\n'
      """#)
  }

  @Test(arguments: [#"c\n"#, #"old\na\n"#])
  func itsRecordIsNotTakenForAReplacement(_ content: String) async throws {
    try await Workplace().expect(
      """
      step a { write "HERE/f" { line "a" } rollback at end }
      step b { write "HERE/f" { line "b" } rollback at end }
      step go { confirm "Go on?" }
      step c { write "HERE/f" { content "\(content)" } }
      """,
      #"""
      \#(Self.fuse)
      ends 0 resume; has f '\#(content)'
      ends 0 rollback work --yes; has f 'old\n'; [ ! -e "$kept" ]
      """#)
  }
}
