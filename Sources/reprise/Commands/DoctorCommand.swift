import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookReport
import RunbookSystem

/// `reprise doctor`
struct DoctorCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "doctor", abstract: "Check this machine's setup and the state's integrity.",
    discussion: """
      reprise doctor
      reprise doctor --state /var/lib/reprise
      reprise doctor --head 9f86d0…           verify a run against its report

      Changes nothing and contacts no host. Every event of every run is verified against its hash. \
      Exits with 73 if the state is damaged, or 1 if something else that runs need is missing. \
      Hashes detect corruption, not tampering: anyone who can write to the state can recompute \
      them. To detect tampering, pass a chain head from a report kept elsewhere.
      """)

  @Flag(help: "One JSON object per finding (\(Documents.json)).") var json = false
  @Option(help: NotedHead.help) var head: NotedHead?
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    var findings = MachineHealth.findings + [runbooks] + service
    findings += await StateHealth(common.location, notedHead: head?.hash).findings
    for finding in findings { write(finding) }
    if findings.contains(where: { $0.area == .state && $0.grade == .bad }) { return .state }
    return findings.contains { $0.grade == .bad } ? .failed : .done
  }

  private var service: [Finding] {
    guard let current = ServiceConfiguration.current else { return [] }
    let content = current.content
    let problems = current.warning.map { [$0] } ?? content.warnings(for: RunbookDirectory(path: DefaultPlaces.runbooks))
    let counts = Words.count(content.environments.count, "environment") + " and " + Words.count(content.schedules.count, "schedule")
    return problems.map { Finding(area: .config, grade: .bad, text: $0) }.unlessEmpty
      ?? [Finding(area: .config, grade: .good, text: "\(counts) in \(content.path)")]
  }

  /// Reports the runbooks that `reprise run NAME` finds from the current directory.
  private var runbooks: Finding {
    let directory = RunbookDirectory(path: DefaultPlaces.runbooks)
    let count = directory.names.count
    if directory.path == BuiltInRunbooks.directory {
      return Finding(
        area: .runbooks, grade: .good,
        text:
          "\(Words.count(count, "runbook")) in this program: there is no runbooks/ here or above")
    }
    return Finding(
      area: .runbooks, grade: count == 0 ? .note : .good,
      text: "\(Words.count(count, "runbook")) in \(Path.whole(directory.path))",
      help: count == 0 ? "change to the directory that contains runbooks/, or write one: reprise new NAME" : nil)
  }

  @MainActor private func write(_ finding: Finding) {
    if json {
      Output.standard.writeJSON {
        $0.fields(
          ("area", finding.area.rawValue), ("grade", finding.grade.rawValue),
          ("text", finding.text),
          ("help", finding.help))
      }
      return
    }
    var line = Line()
    switch finding.grade {
    case .good: line.append(ShownState.done.glyph)
    case .note: line.append(ShownState.toCome.glyph)
    case .bad: line.append(ShownState.failed.glyph)
    }
    line.append(" " + finding.area.rawValue, .strong)
    line.pad(to: 12, gap: 2)
    line.append(finding.text)
    var lines = [line]
    if let help = finding.help {
      var more = Line()
      more.pad(to: 12)
      more.append(help, .quiet)
      lines.append(more)
    }
    Output.standard.write(lines.rendered(common.style))
  }
}
