import Foundation

@testable import Harness

/// What a page of docs/guide has its reader do, in order.
///
/// - A fence after a line that ends with "`NAME`:" is a file in the reader's directory; `/NAME` is one on each
///   host. A fence `runbook` without a name goes on with it. Where the file is there already it has to say the
///   same, apart from empty lines.
/// - In a fence `console` each `$ COMMAND` is typed at a terminal, and what it prints stands below it;
///   `console NAME` is another terminal. "…" stands for anything; after other lines a last "…" says that more may come.
/// - `<!-- # COMMAND -->` is what befalls the reader, such as a cable that is pulled out. Root does it; `$desk` and
///   `$web_1` to `$web_3` are the directories of the machines. `<!-- NAME$ COMMAND -->` is typed unseen.
/// - A fence `yaml` or `ini` belongs to another program.
struct GuidePage {
  enum Piece {
    case file(name: String, text: String)
    case command(String, terminal: String, shown: [String])
    case event(String)
  }

  static let directory = URL(filePath: Repository.endToEndTests)
    .appending(path: "../../docs/guide").standardized
  /// The runbooks of daily work have a page each, of the same name. Their readers begin with `daily`.
  static let examples = wanted(exampleNames)
  /// All others. Their readers begin with `first`. Acceptance/containers follows its own pages.
  static let general = wanted(
    names(of: "md", in: "").filter { !(exampleNames + ["README", "daily", "containers", "throwaway"]).contains($0) })

  private static let exampleNames = names(of: "runbook", in: "../../runbooks/examples").filter {
    $0 != "site"
  }

  /// `REPRISE_PAGE=machines` is for somebody who works on that page.
  private static func wanted(_ pages: [String]) -> [String] {
    guard let page = ProcessInfo.processInfo.environment["REPRISE_PAGE"] else { return pages }
    return pages.filter { $0 == page }
  }

  private static func names(of kind: String, in folder: String) -> [String] {
    let files = try? FileManager.default.contentsOfDirectory(
      atPath: directory.appending(path: folder).path)
    return (files ?? []).filter { $0.hasSuffix("." + kind) }.map {
      String($0.dropLast(kind.count + 1))
    }.sorted()
  }

  private(set) var pieces: [Piece] = []

  /// The files that all other pages go on with: those that are no runbook of their own.
  var shared: [Piece] {
    pieces.filter { piece in
      guard case .file(let name, let text) = piece else { return false }
      return !(name.hasSuffix(".runbook") && text.contains("step "))
    }
  }

  init(_ name: String) throws {
    let text = try String(contentsOf: Self.directory.appending(path: name + ".md"), encoding: .utf8)
    var lines = text.components(separatedBy: "\n")[...]
    var before = ""
    while let line = lines.popFirst() {
      if let event = line.wholeMatch(of: /<!-- # (.*) -->/) {
        pieces.append(.event(String(event.1)))
      }
      if let typed = line.wholeMatch(of: /<!-- (\w+)\$ (.*) -->/) {
        pieces.append(.command(String(typed.2), terminal: String(typed.1), shown: ["…"]))
      }
      let fence = line.prefix { $0 == "`" }
      guard fence.count >= 3 else {
        if !line.isEmpty { before = line }
        continue
      }
      let body = Array(lines.prefix { $0 != fence })
      lines = lines.dropFirst(body.count + 1)
      let text = body.joined(separator: "\n") + "\n"
      let kind = line.dropFirst(fence.count).split(separator: " ")
      if kind.first == "console" {
        pieces += Self.commands(body, at: kind.dropFirst().first.map(String.init) ?? "first")
      } else if kind != ["ini"], let file = before.firstMatch(of: /`([^`]+)`:$/) {
        pieces.append(.file(name: String(file.1), text: text))
      } else if kind == ["runbook"], case .file(let name, let beginning) = pieces.last {
        pieces[pieces.count - 1] = .file(name: name, text: beginning + text)
      } else if kind.first != "yaml", kind != ["ini"] {
        throw TestFailure("\(name): nobody can try the example after: \(before)")
      }
      before = ""
    }
  }

  private static func commands(_ body: [String], at terminal: String) -> [Piece] {
    let lines = body.filter { !$0.isEmpty }
    let starts = lines.indices.filter { lines[$0].hasPrefix("$ ") } + [lines.count]
    return zip(starts, starts.dropFirst()).map { start, end in
      .command(
        String(lines[start].dropFirst(2)), terminal: terminal, shown: Array(lines[start + 1..<end]))
    }
  }
}
