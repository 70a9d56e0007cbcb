import Testing

@testable import Harness

@Suite struct PendingApplyTests {
  private func place(_ action: String) throws -> Workplace {
    let place = try Workplace()
    try place.write("conf", "old\n")
    try place.write("new", "new\n")
    try place.writeRunbook(
      "work",
      """
      step s {
        unless `grep -q new ../conf || test -e ../hands-off`
        \(action.replacing("HERE", with: place.directory))
        apply `test -e ../ready; cat ../conf >> ../loaded`
        retry 2 every 50ms
      }
      """)
    return place
  }

  @Test(arguments: [#"write "HERE/conf" { content "new\n" }"#, #"upload "../new" to "HERE/conf""#])
  func unlessDoesNotHideAFailedApply(_ action: String) async throws {
    let place = try place(action)
    #expect(try await place.reprise("run", "work").status == 1)
    #expect(try await place.reprise("resume", "work").status == 1)
    try place.write("ready", "")
    #expect(try await place.reprise("resume", "work").status == 0)
    #expect(try await place.shell("cat loaded").text == "new\n")
    #expect(try await place.reprise("rollback", "work", "--yes").status == 0)
    #expect(try await place.shell("cat conf loaded").text == "old\nnew\nold\n")
  }

  @Test(arguments: [
    #"step s { GUARD write "HERE/app/conf" { content "new" } APPLY }"#,
    #"step s { GUARD upload "../new" to "HERE/app/conf" APPLY keep nothing }"#,
    #"step s { GUARD stash "HERE/app/*" APPLY }"#,
    #"phase p { step s { GUARD write "HERE/app/conf" { content "new" } } APPLY }"#,
  ])
  func unlessDoesNotHideTheApplyThatAnEarlierRunLeftPending(_ body: String) async throws {
    try await Workplace().expect(
      body.replacing(
        "GUARD", with: "unless not `grep -qs old HERE/app/conf || exit $(($? == 2 ? 1 : $?))`"
      )
      .replacing("APPLY", with: "apply `test -e HERE/ready; echo >> HERE/loaded`"),
      #"""
      mkdir app; echo old > app/conf; echo new > new; ends 1 run work; ends 1 run work
      touch ready; ends 0 run work; has loaded '\n'
      ends 0 rollback work --yes; if grep -qs old app/conf; then exit 1; fi
      ends 0 run work; has loaded '\n'
      """#)
  }

  @Test func norDoesItWhereTheHostCanNotNoteThat() async throws {
    try await Workplace().expect(
      #"step s { unless `grep -q new HERE/conf` write "HERE/conf" { content "new" } apply `false` }"#,
      #"""
      echo old > conf; ends 1 run work; mkdir bin
      printf '#!/bin/sh\ncase $* in *kept*) exit 1 ;; esac\nexec /bin/mkdir "$@"\n' > bin/mkdir; chmod +x bin/mkdir
      PATH=$PWD/bin:$PATH; ends 1 run work; grep 'no space for rollback data' said
      """#)
  }

  /// Either the write itself fails at first, or only its `apply`.
  @Test(arguments: ["test -e ../ready; echo new", "echo new"])
  func aLostBackupStopsTheRollback(_ content: String) async throws {
    let place = try place("write \"HERE/conf\" { content `\(content)` }")
    #expect(try await place.reprise("run", "work").status == 1)
    try place.write("ready", "")
    #expect(try await place.reprise("resume", "work").status == 0)
    #expect(try await place.shell("rm -r \"$XDG_STATE_HOME\"").status == 0)
    let undone = try await place.reprise("rollback", "work", "--yes")
    #expect(undone.status == 75 && undone.text.contains("can't restore"), "\(undone.text)")
    #expect(try await place.shell("cat conf").text == "new\n")
  }

  @Test func unlessStillKeepsTheFileFromBeingWritten() async throws {
    let place = try place(#"write "HERE/conf" { content `false` }"#)
    #expect(try await place.reprise("run", "work").status == 1)
    for file in ["hands-off", "ready"] { try place.write(file, "") }
    #expect(try await place.reprise("resume", "work").status == 0)
    let undone = try await place.reprise("rollback", "work", "--yes")
    #expect(undone.status == 0, "\(undone.text)")
    #expect(try await place.shell("cat conf; ls loaded").text.hasPrefix("old\nls: "))
  }
}
