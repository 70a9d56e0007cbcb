import Testing

@testable import RunbookApp

@Suite("Mistakes in the service's configuration")
struct ConfigurationTests {
  private func line(_ text: String) -> Int? {
    #expect(throws: ConfigurationFile.Mistake.self) { try Configuration(text, path: "/c") }?.line
  }

  @Test(arguments: [
    "windows = Mon", "window", "window = Monday", "window = 10:00-10:00", "window = 22:00-25:00",
    "window = Mon,", "window = -",
    "freeze = 2027-02-30", "freeze = 2027-01-02 to 2027-01-01",
    "freeze = 2027-01-01 until 2027-01-09", "freeze = : x",
    "time-zone = UTC", "input = size", "input = a=2", "secret = token hunter2",
    "secret = token from file \"x\"", "notify = chat",
    "offer = a b", "committed-only = no", "remind-after = 5", "[environment e]",
    "[environment Prod]", "[environment]", "[", "=",
    "[environment f]\nwindow = Mon", "[schedule s]\nrunbook = a\ncron = @daily",
  ])
  func inAnEnvironment(text: String) {
    #expect(line("[environment e]\r\ntime-zone = UTC\r\ninput = a=1\r\n" + text) == 4)
  }

  @Test(arguments: [
    "* * * *", "60 * * * *", "*/0 * * * *", "*/90 * * * *", "5-1 * * * *", "0 0 30 2 *",
    "0 0 * * 8", "1, * * * *", "@reboot", "0 3 ? * 2-6", "0 3 ? * mon,6", "0 0 3 ? * MON",
  ])
  func inACronLine(text: String) {
    #expect(line("[schedule s]\nrunbook = a\ntime-zone = UTC\ncron = " + text) == 4)
  }

  @Test(arguments: [
    "environment = none", "time-zone = Mars/Base", "time-zone = ../../etc/passwd",
    "time-zone = Europe", "grace = 5s\ntime-zone = UTC", "override = all\ntime-zone = UTC",
  ])
  func inASchedule(text: String) {
    #expect(line("[schedule s]\nrunbook = a\ncron = @daily\n" + text) == 4)
  }
}
