import Testing

@testable import RunbookReport

@Suite struct ShellLineTests {
  private static let values: [String: String] = [
    "v": "2.4", "hosts": "a b", "odd": #"a"$b; c"#, "none": "",
  ]

  @Test(arguments: [
    (#"get $v "${v}-x" --v=$v $hosts"#, #"get 2.4 "2.4-x" --v=2.4 a b"#),
    (#"echo "it's $v" $v"#, #"echo "it's 2.4" 2.4"#),
    (#"echo "$odd" "$none""#, #"echo "a\"\$b; c" """#),
    (#"test "$(awk '{ print $v }' "$v")" = $v"#, #"test "$(awk '{ print $v }' "2.4")" = 2.4"#),
  ])
  func fillsInWhatTheShellWouldExpand(line: String, expected: String) {
    #expect(ShellLine(line).filled { Self.values[$0] } == expected)
  }

  @Test(arguments: [
    #"echo '$v' \$v $$v $value ${v%.*} $1 $"#, "echo $odd $none", #"v=3; echo "$v""#,
    "for v in 1 2; do echo $v; done", "ls | while read -r v; do echo $v; done", "jq {v}",
    "all=$hosts", #"get "$url$v""#,
  ])
  func leavesWhatWouldMeanSomethingElse(line: String) {
    #expect(ShellLine(line).filled { Self.values[$0] } == line)
  }
}
