import Testing

@testable import Harness

@Suite("The code of a file action")
struct FileCodeTests {
  @Test(arguments: ["content", "validate", "apply"])
  func codeWithItsOwnShellHasTheRunbooksFunctions(_ clause: String) async throws {
    func code(_ name: String) -> String { name == clause ? #"file "own.sh""# : #"`greet "$@"`"# }
    try await Workplace().expect(
      """
      shell `greet() { echo hello; echo 'hello' >> HERE/calls; }`
      shell first from file "large.sh"
      shell second from file "larger.sh"
      step conf {
        write "HERE/conf" { content \(code("content")) validate \(code("validate")) }
        apply \(code("apply"))
      }
      """,
      #"""
      for name in large larger; do printf '%s() { : %070000d; }\n' $name 0 > runbooks/$name.sh; done
      printf '#!/bin/bash -e\ngreet "$@"\n' > runbooks/own.sh
      ends 0 run work; has conf 'hello\n'; has calls 'hello\nhello\nhello\n'
      """#)
  }
}
