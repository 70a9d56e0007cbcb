import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `--format` of `report`
enum ReportFormat: String, ExpressibleByArgument, CaseIterable {
  case markdown, html, json
}

extension ReportWords.Language: ExpressibleByArgument {}

/// `reprise report RUN`
struct ReportCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "report", abstract: "Generate a report of a run.",
    discussion: """
      reprise report 7f3c                                       Markdown
      reprise report 7f3c --format html -o incident.html        a self-contained page
      reprise report 7f3c --language fr

      reprise report 7f3c --head 9f86d0…                        verify an earlier report's head

      Verifies the run's hash chain and includes its head in the report. Exits with 73 if the \
      journal is damaged. Anyone who can write to the state can rebuild the chain; to detect that, \
      keep the head elsewhere and pass it with --head.
      """)

  @Argument(help: "A run id, id prefix or runbook name.") var run: String
  @Option(help: ArgumentHelp("markdown, html or json (\(Documents.json)).", valueName: "format"))
  var format: ReportFormat = .markdown
  @Option(
    help: ArgumentHelp(
      "en or fr (default: that of the runbook's own report, else en).", valueName: "language"))
  var language: ReportWords.Language?
  @Option(
    name: .shortAndLong,
    help: ArgumentHelp("A file to write instead of standard output.", valueName: "file"))
  var output: String?
  @Option(help: NotedHead.help) var head: NotedHead?
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws -> ExitStatus {
    let (store, summary) = try await common.location.openToRead(run)
    if let head, try await store.event(hash: head.hash)?.run != summary.id {
      throw JournalError.damaged(
        path: common.location.shownState,
        detail: "run \(summary.id) has no event with the given head")
    }
    LargePages.prepare(forEvents: summary.eventCount)
    let document = try await store.document(of: summary, state: common.location.shownState)
    let words = ReportWords(
      language ?? document.declaredLanguage.flatMap { ReportWords.Language(rawValue: $0) } ?? .en)
    let text: String
    switch format {
    case .markdown: text = MarkdownReport.render(document, words, time: SessionReporter.local)
    case .html: text = HTMLReport.render(document, words, time: SessionReporter.local)
    case .json: text = JSONReport.render(document, words)
    }
    // A remote caller writes the file on their own machine.
    guard let output, Caller.current == nil else {
      Output.standard.write(text)
      return .done
    }
    try TextFile.write(text, to: output)
    return .done
  }
}

/// `--head HASH`: the chain head that a report named, kept where the state's owner can't change it.
struct NotedHead: ExpressibleByArgument {
  static let help = ArgumentHelp(
    "A previously recorded chain head to verify.", valueName: "hash")

  let hash: [UInt8]

  init?(argument: String) {
    let digits = Array(argument.utf8)
    let bytes = stride(from: 0, to: digits.count, by: 2).compactMap {
      UInt8(String(decoding: digits[$0..<min($0 + 2, digits.count)], as: UTF8.self), radix: 16)
    }
    guard digits.count == 64, bytes.count == 32, !digits.contains(UInt8(ascii: "+")) else {
      return nil
    }
    hash = bytes
  }
}
