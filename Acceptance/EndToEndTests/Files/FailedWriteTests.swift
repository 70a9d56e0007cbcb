import Foundation
import Glibc
import Testing

@testable import Harness

@Suite("A write that fails changes nothing and blocks no rollback")
struct FailedWriteTests {
  private func write(_ code: String, in place: Workplace) throws {
    try place.write("file", "old\n")
    try place.writeRunbook(
      "work", "step put { write \"\(place.directory)/file\" { content ```\n\(code)\n```\n} }")
  }

  @Test(arguments: ["#!/bin/bash -e\n", ""])
  func aFailingPipelineFailsTheStep(_ shebang: String) async throws {
    let place = try Workplace()
    try write(shebang + "grep x /missing | sed s/x/y/", in: place)
    let run = try await place.reprise("run", "work")
    #expect(run.status == 1, "\(run.text)")
    #expect(try await place.shell("cat file").text == "old\n")
  }

  @Test(arguments: ["yes new | head -n 1", "if yes | grep -q y; then echo new; fi"])
  func aReaderMayExitEarly(_ code: String) async throws {
    let place = try Workplace()
    try write("#!/bin/bash -e\n" + code, in: place)
    let run = try await place.reprise("run", "work")
    #expect(run.status == 0, "\(run.text) \(run.errorText)")
    #expect(try await place.shell("cat file").text == "new\n")
  }

  @Test(arguments: ["as \"reprise-no-such-user\"", ""])
  func earlierStepsAreRolledBack(_ user: String) async throws {
    let place = try Workplace()
    _ = try await place.shell("echo old > first; echo old > linked; ln linked other")
    try place.writeRunbook(
      "work",
      """
      step first { write "\(place.directory)/first" { content "new" } }
      step refused { write "\(place.directory)/linked" { content "new" } \(user) }
      """)
    #expect(try await place.reprise("run", "work").status == 1)
    #expect(try await place.shell("cat first").text == "new")
    let undone = try await place.reprise("rollback", "work")
    #expect(undone.status == 0, "\(undone.text) \(undone.errorText)")
    #expect(try await place.shell("cat first linked").text == "old\nold\n")
  }
}
