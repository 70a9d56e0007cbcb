import RunbookTestSupport
import Testing

@testable import RunbookApp
@testable import RunbookCore

@Suite("Paths on the server that a guest completes")
struct ServerPathTests {
  private func problem(_ path: String, _ value: String) throws -> String? {
    let runbook = try TestRunbook(
      """
      input name = "live"
      step which { ask file: string "Which file of $name?" }
      step show { run `echo "$file"` no rollback "a test" }
      step put on db { upload "\(path)" to "/etc/app" }
      """)
    return ServerPaths(of: runbook.plan, given: [.input("name"): .string(value)]).problem
  }

  @Test(arguments: [("conf/$name", "a/b"), ("$name.conf", "..a"), ("conf/$name/$file", "a")])
  func aValueInsideTheDirectoryIsAccepted(path: String, value: String) throws {
    #expect(try problem(path, value) == nil)
  }

  @Test(arguments: [
    ("conf/$name", "../a", PathPattern.Escape.parent), ("conf/.$name", "./a", .parent),
    ("$name/conf", "/etc", .absolute), ("$name", "a", .wholePath),
    ("$name/$file", "a", .wholePath), ("conf/$name", "a\nb", .lineBreak),
  ])
  func aWayOutIsNamed(path: String, value: String, escape: PathPattern.Escape) throws {
    #expect(try problem(path, value)?.hasSuffix(escape.rule) == true)
  }
}
