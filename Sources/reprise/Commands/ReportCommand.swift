import ArgumentParser
import Runbook
import RunbookApp
import RunbookSystem

/// `--format` of `report`
enum ReportFormat: String, ExpressibleByArgument, CaseIterable {
  case markdown, html, json
}

extension ReportWords.Language: ExpressibleByArgument {}

/// `reprise report RUN`
struct ReportCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "report", abstract: "A run as a document to file or to send.",
    discussion: """
      reprise report 7f3c                                       Markdown
      reprise report 7f3c --format html -o incident.html        one page that fetches nothing
      reprise report 7f3c --language fr

      reprise report 7f3c --head 9f86d0…                        the head that an earlier report named

      The chain of the run's events is followed to its head, which the report names: a journal that \
      was damaged is refused with 73. Who can write in the state can make a new chain as well: only a \
      head that was noted elsewhere, and is given with --head, shows that.
      """)

  @Argument(help: "A run's id, the beginning of one, or a runbook's name.") var run: String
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
    let store = try await common.location.openStore()
    let summary = try await store.find(run)
    if let head, try await store.event(hash: head.hash)?.run != summary.id {
      throw JournalError.damaged(
        path: common.location.shownState,
        detail: "run \(summary.id) has no event with the noted head")
    }
    let document = try await store.document(of: summary, state: common.location.shownState)
    let declared = try await store.state(of: summary.id).plan.reports.first?.language
    let words = ReportWords(
      language ?? declared.flatMap { ReportWords.Language(rawValue: $0) } ?? .en)
    let text: String
    switch format {
    case .markdown: text = MarkdownReport.render(document, words, time: SessionReporter.local)
    case .html: text = HTMLReport.render(document, words, time: SessionReporter.local)
    case .json: text = JSONReport.render(document, words)
    }
    guard let output else {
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
    "A chain head that was noted elsewhere, to compare with.", valueName: "hash")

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
