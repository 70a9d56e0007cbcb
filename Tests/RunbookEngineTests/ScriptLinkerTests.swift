import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine

@Suite struct ScriptLinkerTests {
  @Test func keepsWhatTheCallAndTheTopLevelReach() {
    let first = """
      # Mentions unused.
      start=$(early)
      early() { :; }
      unused() {
        entry
      }
      entry() (
        # Nor does this make unused needed.
        each helper
      ) 2> /dev/null

      each() { "$1"; }
      helper() { echo first; }
      """
    let library = [first, "helper() { echo second; }"].map { Array($0.utf8) }
    #expect(
      ScriptLinker.link(library, for: "entry 1") == """
        start=$(early)
        early() { :; }
        entry() (
        each helper
        ) 2> /dev/null
        each() { "$1"; }
        helper() { echo first; }
        helper() { echo second; }

        """)
    #expect(ScriptLinker.link(library, for: "").contains("unused() {"))
  }

  /// Fails if a file breaks the layout that the linker relies on.
  @Test func theShellSeesTheSameFunctionsInTheEnginesFiles() async throws {
    let files = [
      Resource.files, Resource.acl, Resource.inode,
      Resource.write, Resource.plain,
      Resource.upload, Resource.tree, Resource.line,
      Resource.difference, Resource.stash, Resource.lock,
      Resource.history, Resource.compare, Resource.undo,
      Resource.edit, Resource.sshd, Resource.turn, Resource.merge, Resource.login,
      Resource.lot, Resource.left, Resource.report,
      Resource.handover, Resource.carry, Resource.hba,
    ]
    for file in files {
      let whole = String(decoding: file, as: UTF8.self)
      let names = whole.matches(of: /(?m)^(\w+)\(\)/).map { String($0.1) }
      func definitions(_ text: String) async throws -> [[Substring]] {
        let result = try await SpawnedProcess.shell(text + "\ndeclare -f", "/bin/bash")
        #expect(result.status == 0, "\(result.text)")
        return result.text.split(separator: "\n").map { $0.split(separator: " ") }
      }
      let linked = ScriptLinker.link([file], for: names.joined(separator: " "))
      #expect(try await definitions(linked) == definitions(whole))
      _ = try await definitions(ScriptLinker.link([file], for: "true"))
    }
  }
}
