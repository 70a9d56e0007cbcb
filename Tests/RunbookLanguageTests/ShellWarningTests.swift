import Testing

@testable import RunbookCore
@testable import RunbookLanguage

/// Code that can fail unnoticed is refused, and `shell is` removes its cause.
@Suite struct ShellWarningTests {
  private func codes(_ body: String, site: String = "", part: String = "") -> [DiagnosticCode] {
    Compiler.compile(
      file: SourceFile(name: "r.runbook", text: "runbook r {\n\(body)\n}"),
      site: SourceFile(name: "site.runbook", text: site),
      parts: { _ in SourceFile(name: "parts/p.runbook", text: "part p {\n\(part)\n}") },
      texts: { SourceFile(name: $0, text: "dump | gzip\n") }
    ).diagnostics.map(\.code)
  }

  private func running(_ code: String) -> String {
    "step s { run ```\n\(code)\n```\nno rollback \"a test\" }"
  }

  private let bash: String = #"shell is "bash""#

  @Test(arguments: [
    #"x=`a \`b | c\` d`"#, "#!/bin/zsh -e\ndump | gzip",
    #"sh -c 'x=`a \`b | c\` d`'"#, #"x=`sh -c "a \$1 | b"`"#,
    "dump | gzip & job=$!\ntrap 'kill $job' EXIT\nwait $job",
    "dump | gzip &\njob=$!\n(sleep 9; kill \"$job\") &\nwait \"$job\" || exit 1",
    "sh -c 'dump | gzip & trap \"kill %1\" TERM; wait $!'",
    "bash -e <<END\n./import\n1|alice\nEND", "bash -e <<END\nduckdb db\nSELECT 1 | 2;\nEND",
    "bash -e <<END\nlog() { tee -a log; }\ndump | gzip\nEND", "x=`sh <<END\na | b\nEND\n`",
    "bash -e <<END\npsql\n1|alice\nEND", "bash -e <<END\ncrontab -\n0 3 * * * dump | gzip\nEND",
    "bash -e <<END\nwhile read a; do b; done\ndump | gzip\nEND", "echo 'dump | gzip' | sudo sh",
    "bash -e <<END\nsqueeze() {\nsort -u\n}\na | squeeze\nEND",
    "a | b & job=$!\ntrap 'kill $job' EXIT\nwait $job || echo failed > result",
  ])
  func aPipelineThatCannotBeCheckedIsRefused(_ code: String) {
    #expect(codes(running(code)) == [.uncheckedPipeline])
  }

  @Test(arguments: [
    "tail -f a | grep b & job=$!\nwork\nkill $job\nwait $job || test $? = 143",
    "tail -f a | grep b & job=$!\ntrap 'kill $job' EXIT\nwait $job 2>&1 || true",
    "tail -f a | grep b & job=$!\nwork & other=$!\nwait $other\nkill $job",
    "bash -e <<END\nmkdir d\na|b\nc | gzip || e\nEND", "bash -e <<END\n./a </dev/null\nb | c\nEND",
    "bash -e <<END\ndate\nls | while read a; do b; done\nls | tac\nEND",
    "bash -e <<END\n{\nsqueeze() {\nsort -u\n}\na | squeeze\n}\nEND",
    "bash <<END\npsql\nSELECT 1;\nEND",
    "bash <<END\na &&\nb\nEND", "su - app <<END\nset +e\na\nb\nEND",
    "ssh db 'bash -es' <<END\na\nb\nEND",
    "sh -c 'cd /srv && a; b'", "sh -ec 'cd /srv; a'", "sh -c 'if cd /srv; then a; fi'",
    "bash -o pipefail -e <<END\ntar -c a -f -\na | gzip\nEND", "sh -c 'a; b'",
    "echo 'a | b' | tee sh",
    "echo a | load", "printf a |\n  sed s/a/b/ |\n  load", "dump | gzip || true",
    "{ dump || true; } | gzip", "dump | gzip", #"x=`a | sed 's/\\/-/'`"#,
    "#!/bin/zsh\nset -eo pipefail\na | b",
    "if dump | grep -q a; then stop; fi", #"echo "$(dump | wc -c)""#, "a || b", "echo 'a | b'",
    "case a in a|b) stop ;; esac", "#!/bin/bash\nset -eo pipefail\ndump | gzip",
    "if (set -o pipefail) 2>/dev/null; then set -o pipefail; fi\ndump | gzip",
    "#!/bin/bash -e\na\nb", "#!/bin/sh\nset -o errexit\na\nb", "#!/bin/sh\nset +e\na\nb",
    "#!/bin/sh\ncase a in a) set -e ;; esac\nb", "#!/bin/bash\n[[ -e a ]]",
    "#!/usr/bin/env python3\na | b\nc[1:]",
    #"echo "${HOME:-/} ${HOME%/*} ${#HOME} $((1 + 2)) [[ <<< {a,b}""#,
    "find . -exec rm {} + 2>&1", "docker inspect -f {{.Id}} a",
    "kubectl get po -o jsonpath={..name}", "( (a); b )", "diff -s a b | grep -q identical",
  ])
  func soundCodeIsLeftAlone(_ code: String) {
    #expect(codes(running(code)) == [])
  }

