import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine

@Suite struct NoteNameTests {
  @Test(arguments: ["/a", "/é *[x]", String(repeating: "/long", count: 60)])
  func theHostWouldComputeTheSame(path: String) async throws {
    let table = try #require(
      NoteNames.table(for: ["host": "h", "reprise_path": path, "reprise_owed": "m1\nm"]))
    let result = try await SpawnedProcess.shell(
      ScriptLinker.link([Resource.files], for: "reprise_digest_lines") + """
        name() { reprise_digest_lines "$@"; echo "$_digest"; }
        names() { name h '\(path)'; name m apply; name m1 apply; }
        names; cksum() { :; }; reprise_sums='\(table)'; names
        """, "/bin/sh")
    let names = result.text.split(separator: "\n")
    #expect(names.count == 6 && names.prefix(3) == names.suffix(3))
  }
}
