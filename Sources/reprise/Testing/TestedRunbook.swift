import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookRehearsal
import RunbookReport
import RunbookSystem

/// A runbook with the results of its tests.
struct TestedRunbook {
  struct Test {
    var test: TestCase
    var examination: Examination?
    /// All findings, including the reasons why a test could not start.
    var findings: [RehearsalFinding]
    var milliseconds: Int

    var errors: [RehearsalFinding] { findings.filter(\.isError) }
  }

  let name: String
  private(set) var tests: [Test] = []
  /// Errors in the runbook, its inventory or its tests that kept tests from running.
  private(set) var mistakes: [Diagnostic] = []
  private let isOnHosts: Bool
  private var plan: Plan?
  private var inventory: String?
  private var coverage = Coverage()

  var isPassed: Bool { mistakes.isEmpty && tests.allSatisfy(\.errors.isEmpty) }

  /// - Parameter trial: set to test on real hosts instead of simulated ones.
  @MainActor init(
    _ runbook: String, in directory: String, inventory override: String?,
    trial: HostTrial.Manner? = nil
  ) async throws {
    let (directory, file) = try RunbookDirectory.find(runbook, in: directory)
    name = SourceFile(name: file, text: "").stem
    isOnHosts = trial != nil
    let loaded: RunbookDirectory.Loaded
    let cases: [TestCase]
    do throws(CommandError) {
      loaded = try directory.load(file)
      let path = Path.join(Path.join(directory.path, "tests"), name + ".test")
      let tests = TextFile.exists(path) ? try TextFile.read(path).normalized : nil
      let own = tests.flatMap { TestCompiler.inventory(of: $0) }
      inventory = override ?? own.map { Path.join(Path.directory(of: path), $0) }
      cases = try Self.compile(tests, for: loaded, inventory: inventory)
    } catch {
      guard case .mistakes(let found) = error else { throw error }
      mistakes = found
      return
    }
    plan = loaded.plan
    if let trial { try HostTrial.agree(to: loaded.plan, trial) }
    let clock = SystemClock()
    for test in cases where trial == nil || test.fitsRealHosts {
      let start = clock.now().milliseconds
      var result = Test(
        test: test, findings: Self.missingInputs(test, loaded.plan), milliseconds: 0)
      if let trial, result.findings.isEmpty {
        result.findings = try await HostTrial.findings(of: test, loaded, trial)
      } else if result.findings.isEmpty {
        let binding: Binding
        do throws(CommandError) {
          binding = try RunbookDirectory.bind(loaded, inventory: inventory, inputs: test.inputs)
            .binding
        } catch {
          guard case .mistakes(let found) = error else { throw error }
          mistakes += found
          continue
        }
        let examination = try await Examination(Rehearsal(test, loaded.plan, binding))
        coverage.formUnion(examination.coverage)
        result.findings = examination.findings
        result.examination = examination
      }
      result.milliseconds = clock.now().milliseconds - start
      tests.append(result)
    }
  }

  /// The tests in `file`. Without a file, one default test in which everything works.
  private static func compile(
    _ file: SourceFile?, for loaded: RunbookDirectory.Loaded, inventory: String?
  ) throws(CommandError) -> [TestCase] {
    guard let file else { return [TestCase(name: "as-it-stands", origin: loaded.plan.origin)] }
    let (hosts, found) = try RunbookDirectory.inventory(
      of: loaded.plan, sources: loaded.sources, override: inventory, runsAnsible: true)
    if found.contains(where: \.isError) { throw .mistakes(found) }
    let (tests, mistakes) = TestCompiler.compile(
      file, for: loaded.plan, hosts: hosts?.rows.map(\.host.name) ?? [])
    if !mistakes.isEmpty { throw .mistakes(mistakes) }
    return tests
  }

  private static func missingInputs(_ test: TestCase, _ plan: Plan) -> [RehearsalFinding] {
    plan.inputs.filter { $0.defaultValue == nil && test.inputs[$0.name] == nil }.map { input in
      RehearsalFinding(
        text: "the test gives no value for input `\(input.name)`",
        remedy: "input \(input.name) = \(input.type == .string ? "\"…\"" : "…")")
    }
  }

  // MARK: - On a screen

  var lines: [Line] {
    var lines = tests.flatMap(lines)
    // Print a warning that applies to several steps only once.
    var advice: [String: (finding: RehearsalFinding, steps: Set<StepPath>)] = [:]
    for finding in tests.flatMap(\.findings) where !finding.isError {
      advice[finding.text, default: (finding, [])].steps.formUnion(
        [finding.step].compactMap(\.self))
    }
    if !advice.isEmpty { lines.append(Line("  Not safe to interrupt:")) }
    for (finding, steps) in advice.values.sorted(by: { $0.finding.text < $1.finding.text }) {
      var shown = finding
      shown.step = Words.list(steps.sorted(), most: 12)
      lines += Self.lines(shown, .inDoubt)
    }
    return lines + uncovered
  }

