@testable import Harness

extension Form {
  /// What a site shares, who decides, and what is undone or ended afterwards.
  static let runs: [Form] = [
    Form(
      name: "site, lock without on, step when", after: ["a.*": "told\n", "b.*": "x\n"],
      files: [
        "runbooks/site.runbook": """
        input word = "told"
        hosts first is "h1"
        lock "a form of the site's $word"
        shell `tell() { echo "$1"; }`
        """
      ],
      body: """
        step a on first { run `tell "$word" >> "$marks/a.$host"` no rollback "a test" }
        step never on all when word != "told" { run `\(count("never"))` no rollback "a test" }
        \(step("b"))
        """),
    Form(
      name: "a confirm that waits, resume --approve", after: ["a.*": "x\n", "b.*": "x\n"],
      flags: [], then: Next(stoppedWith: 75, words: ["resume", "form", "--approve", "ask"]),
      body: """
        \(step("a"))
        step ask { confirm "Go on with $all?" }
        \(step("b"))
        """),
    Form(
      name: "reprise rollback", before: ["file.*": "was\n"],
      after: ["file.*": "was\n", "a.*": "x\n", "undone-a.*": "x\n", "kept.*": "x\n"],
      then: Next(stoppedWith: 0, words: ["rollback", "form"]),
      body: """
        \(undoable("a"))
        step file on all { write "$marks/file.$host" { content "new\\n" } }
        \(step("kept"))
        """),
    Form(
      name: "reprise cancel", after: ["a.*": "x\n"],
      flags: [], then: Next(stoppedWith: 75, words: ["cancel", "form"]),
      body: """
        lock "a test of $marks" on all
        \(step("a"))
        step ask { confirm "Go on with $all?" }
        \(step("never"))
        """),
    Form(
      name: "secrets from file and command", after: ["a.*": "first-one second-one\n"],
      files: ["runbooks/kept.env": "OTHER=x\nKEY='first-one'\n", "runbooks/kept": "second-one\n"],
      body: """
        secret one from file "kept.env" key "KEY"
        secret two from command `cat runbooks/kept`
        step a on all { run `echo "$one $two" >> "$marks/a.$host"` no rollback "a test" }
        """),
    Form(
      name: "tcp, http", after: ["a.*": "x\n"],
      body: step(
        "a",
        """
        check tcp "$host_address:$host_port" within 5s
        check not http "http://$host_address:1/" within 5s
        """)),
  ]

  /// What fails within a block, and what that block does about it.
  static let failuresWithin: [Form] = [
    Form(
      name: "first of: the first succeeds", after: ["a.*": "x\n", "b.*": "x\n"],
      body: """
        first of {
          phase one { \(undoable("a")) }
          phase two { \(step("never")) }
        }
        \(step("b"))
        """),
    Form(
      name: "rolling: the batch that fails is rolled back", hosts: 3, status: 1,
      after: [
        "a.h1": "x\n", "a.h2": "x\n", "undone-a.h2": "x\n", "b.h1": "x\n", "b.h2": "x\n",
      ],
      body: """
        rolling all by 1 {
          on failure rollback
          \(undoable("a"))
          step b on all { run `\(count("b")); test "$host" != h2` no rollback "a test" }
        }
        """),
    Form(
      name: "rolling: one host may drop out", hosts: 4, status: 1,
      after: ["f.h1": "x\n", "f.h2": "x\n", "f.h3": "x\n", "a.h2": "x\n"],
      body: """
        rolling all by 1 {
          on failure continue up to 1
          step f on all { run `\(count("f")); test "$host" = h2` no rollback "a test" }
          \(step("a"))
        }
        \(step("never"))
        """),
    Form(
      name: "a part is rolled back, and nothing is changed after it", status: 1,
      after: ["a.*": "x\n", "undone-a.*": "x\n", "f.*": "x\n"],
      files: [
        "runbooks/parts/changing.runbook": """
        part changing(marks, group: hosts) {
          on failure rollback
          \(undoable("a").replacing("on all", with: "on group"))
          step f on group { run `\(count("f")); exit 3` no rollback "a test" }
        }
        """
      ],
      body: """
        on failure continue
        use changing(marks, group: all)
        use changing(marks, group: all) as never when marks == ""
        \(step("b"))
        """),
    Form(
      name: "parallel: one branch fails, all is rolled back", hosts: 2, status: 1,
      after: ["b.*": "x\n", "undone-b.*": "x\n", "f.*": "x\n"],
      body: """
        on failure rollback
        parallel {
          \(undoable("b"))
          step f on all { run `\(count("f")); test "$host" = h1` no rollback "a test" }
        }
        \(step("never"))
        """),
    Form(
      name: "first of: an alternative that continues, one that is undone by itself",
      after: [
        "f.*": "x\n", "b.*": "x\n", "undone-b.*": "x\n", "g.*": "x\n", "c.*": "x\n",
      ],
      body: """
        first of {
          phase one {
            on failure continue
            step f on all { run `\(count("f")); exit 1` no rollback "a test" }
            \(undoable("a"))
          }
          phase two {
            on failure rollback
            \(undoable("b"))
            step g on all { run `\(count("g")); exit 1` no rollback "a test" }
          }
          phase three { \(step("c")) }
        }
        """),
  ]

