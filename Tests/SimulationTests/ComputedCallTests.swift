import Testing

@testable import RunbookCore

@Suite struct ComputedCallTests {
  @Test(arguments: [
    #""${service}_deploy""#, #"case $service in web) "${service}_deploy";; esac"#,
    #"until "${service}_deploy"; do :; done"#, #"X="a b" "${service}_deploy""#, #"f(){ $1; }"#,
    #"function f { $1; }"#, #"echo "got $("$name" now)""#, "cat <<E\nit's\nE\n$name", "eval x",
    #"true && ( $name )"#, #"$(name) now"#,
  ])
  func aComputedNameIsFound(_ code: String) { #expect(ComputedCalls.occur(in: code)) }

  @Test(arguments: [
    #"echo "deployed ($service)""#, #"x=$(date) y=$z"#, #"awk '{ a; $1 = 2 }' $file"#,
    "cp $a \\\n  $b", #"echo $(($a + 1)) $b"#, #"echo $(date) $b"#, #"list=($a $b)"#, "true # ; $a",
  ])
  func otherCodeHasNone(_ code: String) { #expect(!ComputedCalls.occur(in: code)) }
}
