import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookReport
import RunbookSystem

/// `reprise check FILE…`
struct CheckCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "check", abstract: "Check runbooks for errors without running them.",
    discussion: """
      reprise check runbooks/hello.runbook
      reprise check                              every runbook in the directory
      reprise check && reprise format --check    before a commit
      reprise check - <hello.runbook             as if it were in the directory
      reprise check --explain R109               explain a diagnostic code

      No runbook code is run. Shell code is parsed by the local shells. If shellcheck is \
      installed, its findings are shown as warnings.
      """)

  @Argument(
    help: ArgumentHelp("Files, names of runbooks, or - for standard input.", valueName: "file"))
  var files: [String] = []
  @Option(help: ArgumentHelp("Override the declared inventory.", valueName: "file"))
  var inventory: String?
  @Flag(help: "One JSON object per diagnostic (\(Documents.json)).") var json = false
  @Option(help: ArgumentHelp("Explain a diagnostic code, such as R109.", valueName: "code"))
  var explain: String?
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws(CommandError) -> ExitStatus {
    if let explain { return try tell(explain) }
    let names = files.isEmpty ? RunbookDirectory(path: place.directory).names : files
    if names.isEmpty {
      throw .usage(
        "there are no runbooks in \(place.directory)", help: "pass their directory with --runbooks DIR")
    }
    var status = ExitStatus.done
    var unread: [(inventory: String, reason: String, files: [String])] = []
    var compiled: [(file: String, result: Compiler.Result)] = []
    for name in names {
      if name == "-" {
        let isBroughtAlong = place.directory == BuiltInRunbooks.directory
        let directory = RunbookDirectory(path: isBroughtAlong ? "" : place.directory)
        compiled.append((name, try directory.compileInput()))
        continue
      }
      let (directory, file) = try RunbookDirectory.find(name, in: place.directory)
      compiled.append((file, try directory.compile(file)))
    }
    let shells = compiled.map { ShellReview.shell(of: $0.result.sources) }
    var reviews: [String: [Diagnostic]] = [:]
    for (shell, members) in Dictionary(grouping: zip(shells, compiled), by: \.0) {
      reviews[shell] = ShellReview.localDiagnostics(of: members.flatMap(\.1.result.sources), shell: shell)
    }
    var shown: [Origin: Set<String>] = [:]
    var told: Set<String> = []
    for (shell, (file, result)) in zip(shells, compiled) {
      let files = Set(result.sources.map(\.name))
      let forGuests = ServiceConfiguration.current == nil ? [] : Binder.openInputs(of: result)
      let ofCode = (reviews[shell, default: []] + forGuests).filter { found in
        guard let origin = found.origin, files.contains(origin.file),
          !found.repeats(result.diagnostics)
        else { return false }
        // Repeat a part's errors for every runbook that uses it, but show each warning only once.
        return found.isError || shown[origin, default: []].insert(found.summary).inserted
      }
      let diagnostics =
        result.diagnostics + ofCode
        + (try inventoryMistakes(result) { path, reason in
          if let known = unread.firstIndex(where: { $0.inventory == path }) {
            unread[known].files.append(file)
          } else {
            unread.append((path, reason, [file]))
          }
        })
      if diagnostics.contains(where: \.isError) { status = .runbook }
      // Runbooks share their inventory, and with it its warnings.
      let new: [Diagnostic] = diagnostics.filter { json || $0.isError || told.insert(Self.json($0)).inserted }
      write(new, file)
    }
    for (inventory, reason, files) in unread {
      Output.error.write(
        "groups of \(Words.list(files)) are not checked: \(inventory) can't be read: \(reason)\n")
    }
    return status
  }

  @MainActor private func tell(_ text: String) throws(CommandError) -> ExitStatus {
    guard let code = DiagnosticCode.named(text) else {
      let known = DiagnosticCode.allCases.map(\.rawValue)
      throw .usage(
        "unknown diagnostic code `\(text)`",
        help: Suggestion.nearest(to: text.uppercased(), among: known).map {
          "did you mean `\($0)`?"
        }
          ?? "the code is the part in brackets, such as R109 in error[R109]")
    }
    Output.standard.write(code.rawValue + "\n\n" + Words.wrapped(code.explanation) + "\n")
    return .done
  }

  /// An unreadable declared inventory goes to `unread` and does not stop the check: runbooks may be written
  /// on a machine that does not have the inventory.
  @MainActor private func inventoryMistakes(
    _ result: Compiler.Result, unread: (_ path: String, _ reason: String) -> Void
  ) throws(CommandError) -> [Diagnostic] {
    do throws(CommandError) {
      return try RunbookDirectory.examine(result, inventory: inventory)
    } catch {
      guard inventory == nil, case .unreadable(let path, let reason, _) = error else { throw error }
      unread(path, reason)
      return []
    }
  }

  @MainActor private func write(_ diagnostics: [Diagnostic], _ file: String) {
    if json {
      for diagnostic in diagnostics { Output.standard.write(Self.json(diagnostic) + "\n") }
      return
    }
    if diagnostics.isEmpty {
      var line = Line()
      line.append(ShownState.done.glyph)
      line.append(" \(file): no errors")
      Output.standard.write([line].rendered(common.style))
    } else {
      Output.standard.write(
        DiagnosticRenderer.render(diagnostics, color: common.style.isColored) + "\n")
    }
  }

  private static func json(_ diagnostic: Diagnostic) -> String {
    JSONWriter.text {
      $0.fields(
        ("severity", diagnostic.severity.rawValue), ("code", diagnostic.code.rawValue),
        ("summary", diagnostic.summary), ("file", diagnostic.origin?.file),
        ("line", diagnostic.origin?.line), ("column", diagnostic.origin?.column),
        ("help", diagnostic.help))
    }
  }
}

extension Diagnostic {
  /// Whether shellcheck reports bash syntax on a line for which the compiler already does.
  fileprivate func repeats(_ compiled: [Diagnostic]) -> Bool {
    code == .shellcheck && help?.hasPrefix("shellcheck SC3") == true
      && compiled.contains { $0.code == .bashSyntax && $0.origin?.place == origin?.place }
  }
}