  private func lines(_ test: Test) -> [Line] {
    var line = Line()
    line.append((test.errors.isEmpty ? ShownState.done : .failed).glyph)
    line.append(" \(name)", .strong)
    line.append("  \(test.test.title ?? test.test.name)")
    if !isOnHosts { line.append("  simulated, no code ran") }
    if let examination = test.examination, examination.interruptions > 0 {
      var text = "; interrupted \(Words.count(examination.interruptions, "time"))"
      if examination.leftOut > 0 {
        text += ", skipping \(examination.leftOut) of its \(examination.run.facts.count) events"
      }
      line.append(text, .quiet)
    }
    return [line] + test.errors.flatMap { Self.lines($0, .failed) } + missingFile(test)
  }

  /// Says which test file to write, if the default test lacked a value.
  private func missingFile(_ test: Test) -> [Line] {
    guard !isOnHosts, test.test.origin == plan?.origin,
      test.examination?.interruptions ?? 0 == 0
    else { return [] }
    return [Line("    set it in tests/\(name).test: test NAME { … } (\(Documents.rehearsing))")]
  }

  private static func lines(_ finding: RehearsalFinding, _ state: ShownState) -> [Line] {
    var line = Line("  ")
    line.append(state.glyph)
    line.append(" ")
    if let step = finding.step { line.append(step + ": ", .strong) }
    line.append(finding.text)
    if let origin = finding.origin { line.append("  " + origin.place, .quiet) }
    guard let remedy = finding.remedy else { return [line] }
    return [line, Line("      " + remedy, .quiet)]
  }

  private var uncovered: [Line] {
    guard let plan, tests.contains(where: { $0.examination?.interruptions ?? 0 > 0 }) else {
      return []
    }
    let missing = coverage.missing(in: plan)
    return [
      ("steps", missing.steps), ("alternatives", missing.alternatives),
      ("rollbacks", missing.rollbacks),
    ].filter { !$0.1.isEmpty }.map { what, names in
      Line("  \(what) that no test runs: \(Words.list(names, most: 8))", .quiet)
    }
  }
}

/// The results as CI systems read them.
struct JUnitReport {
  private let results: [TestedRunbook]

  init(_ results: [TestedRunbook]) { self.results = results }

  var text: String {
    var text = "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<testsuites>\n"
    for result in results {
      let failures = result.tests.count { !$0.errors.isEmpty }
      let errors = result.mistakes.isEmpty ? 0 : 1
      let count = result.tests.count + errors
      text +=
        "  <testsuite name=\"\(Self.escaped(result.name))\" tests=\"\(count)\" "
        + "failures=\"\(failures)\" errors=\"\(errors)\">\n"
      if errors > 0 {
        text += testCase(result.name, "compiles", 0) + ">\n"
        text += element("error", DiagnosticRenderer.render(result.mistakes)) + "    </testcase>\n"
      }
      for test in result.tests {
        text += testCase(result.name, test.test.name, test.milliseconds) + ">\n"
        if !test.errors.isEmpty { text += element("failure", Self.text(test.errors)) }
        let advice = test.findings.filter { !$0.isError }
        if !advice.isEmpty {
          text += "      <system-out>\(Self.escaped(Self.text(advice)))</system-out>\n"
        }
        text += "    </testcase>\n"
      }
      text += "  </testsuite>\n"
    }
    return text + "</testsuites>\n"
  }

  private func testCase(_ runbook: String, _ name: String, _ milliseconds: Int) -> String {
    let digits = String(milliseconds % 1000)
    let fraction = String(repeating: "0", count: 3 - digits.count) + digits
    return "    <testcase classname=\"\(Self.escaped(runbook))\" name=\"\(Self.escaped(name))\" "
      + "time=\"\(milliseconds / 1000).\(fraction)\""
  }

  private func element(_ name: String, _ text: String) -> String {
    let first = text.split(separator: "\n").first.map(String.init) ?? ""
    return "      <\(name) message=\"\(Self.escaped(first))\">\(Self.escaped(text))</\(name)>\n"
  }

  private static func text(_ findings: [RehearsalFinding]) -> String {
    findings.map { finding in
      (finding.step.map { $0 + ": " } ?? "") + finding.text
        + (finding.remedy.map { "\n  " + $0 } ?? "")
    }.joined(separator: "\n")
  }

  private static func escaped(_ text: String) -> String {
    text.pieces(between: "\n").map {
      Printable.text($0).escaping(["&": "&amp;", "<": "&lt;", ">": "&gt;", "\"": "&quot;"])
    }.joined(separator: "\n")
  }
}
