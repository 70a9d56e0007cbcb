import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// `reprise test [NAME…]`
struct TestCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "test", abstract: "Rehearse runbooks on simulated or real hosts.",
    discussion: """
      reprise test                          all runbooks, simulated
      reprise test switchover migrate
      reprise test --junit results.xml      for a CI that reads JUnit's format

      reprise test app --image app-host     for real, in Podman containers
      reprise test app --on test-hosts.tsv  for real, on disposable hosts of your own

      By default no host is contacted and no code is run. tests/NAME.test beside the runbooks defines host \
      responses and expected results (\(Documents.rehearsing)); without it, every step succeeds. \
      Each test is then killed and resumed at its events, rolled back and cancelled at its steps, \
      and the host of each step fails once. \

      With --image or --on the runbook is run and rolled back for real, whole and up to each step. The hosts' \
      files, packages, services, ports and databases, and the runbook's checks, must then be as before. With --image, \
      actions are also made to fail between their commands, and the hosts are booted. That applies only to tests \
      without failures.

      Exits with 1 if a test fails, or 65 if a runbook or test has errors.
      """)

  @Argument(help: ArgumentHelp("The runbooks to test (default: all).", valueName: "name"))
  var names: [String] = []
  @Option(
    help: ArgumentHelp("Also write the results to this file, as JUnit XML.", valueName: "file"))
  var junit: String?
  @OptionGroup var given: InputOptions
  @OptionGroup var trial: TrialOptions
  @OptionGroup var consent: ConsentOptions
  @OptionGroup var hosts: HostOptions
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    var results: [TestedRunbook] = []
    let real = trial.isReal ? RealTests(options: trial, hosts: hosts, confirmsAll: consent.confirmsAll) : nil
    let names = names.isEmpty ? RunbookDirectory(path: place.directory).names : names
    if names.isEmpty { throw CommandError.noSuchRunbook("", directory: place.directory, known: []) }
    for name in names {
      let result = try await TestedRunbook(
        name, in: place.directory, inventory: given.inventory,
        inputs: try given.values(for: (try? RunbookDirectory.load(name, in: place.directory))?.plan.inputs ?? []),
        real: real)
      Output.standard.write(result.lines.rendered(common.style))
      if !result.mistakes.isEmpty {
        Output.error.write(
          DiagnosticRenderer.render(result.mistakes, color: common.errorStyle.isColored) + "\n")
      }
      results.append(result)
    }
    if results.count > 1 { Output.standard.write(summary(results).rendered(common.style)) }
    if real == nil, results.allSatisfy(\.isPassed) {
      let name = self.names.count == 1 ? Commands.quoted(self.names[0]) : "NAME"
      let hint = Line("To run the code for real, on throwaway hosts:  ").ending(with: "reprise test \(name) --image IMAGE")
      Output.standard.write(hint.rendered(common.style))
    }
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
    if !trial.isReal { line.append(" (simulated, no code ran)") }
    return [line]
  }
}