  /// What lasts as long as its block, and what makes changed files take effect.
  static let endings: [Form] = [
    Form(
      name: "on where", hosts: 3, after: ["a.h2": "x\n", "a.h3": "x\n", "b.*": "x\n"],
      body: """
        step ask on all { check `true` output rank from `echo "${host#h}"` }
        step a on all where rank == "2" or host == "h3" { run `\(count("a"))` no rollback "a test" }
        step never on all where rank == "9" { run `\(count("never"))` no rollback "a test" }
        \(step("b"))
        """),
    Form(
      name: "rollback at end: of a part, in each batch", hosts: 2,
      after: ["lb.*": "out\nin\n", "a.*": "x\n", "b.*": "x\n"], files: drained,
      body: """
        rolling all by 1 {
          use drained(marks, group: all)
          step a on all {
            run `test "$(tail -n 1 "$marks/lb.$host")" = out; \(count("a"))` no rollback "a test"
          }
        }
        step b on all {
          run `test "$(tail -n 1 "$marks/lb.$host")" = in; \(count("b"))` no rollback "a test"
        }
        """),
    Form(
      name: "rollback at end: a host that failed stays out", hosts: 3, status: 1,
      after: ["lb.h1": "out\nin\n", "lb.h2": "out\n", "lb.h3": "out\nin\n", "a.*": "x\n"],
      files: drained,
      body: """
        phase all {
          on failure continue
          use drained(marks, group: all)
          step a on all { run `\(count("a")); test "$host" != h2` no rollback "a test" }
        }
        """),
    Form(
      name: "rollback at end: undone once, also by a rollback", before: ["file.*": "was\n"],
      after: ["file.*": "was\n", "lb.*": "out\nin\n", "a.*": "x\n", "undone-a.*": "x\n"],
      files: drained, then: Next(stoppedWith: 0, words: ["rollback", "form"]),
      body: """
        phase one {
          use drained(marks, group: all)
          step file on all { write "$marks/file.$host" { content "new\\n" } rollback at end }
          step see on all { check `grep -q new "$marks/file.$host"` }
        }
        \(undoable("a"))
        """),
    Form(
      name: "apply: in a phase, where a file has changed", before: ["same.*": "same\n"],
      after: ["same.*": "same\n", "new.*": "new\n", "applied.*": "new\n"],
      body: """
        phase quiet {
          step same on all { write "$marks/same.$host" { content "same\\n" } }
          apply `\(count("never"))`
        }
        phase loud {
          step same on all { write "$marks/same.$host" { content "same\\n" } }
          step new on all { write "$marks/new.$host" { content "new\\n" } }
          apply `cat "$marks/new.$host" >> "$marks/applied.$host"`
        }
        """),
    Form(
      name: "apply: in a step, before its check", status: 1, before: ["conf.*": "old\n"],
      after: ["conf.*": "old\n", "applied.*": "new\nold\n", "f.*": "x\n"],
      body: """
        on failure rollback
        step conf on all {
          write "$marks/conf.$host" { content "new\\n" }
          apply `cat "$marks/conf.$host" >> "$marks/applied.$host"`
          check `grep -q new "$marks/applied.$host"`
        }
        step f on all { run `\(count("f")); exit 1` no rollback "a test" }
        """),
    Form(
      name: "apply: again when the files are back", status: 1,
      before: ["one.*": "old\n", "two.*": "old\n"],
      after: [
        "one.*": "old\n", "two.*": "old\n", "applied.*": "new new\nold old\n",
        "f.*": "x\n",
      ],
      body: """
        on failure rollback
        shell `told() { echo "$(cat "$marks/one.$host") $(cat "$marks/two.$host")" >> "$marks/applied.$host"; }`
        phase first {
          step one on all { write "$marks/one.$host" { content "new\\n" } }
          step two on all { write "$marks/two.$host" { content "new\\n" } }
          apply `told`
        }
        step f on all { run `\(count("f")); exit 1` no rollback "a test" }
        """),
  ]

  private static let drained = [
    "runbooks/parts/drained.runbook": """
    part drained(marks, group: hosts) {
      step out on group {
        run `echo out >> "$marks/lb.$host"`
        rollback at end `echo in >> "$marks/lb.$host"`
      }
    }
    """
  ]
}