  @Test(arguments: [
    "#!/bin/bash\na\nb", "#!/usr/bin/env bash\nset -u\na; b",
    "#!/bin/sh -x\nfor i in 1 2; do a; done",
  ])
  func anInterpreterLineLosesErrexit(_ code: String) {
    #expect(codes(running(code)) == [.lostErrexit])
    #expect(codes(running(code), site: bash) == [.lostErrexit])
  }

  @Test(arguments: [
    "sudo -u app bash <<END\ndump > new\nrm old\nEND", "cat <<END | ssh db sh\na\nb\nEND",
    "sh -c 'cd /srv/authentication 2>&1; rm -r *'", #"sh -c 'cd "$(dirname a)"; rm b'"#,
    "bash <<END\n{\npython3 -V\nrm old\n}\nEND", "sh <<END\ncd data\nset -e\nrm old\nEND",
    "docker exec -e A=1 db sh -c 'cd data; rm old'", "su - app -c 'cd data\nrm -r old'",
  ])
  func aScriptForAnotherShellLosesItToo(_ code: String) {
    #expect(codes(running(code)) == [.lostErrexit])
  }

  @Test func aJobThatAFunctionStartsIsJudgedToo() {
    let library: String = "shell `begin() { dump | gzip & job=$!; }`\n"
    let code: String = "begin\ntrap 'kill $job' EXIT\nwait $job"
    #expect(codes(running(code), site: library) == [.uncheckedPipeline])
    #expect(codes(running(code + " || true"), site: library) == [])
  }

  @Test func noErrorIsTurnedIntoANoThatLetsTheRunPass() {
    #expect(codes("step s { check not `systemctl is-active app || exit 1` }") == [.guardNegation])
    #expect(codes("step s { check not `a=$(b); [ $a = c ] || exit 1` }") == [])
    #expect(codes("step s { check not `test -e a && b || exit 1` }") == [.guardNegation])
    #expect(codes("step s { check `systemctl is-active app || exit 1` }") == [])
  }

  @Test(arguments: [
    "grep a log | wc -l", #"count="$(ps | grep a | sort | wc -l)""#, "count=`sudo pgrep a | wc -l`",
    "if diff a b | grep -q port; then restart; fi",
    "sudo -u app diff -u a b | tail -n +3 | egrep x",
    "if sudo sh -c 'diff a b | grep -q port'; then restart; fi",
  ])
  func anAnswerThatWouldFailItsPipelineIsPointedOut(_ code: String) {
    #expect(codes(running(code)) == [.answerAsFailure])
  }

  @Test(arguments: [
    "{ grep a log || test $? = 1; } | wc -l", #"test "$(grep a log | wc -l)" = 0"#,
    "count=$(grep a log | wc -l) || true", "grep a log | wc -l || exit", "diff a b | tee log",
    "diff a b | grep port || true", "grep port config | cut -d= -f2", "wc -l log | grep 5",
  ])
  func aFailureThatMayBeMeantIsNot(_ code: String) {
    #expect(codes(running(code)) == [])
  }

