import RunbookPlan
import Testing

@Suite struct ComputedCallTests {
  @Test(arguments: [
    #""${service}_deploy""#, #"case $service in web) "${service}_deploy";; esac"#,
    #"until "${service}_deploy"; do :; done"#, #"X="a b" "${service}_deploy""#, #"f(){ $1; }"#,
    #"function f { $1; }"#, #"echo "got $("$name" now)""#, "cat <<E\nit's\nE\n$name", "eval x",
    #"true && ( $name )"#, #"$(name) now"#, "`name` now", #"\eval x"#,
  ])
  func aComputedNameIsFound(_ code: String) { #expect(ShellCode(code).callsAnything) }

  @Test(arguments: [
    #"echo "deployed ($service)""#, #"x=$(date) y=$z"#, #"awk '{ a; $1 = 2 }' $file"#,
    "cp $a \\\n  $b", #"echo $(($a + 1)) $b"#, #"echo $(date) $b"#, #"list=($a $b)"#, "true # ; $a",
    "local list=($a $b)", "cat <<E\n$name\nE", "[[ $a && $b ]]", #"\cp a b"#,
  ])
  func otherCodeHasNone(_ code: String) { #expect(!ShellCode(code).callsAnything) }
}
