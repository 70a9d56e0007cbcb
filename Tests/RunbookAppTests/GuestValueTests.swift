import RunbookTestSupport
import Testing

@testable import RunbookApp
@testable import RunbookCore

@Suite("Paths and addresses that a guest completes")
struct GuestValueTests {
  private func problem(_ path: String, _ value: String) throws -> String? {
    let runbook = try TestRunbook(
      """
      input name = "live"
      step which { ask file: string "Which file of $name?" }
      step show { run `echo "$file"` no rollback "a test" }
      step put on db { upload "\(path)" to "/etc/app" }
      """)
    return GuestValues(plan: runbook.plan, given: [.input("name"): .string(value)], isLimited: true)
      .problem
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

  private func escape(_ address: String, _ value: String, isLimited: Bool) throws -> String? {
    let runbook = try TestRunbook(
      "input name = \"1\"\nstep ask on db { check http \"\(address)\" }")
    return GuestValues(
      plan: runbook.plan, given: [.input("name"): .string(value)], isLimited: isLimited
    ).problem
  }

  @Test(arguments: [
    ("http://db:$name/", "8008"), ("http://$host$name", "/health?a=@b"),
    ("http://db$name", ":81/x"),
    ("https://$name.example.org/", "eu-1"), ("http://db-$name/", "eu"),
    ("http://db/$name", "@other//.."), ("$name-db:5432", "eu"),
  ])
  func aValueMayCompleteAnAddress(address: String, value: String) throws {
    #expect(try escape(address, value, isLimited: true) == nil)
  }

  @Test(arguments: [
    ("http://db:$name/", "1@other"), ("http://$host$name", ".other.org/"),
    ("http://db$name", "@other"),
    ("https://$name.example.org/", "other.org/"), ("https://$name.example.org/", "other#"),
    ("http://db-$name/", "a.b"),
    ("http://example.co$name", "m"), ("http://127.0.0.1$name", "0"), ("http://db$name", "\\@other"),
    ("http://me:$name@db/", "x@other/"), ("$name-db:5432", "other.org/"), ("$name-db:5432", "a.b"),
  ])
  func nobodyMayChangeItsHost(address: String, value: String) throws {
    #expect(
      try escape(address, value, isLimited: false)?.hasSuffix("must not change its host.") == true)
  }

  @Test(arguments: ["$name", "http://$name/health", "http://$name:8008"])
  func onlyAGuestWithoutLimitsMayChooseAHost(address: String) throws {
    #expect(try escape(address, "other", isLimited: false) == nil)
    #expect(
      try escape(address, "other", isLimited: true)?.hasSuffix("can't choose its host.") == true)
  }
}
