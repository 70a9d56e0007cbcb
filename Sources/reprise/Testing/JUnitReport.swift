import RunbookCore
import RunbookLanguage
import RunbookRehearsal
import RunbookReport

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
        let advice = [Self.text(test.findings.filter { !$0.isError })] + (test.trial?.notes ?? [])
        let output = advice.filter { !$0.isEmpty }.joined(separator: "\n")
        if !output.isEmpty { text += "      <system-out>\(Self.escaped(output))</system-out>\n" }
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
        + (finding.details + (finding.remedy?.pieces(between: "\n") ?? [])).map { "\n  " + $0 }
        .joined()
    }.joined(separator: "\n")
  }

  private static func escaped(_ text: String) -> String {
    text.pieces(between: "\n").map {
      Printable.text($0).escaping(["&": "&amp;", "<": "&lt;", ">": "&gt;", "\"": "&quot;"])
    }.joined(separator: "\n")
  }
}