  @Test func aDenialMustSurviveAnEmptyListOfProcesses() {
    let step: (String) -> String = { "step s { require \($0) says \"app\" }" }
    #expect(codes(step("not `pgrep -a java`")) == [.answerAsFailure])
    #expect(codes(step("not `pgrep -a java || test $? = 1`")) == [])
    #expect(codes(step("`pgrep -a java`")) == [])
  }

  @Test(arguments: [
    ("END \nreload", true), ("  END\nreload", true), ("END\t\ncat <<END\nEND", true),
    ("END\nreload", false), ("  END\nEND\nreload", false), ("ENDING \nEND", false),
  ])
  func aHereDocumentMustEndWhereItSeemsTo(_ rest: String, isOpen: Bool) {
    #expect(codes(running("cat > conf <<END\nport=1\n" + rest)) == (isOpen ? [.openDocument] : []))
  }

  @Test func onlyASettingThatRunsCounts() {
    let library: String = "shell `strict() { set -o pipefail; set -e; }; setup() { strict; }`\n"
    let code: String = "a\ndump | gzip"
    #expect(codes(running("#!/bin/bash\n" + code), site: library) == [.lostErrexit])
    #expect(codes(running("#!/bin/bash\nsetup\n" + code), site: library) == [])
  }

  @Test(arguments: [
    "if [[ -e a ]]; then b; fi", "a &> log", "cat <<< a", "diff <(a) b", "source ./env", "a=(1 2)",
    "a=1; a+=2", "echo ${HOME//a/b}", "echo ${HOME:1}", "echo ${HOME^^}", "rm a.{b,c}",
    "for i in {1..3}; do a; done", "[ a == b ]", "echo $'a'", "((1 > 2))", "echo $RANDOM",
    "function f { a; }", "set -o pipefail", "echo -e a", "echo a |& b",
  ])
  func bashSyntaxNeedsBash(_ code: String) {
    #expect(codes(running(code)) == [.bashSyntax])
    #expect(codes(running(code), site: bash) == [])
    #expect(codes(running("#!/bin/sh -e\n" + code), site: bash) == [.bashSyntax])
  }

  @Test func aFunctionHasTheShellOfItsCaller() {
    let library: String = "shell `has() { [[ -e $1 ]]; }`\n"
    #expect(codes(running("has a"), site: library) == [.bashSyntax])
    #expect(codes(bash + running("has a"), site: library) == [])
    #expect(codes(running("#!/bin/bash -e\nhas a"), site: library) == [])
  }

  @Test func aPartHasTheShellOfItsRunbook() {
    #expect(codes("use p", part: running("a &> log")) == [.bashSyntax])
    #expect(codes(bash + " use p", part: running("a &> log")) == [])
    #expect(codes("use p", part: bash + running("true")) == [.misplacedForm])
  }

  @Test func aSecretsCommandStaysInSh() {
    let secret: String = "secret word from command `source ./env`\n"
    #expect(codes(secret + running(#"login "$word""#), site: bash) == [.bashSyntax])
  }

  @Test(arguments: [
    (#"shell is "fish""#, [DiagnosticCode.outOfRange]), (#"shell is "sh" login"#, [.outOfRange]),
    (#"shell is "bash" shell is "sh""#, [.repeatedForm]),
    (#"shell is from file "a.txt" shell login from file "b.txt""#, []),
  ])
  func theDeclarationIsChecked(_ declaration: String, _ expected: [DiagnosticCode]) {
    #expect(codes(declaration + "\n" + running("true")) == expected)
  }

  @Test func theDeclarationIsFormatted() {
    let file: SourceFile = SourceFile(name: "site.runbook", text: "shell  is\n\"bash\"   login")
    #expect(Formatter.format(file).text == "shell is \"bash\" login\n")
  }
}
