import Foundation
import RunbookPlan
import RunbookTestSupport
import Testing

@testable import RunbookTransport

/// A signal can reach a child of bash before the child has dropped its parent's traps. Through a link this
/// happens only on a busy host, so these tests call the supervisor's functions directly. They use one core,
/// where the parent usually runs first.
@Suite(
  "A child that is killed as it starts reports nothing for its parent", .timeLimit(.minutes(1)))
struct ExitTrapTests {
  @Test("the timer of a forked wrapper", arguments: Flavour.allCases)
  func timer(_ flavour: Flavour) throws {
    let output = try Self.output(
      flavour,
      loop: """
        _line='_is_over=""
          for _round in $(seq 200); do _limit 20000 k.c k.to; _unlimit; done 2>&1
          _is_over=1
          echo done'
        _give k ''
        wait
        """)
    #expect(output.filter { $0.hasPrefix("nonce") || $0 == "done" } == ["done"])
  }

  @Test("a wrapper that the loop forks", arguments: Flavour.allCases)
  func wrapper(_ flavour: Flavour) throws {
    let output = try Self.output(
      flavour,
      loop: """
        _loop() { :; }
        _line=:
        for _round in $(seq 200); do _give k ''; kill "$!"; wait; done
        echo done
        """)
    #expect(output.filter { $0.hasPrefix("nonce") || $0 == "done" } == ["done"])
  }

  /// The lines that the link would carry if the supervisor had `loop` as its loop.
  private static func output(_ flavour: Flavour, loop: String) throws -> [Substring] {
    let directory = try LoopbackSSHD.makeDirectory()
    defer { try? FileManager.default.removeItem(atPath: directory) }
    let program =
      String(decoding: Resource.supervisor, as: UTF8.self) + """
        _nonce=nonce _key=k _proc=1
        _loop() {
        \(loop)
        }
        exec 4>&1 6>&1
        _lead | cat
        """
    try program.write(toFile: directory + "/program", atomically: true, encoding: .utf8)
    let core = "$(cut -d ' ' -f 39 /proc/self/stat)"
    let ended = try SpawnedProcess.shell(
      "taskset -c \(core) \(flavour.shell) program", in: directory)
    return ended.text.split(separator: "\n")
  }
}
