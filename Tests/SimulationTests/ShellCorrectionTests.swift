import RunbookTestSupport
import Testing

@testable import RunbookCore

@Suite("An edit of `shell` reaches the code that depends on it, and no other")
struct ShellCorrectionTests {
  private func reaches(_ code: String, shell: String, texts: [String] = []) -> Bool {
    let reached = [shell, shell.replacing("OLD", with: "NEW")].map {
      ShellDefinitions(NameTable(shell: $0, shellTexts: texts))
        .text(reachedBy: SecretFlow.words(of: code))
    }
    return reached[0] != reached[1]
  }

  @Test(arguments: [
    "go() { echo OLD; }", "go () {\n  echo OLD\n}", "go()\n{\n  echo OLD\n}",
    "go() (\n  echo OLD\n)",
    "function go {\n  echo OLD\n}", "function go() { echo OLD; }", "NAME=OLD\ngo() { echo $NAME; }",
    "web_stop() { echo OLD; }\ngo() { \"${1}_stop\"; }",
    "web() { echo OLD; }\ngo() {\n  eval $x\n}",
    "f() { true; }; go() { echo OLD; } # both",
    "go() { test -e \"${1}\" || { echo OLD; exit 1; }; true; }",
    "go() {\n  cat <<X\nOLD\nX\n}", "inner() { echo OLD; }\ngo() { inner; }",
    "name=OLD\ngo() { echo $name; }", "base=OLD\nname=$base/x\ngo() { echo ${name}; }",
    "stop_db() { echo OLD; }\ngo() { \"stop_$1\"; }",
    "go() {\n  cat <<X\n}\nOLD\nX\n}", "name='a;\nOLD'\ngo() { echo $name; }",
  ])
  func aDefinitionCountsWhereItIsUsed(shell: String) {
    #expect(reaches("go", shell: shell))
    #expect(!reaches("other", shell: shell + "\nother() { true; }"))
  }

  @Test(arguments: [
    "export PGDATABASE=OLD", "PATH=/OLD:$PATH", "cd /OLD", "set -a\nDB=OLD", "set -eua\nDB=OLD",
    "set -o allexport\nDB=OLD", "db=OLD\nexport db",
    "a=1; export B=OLD",
    "f() { true; }; export B=OLD",
    "f() { true; }; export B=OLD\ng() {\n  true\n}", "do-it() { echo OLD; }",
    "setup() { cd /OLD; }\nsetup",
    "export A='\nb=OLD\n'", "export A='\n# OLD\n'", "DB=OLD . ./settings", "true; set -a\nDB=OLD",
    "f() if true; then :; fi\nexport B=OLD\n{ a=1; }", "f() { true; } > /OLD", "PATH+=:/OLD",
    "web() { echo OLD; }\ndo-it() { $1; }",
  ])
  func theRestCountsForAllCode(shell: String) {
    #expect(reaches("psql", shell: shell))
  }

  @Test func theTextOfAFileCountsWhereItIsUsed() {
    let shell = "SQL='select '\\''a'\\'';\nOLD\n'\ncd /srv"
    #expect(reaches("echo \"$SQL\"", shell: shell, texts: ["SQL"]))
    #expect(!reaches("psql", shell: shell, texts: ["SQL"]))
  }

  @Test func aCommentCountsNowhere() {
    #expect(!reaches("go", shell: "# OLD\ngo() { true; }"))
  }

  @Test(arguments: [
    ("f() { true; }", "export DB=shop\nf() { true; }", true),
    ("db=app\nexport DB=$db", "db=shop\nexport DB=$db", true),
    ("db=app\nexport TERM=dumb", "db=shop\nexport TERM=dumb", false),
  ])
  func aRollbackLearnsOfAnotherEnvironment(old: String, new: String, differs: Bool) {
    let (before, after) = (NameTable(shell: old), NameTable(shell: new))
    let edited = ShellDefinitions(before).words(editedIn: ShellDefinitions(after))
    #expect(edited.contains(ShellDefinitions.rest) == differs)
  }
}
