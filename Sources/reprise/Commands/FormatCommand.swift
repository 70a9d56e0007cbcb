import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookLanguage
import RunbookSystem

/// `reprise format FILE…`
struct FormatCommand: Command {
  static let configuration = CommandConfiguration(
    commandName: "format", abstract: "Format runbooks in the standard style.",
    discussion: """
      reprise format runbooks/hello.runbook
      reprise format                             every runbook, part and test, and the site's
      reprise format --check                     only check; exit 1 if a file would change
      cat hello.runbook | reprise format -

      Embedded code and comments are only reindented; a runbook's behaviour never changes.
      """)

  static let isOutputOnly = false

  @Argument(help: ArgumentHelp("Files, or - for standard input.", valueName: "file"))
  var files: [String] = []
  @Flag(help: "Only list the files that would change.") var check = false
  @OptionGroup var place: RunbookOptions
  @OptionGroup var common: CommonOptions

  @MainActor func execute() async throws(CommandError) -> ExitStatus {
    var status = ExitStatus.done
    for path in files.isEmpty ? all : files {
      let source = try TextFile.read(path == "-" ? "/dev/stdin" : path)
      let (text, mistakes) = Formatter.format(source.normalized, hasName: path != "-")
      guard let text else {
        Output.error.write(
          DiagnosticRenderer.render(mistakes, color: common.errorStyle.isColored) + "\n")
        status = .runbook
        continue
      }
      let isSame = Array(text.utf8) == source.bytes
      if path == "-" {
        if !check { Output.standard.write(text) }
      } else if !isSame {
        if !check { try TextFile.write(text, to: path) }
        Output.standard.write((check ? "would change " : "formatted ") + path + "\n")
      }
      if check, !isSame, status == .done { status = .failed }
    }
    return status
  }

  /// Every runbook, part and test file in the runbooks directory.
  private var all: [String] {
    let parts = Path.join(place.directory, "parts")
    let tests = Path.join(place.directory, "tests")
    return [place.directory, parts].flatMap { directory in
      TextFile.runbooks(in: directory).map { Path.join(directory, $0 + ".runbook") }
    }
      + TextFile.names(in: tests).filter { $0.hasSuffix(".test") }.sorted().map {
        Path.join(tests, $0)
      }
  }
}
