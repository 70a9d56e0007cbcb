import Foundation
import Testing

@testable import Harness

@Suite("Code in files")
struct ScriptFileTests {
  @Test func aRunKeepsItsScriptsUntilTheyAreAdopted() async throws {
    let place = try Workplace()
    let text = "it's `date` $HOME \\n '\u{301}\n\n"
    try place.write("runbooks/text", text)
    try place.write("runbooks/token", "s3cret-value")
    try place.write("runbooks/lib.sh", "#!/bin/sh\nsave() { printf %s \"$sample\" >copy; }\n")
    try place.write("runbooks/work.py", "#!/usr/bin/env python3\nraise SystemExit('who token')\n")
    try place.writeRunbook(
      "work",
      """
      input who = "world"
      secret token from file "token"
      shell from file "lib.sh"
      shell sample from file "text"
      step copy { run `save` check `cmp text copy` rollback `rm copy` }
      step work { run file "work.py" no rollback "it only prints" }
      """)
    #expect(try await place.reprise("allow", "work").status == 0)
    let failed = try await place.reprise("run", "work")
    #expect(failed.status == 1 && failed.text.contains("file work.py"), "\(failed.text)")

    try place.write(
      "runbooks/work.py",
      "#!/usr/bin/env python3\nimport os\nprint(os.environ['who'], len(os.environ['token']))\n")
    #expect(try await place.reprise("plan", "work", "--only-allowed").status == 64)
    #expect(try await place.reprise("resume", "--original").status == 1)
    let adopted = try await place.reprise("resume", "--adopt", "--yes")
    #expect(adopted.status == 0 && adopted.text.contains("import os"), "\(adopted.text)")
    #expect(try await place.reprise("logs", "work").text.contains("world 12"))
  }

  @Test(.enabled(if: getuid() == 0, "needs root, for sudo"))
  func aDirectoryIsKeptUntilItIsAdoptedAndWorksForOtherUsers() async throws {
    let place = try Workplace()
    #expect(try await place.shell("mkdir -p runbooks/lib/tool").status == 0)
    try place.write("runbooks/lib/__main__.py", "from tool import word\nprint(word.WORD)\n")
    try place.write("runbooks/lib/tool/__init__.py", "")
    try place.write("runbooks/lib/tool/word.py", "WORD = 'first'\n")
    try place.writeRunbook(
      "work",
      #"""
      shell lib from directory "lib"
      shell `say() { python3 "$lib"; }`
      step find { run `printf %s "$lib" >copy` rollback `rm copy` }
      step file { write "\#(place.directory)/made" { content `say` validate `say "$1" >/dev/null` } }
      step other { as "nobody" check `echo "$(id -un) $(say)"` says "nobody second" }
      """#)
    #expect(try await place.reprise("allow", "work").status == 0)
    let failed = try await place.reprise("run", "work")
    #expect(failed.status == 1 && failed.text.contains("nobody first"), "\(failed.text)")
    let copy = try String(contentsOfFile: place.directory + "/runbooks/copy", encoding: .utf8)
    #expect(FileManager.default.fileExists(atPath: copy + "/tool/word.py"))

    try place.write("runbooks/lib/tool/word.py", "WORD = 'second'\n")
    #expect(try await place.reprise("plan", "work", "--only-allowed").status == 64)
    let stored = try await place.reprise("resume", "--original")
    #expect(stored.status == 1 && stored.text.contains("nobody first"), "\(stored.text)")
    let adopted = try await place.reprise(
      "resume", "--adopt", "--yes", "--rerun", "file", "--accept", "find")
    #expect(adopted.status == 0 && adopted.text.contains("$lib/tool/word.py"), "\(adopted.text)")
    #expect(!adopted.text.contains("__main__.py"))
    #expect(await waitUntil(.seconds(30)) { !FileManager.default.fileExists(atPath: copy) })
  }

  @Test func checkParsesScriptsAndTestSaysThatItRunsNone() async throws {
    let place = try Workplace()
    try place.write("runbooks/a.sh", "true\nfi\n")
    try place.writeRunbook("work", #"step a { check file "a.sh" }"#)
    let checked = try await place.reprise("check", "work")
    #expect(checked.status == 65 && checked.text.contains("a.sh:2:1"), "\(checked.text)")
    #expect(try await place.reprise("test", "work").text.contains("simulated, no code ran"))
  }
}
