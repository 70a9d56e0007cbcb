import Foundation
import RunbookCore
import RunbookSystem
import Testing

@testable import RunbookApp

@Suite("Cron times, zones, windows and freezes")
struct CalendarTests {
  private func utc(_ text: String) throws -> Timestamp {
    Timestamp(
      milliseconds: Int(try Date(text + ":00Z", strategy: .iso8601).timeIntervalSince1970) * 1000)
  }

  /// The first time is the start, and the others are due. All are in UTC.
  /// Use past dates for other zones: updates of tzdata change the future.
  @Test(arguments: [
    (
      "30 2 * * *", "Europe/Paris",
      "2021-03-27T00:00 2021-03-27T01:30 2021-03-28T01:00 2021-03-29T00:30"
    ),
    (
      "0,30 2,3 * * *", "Europe/Paris",
      "2021-03-28T00:00 2021-03-28T01:00 2021-03-28T01:30 2021-03-29T00:00"
    ),
    ("30 2 * * *", "Europe/Paris", "2021-10-30T12:00 2021-10-31T00:30 2021-11-01T01:30"),
    (
      "30 * * * *", "Europe/Paris",
      "2021-10-31T00:00 2021-10-31T00:30 2021-10-31T01:30 2021-10-31T02:30"
    ),
    ("*/30 2 * * *", "Europe/Paris", "2021-03-27T12:00 2021-03-29T00:00"),
    ("15 2 * * *", "Australia/Lord_Howe", "2021-10-02T00:00 2021-10-02T15:30 2021-10-03T15:15"),
    ("0 0 * * sun", "America/Havana", "2021-03-10T00:00 2021-03-14T05:00 2021-03-21T04:00"),
    ("0 0 13 * 5", "UTC", "2021-01-02T00:00 2021-01-08T00:00 2021-01-13T00:00 2021-01-15T00:00"),
    ("0 0 */2 * FRI", "UTC", "2021-01-02T00:00 2021-01-15T00:00"),
    ("0 0 29 feb *", "UTC", "2021-01-01T00:00 2024-02-29T00:00 2028-02-29T00:00"),
    (
      "0 0 * * sat-sun", "UTC",
      "2021-01-01T00:00 2021-01-02T00:00 2021-01-03T00:00 2021-01-09T00:00"
    ),
    ("5/20 3 ? * *", "UTC", "2021-01-01T03:05 2021-01-01T03:25 2021-01-01T03:45 2021-01-02T03:05"),
    ("0 0 ? * sat#2", "UTC", "2021-04-11T00:00 2021-05-08T00:00 2021-06-12T00:00 2021-07-10T00:00"),
    ("0 0 * feb 1#5", "UTC", "2001-01-01T00:00 2016-02-29T00:00"),
    ("0 0 * * friL", "UTC", "2021-04-01T00:00 2021-04-30T00:00 2021-05-28T00:00"),
    ("0 0 L * ?", "UTC", "2020-01-01T00:00 2020-01-31T00:00 2020-02-29T00:00 2020-03-31T00:00"),
    (
      "0 0 L-29,15 * *", "UTC",
      "2021-01-01T00:00 2021-01-02T00:00 2021-01-15T00:00 2021-02-15T00:00"
    ),
    ("0 0 * * mon/2", "UTC", "2021-01-06T00:00 2021-01-08T00:00 2021-01-11T00:00"),
    ("@monthly", "Asia/Kathmandu", "2021-01-01T00:00 2021-01-31T18:15"),
  ])
  func dueTimes(text: String, name: String, times: String) throws {
    let (cron, zone) = (try #require(Cron(text)), try #require(Zone(named: name)))
    let all = try times.split(separator: " ").map { try utc(String($0)) }
    #expect(
      all.dropLast().map { cron.next(after: $0, in: zone).rfc3339 }
        == all.dropFirst().map(\.rfc3339))
  }

  @Test(arguments: [
    ("0 0 3 ? * 7#2 *", "0 3 * * sat#2"), ("0 0/15 * ? * 2-6", "0/15 * * * mon-fri"),
    ("30 15 10 ? JUL 6L", "15 10 * jul friL"), ("0 0 0 L * ?", "0 0 L * *"),
    ("0 0 0 ? * L", "0 0 * * sat"), ("0 0 0 ? * 1,2/2", "0 0 * * sun,mon/2"),
    ("0 0 0 15W * ?", nil), ("0/5 0 0 * * ?", nil), ("0 0 0 * * ? 2030", nil), ("0 0 0 ? * 0", nil),
  ])
  func aQuartzExpressionIsTranslated(text: String, five: String?) throws {
    #expect(try #require(QuartzExpression(text)).translation == five)
    #expect(Cron(text) == nil)
  }

  @Test(arguments: [
    "0 0 L-30 feb *", "0 0 */31 * sat#2", "0 0 * * sat#6", "0 0 * * L", "? 0 * * *",
  ])
  func aTimeThatNeverComesIsRefused(text: String) {
    #expect(Cron(text) == nil)
  }

  /// After 2037 the files have only a rule. Both sides read the same file, so the rule may change.
  @Test(arguments: [
    "Europe/Paris", "Europe/Dublin", "America/Nuuk", "America/Santiago", "Africa/Cairo",
    "Australia/Lord_Howe", "Asia/Kolkata",
  ])
  func offsetsAreThoseOfTheCLibrary(name: String) throws {
    let zone = try #require(Zone(named: name))
    let times = try ["2024", "2041"].flatMap { year in
      let start = try utc(year + "-01-01T00:00")
      return (0..<365 * 48).map { start + $0 * 1_800_000 }
    }
    let input = times.map { "@\($0.milliseconds / 1000)\n" }.joined()
    let lines = try Program.run(
      "date", ["-f-", "+%z"], input: Array(input.utf8), environment: ["TZ": name], seconds: 60
    ).lines
    let expected = lines.compactMap { Int($0) }.map { ($0 / 100 * 60 + $0 % 100) * 60_000 }
    #expect(expected.count == times.count)
    #expect(zip(times, expected).first { zone.offset(at: $0) != $1 }?.0.rfc3339 == nil)
  }

  @Test func aTruncatedZoneIsRefused() throws {
    let file = try TextFile.bytes(of: "/usr/share/zoneinfo/Europe/Paris")
    #expect(
      (0..<file.count - 40).allSatisfy { Zone(name: "", file: Array(file.prefix($0))) == nil })
  }

  /// 4 January 2021 is a Monday, and Paris is an hour ahead.
  @Test(arguments: [
    (
      "window = Mon-Thu 22:00-04:00", "04T21:00 05T02:59 08T02:59",
      "04T02:00 04T20:59 05T03:00 08T21:00"
    ),
    ("window = Sat-Mon\nwindow = 9:00-10:00", "02T00:00 04T22:59 06T08:00", "04T23:00 06T09:00"),
    (
      "freeze = 2021-01-04 18:00 to 2021-01-05: move to the new hall", "04T16:59 05T23:00",
      "04T17:00 05T22:59"
    ),
    ("window = Mon, Tue\nfreeze = 2021-01-04", "04T23:00", "03T23:00 04T22:59"),
  ])
  func openAndClosed(rules: String, open: String, closed: String) throws {
    let environment = try Configuration(
      "[environment e]\ntime-zone = Europe/Paris\n" + rules, path: "/c"
    ).environments[0]
    let found = try (open + " " + closed).split(separator: " ").filter {
      environment.blackout(at: try utc("2021-01-" + $0)) == nil
    }
    #expect(found.joined(separator: " ") == open)
  }
}
