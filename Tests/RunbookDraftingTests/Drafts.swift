import Foundation
import RunbookApp
import RunbookDrafting
import RunbookLanguage
import RunbookReport
import Testing

@testable import Harness

/// What `reprise new r --from FILE` makes of the text, without indentation. All that it writes must pass `check` and
/// `format --check`.
@MainActor func draft(
  _ text: String, as file: String = "page.md", in place: Workplace? = nil
) throws -> String {
  let place = try place ?? Workplace()
  let runbooks = place.directory + "/runbooks"
  try place.write(file, text)
  try NewRunbook(
    name: "r", from: "\(place.directory)/\(file)", on: nil, asksNothing: true, runbooks: runbooks,
    commands: Commands(stateFlags: [])
  ).create()
  let directory = RunbookDirectory(path: runbooks)
  for name in directory.names {
    let source = try TextFile.read("\(runbooks)/\(name).runbook")
    let compiled = try directory.compile(source)
    let found =
      try compiled.diagnostics + ShellReview.localDiagnostics(of: [source])
      + RunbookDirectory.examine(compiled, inventory: nil)
    #expect(found.filter(\.isError).map(\.summary) == [])
    let ofShell: [DiagnosticCode] = [.bashSyntax, .lostErrexit, .uncheckedPipeline]
    #expect(found.filter { ofShell.contains($0.code) }.map(\.summary) == [])
    #expect(RunbookLanguage.Formatter.format(source).text?.utf8.elementsEqual(source.bytes) == true)
  }
  let written = try TextFile.read(runbooks + "/r.runbook").bytes
  let lines = written.split(separator: 0x0A, omittingEmptySubsequences: false)
  return lines.map { String(decoding: $0.drop { $0 == 0x20 }, as: UTF8.self) }.joined(
    separator: "\n")
}
