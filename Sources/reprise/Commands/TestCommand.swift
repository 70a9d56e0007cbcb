import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// `reprise test [NAME…]`
struct TestCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "test", abstract: "Rehearse runbooks on simulated hosts.",
    discussion: """
      reprise test                          all runbooks
      reprise test switchover migrate
      reprise test --junit results.xml      for a CI that reads JUnit's format

      reprise test app --on test-hosts.tsv  on real, disposable hosts

      No host is contacted and no code is run. tests/NAME.test beside the runbooks defines host \
      responses and expected results (\(Documents.rehearsing)); without it, every step succeeds. \
      Each test is then killed and resumed at its events, rolled back and cancelled at its steps, \
      and the host of each step fails once. \

      With --on the runbook is run, killed, resumed and rolled back for real, and the files of \
      these hosts are compared. That applies only to tests without failures.

      Exits with 1 if a test fails, or 65 if a runbook or test has errors.
      """)

  @Argument(help: ArgumentHelp("The runbooks to test (default: all).", valueName: "name"))
  var names: [String] = []
  @Option(
    help: ArgumentHelp("Also write the results to this file, as JUnit XML.", valueName: "file"))
  var junit: String?
  @Option(help: ArgumentHelp("Override the declared inventory.", valueName: "file"))
  var inventory: String?
  @Option(
    help: ArgumentHelp("An inventory of test hosts, to run it there for real.", valueName: "file"))
  var on: String?
  @Option(
    help: ArgumentHelp(
      "With --on: a directory whose files are compared; may be repeated.", valueName: "dir"))
  var compare: [String] = ["/etc", "/home", "/opt", "/root", "/srv", "/usr/local", "/var/www"]
  @Option(help: ArgumentHelp("With --on: how many times to kill reprise.", valueName: "n"))
  var kills: Int = 3
  @OptionGroup var consent: ConsentOptions
  @OptionGroup var hosts: HostOptions
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    var results: [TestedRunbook] = []
    let trial = on.map { inventory in
      HostTrial.Manner(
        inventory: Path.whole(inventory), hosts: hosts, common: common, places: compare,
        kills: kills, confirmsAll: consent.confirmsAll)
    }
    let names = names.isEmpty ? RunbookDirectory(path: place.directory).names : names
    if names.isEmpty { throw CommandError.noSuchRunbook("", directory: place.directory, known: []) }
    for name in names {
      let result = try await TestedRunbook(
        name, in: place.directory, inventory: inventory, trial: trial)
      Output.standard.write(result.lines.rendered(common.style))
      if !result.mistakes.isEmpty {
        Output.error.write(
          DiagnosticRenderer.render(result.mistakes, color: common.errorStyle.isColored) + "\n")
      }
      results.append(result)
    }
    if results.count > 1 { Output.standard.write(summary(results).rendered(common.style)) }
    if let junit { try TextFile.write(JUnitReport(results).text, to: junit) }
    if results.contains(where: { !$0.mistakes.isEmpty }) { return .runbook }
    return results.allSatisfy(\.isPassed) ? .done : .failed
  }

  private func summary(_ results: [TestedRunbook]) -> [Line] {
    let failed = results.filter { !$0.isPassed }.map(\.name)
    let tests = Words.count(results.reduce(0) { $0 + $1.tests.count }, "test")
    let runbooks = Words.count(results.count, "runbook")
    var line = Line()
    line.append((failed.isEmpty ? ShownState.done : .failed).glyph)
    line.append(" \(tests) of \(runbooks)")
    line.append(failed.isEmpty ? ": all pass" : ", failed: \(Words.list(failed, most: 20))")
    if on == nil { line.append(" (simulated, no code ran)") }
    return [line]
  }
}
