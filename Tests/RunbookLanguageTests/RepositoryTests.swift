import Foundation
import RunbookSystem
import Testing

@testable import RunbookCore
@testable import RunbookLanguage

/// The runbooks that come with the program, and the examples, have no mistakes.
@Suite struct RepositoryTests {
  private static let directory = Fixture.directory.appending(path: "../../../runbooks")

  private static func names(_ folder: String) -> [String] {
    let path = directory.appending(path: folder).path
    let files = (try? FileManager.default.contentsOfDirectory(atPath: path)) ?? []
    return files.filter { $0.hasSuffix(".runbook") }.sorted()
  }

  private static func read(_ path: String) -> SourceFile? {
    FileManager.default.contents(atPath: directory.appending(path: path).path).map {
      SourceFile(name: path, bytes: Array($0))
    }
  }

  /// Each with the directory whose site and parts it uses.
  private static let files = ["", "examples/", "patroni/"].flatMap { home in
    ["", "parts/"].flatMap { folder in names(home + folder).map { (home, home + folder + $0) } }
  }

  @Test(arguments: files)
  func compiles(in home: String, _ path: String) throws {
    let file = try #require(Self.read(path))
    #expect(Formatter.format(file).text.map { Array($0.utf8) } == file.bytes)
    let result = Compiler.compile(
      file: file, site: Self.read(home + "site.runbook"),
      parts: { Self.read("\(home)parts/\($0).runbook") }, texts: { Self.read(home + $0) },
      entries: { try? FileManager.default.contentsOfDirectory(atPath: Self.directory.path + "/" + home + $0) },
      outlines: Jinja.outline)
    var diagnostics = result.diagnostics
    // The inventory of the reported site stands on its own machine.
    if let plan = result.plan, let declaration = plan.inventory,
      let table = Self.read(home + declaration.path)
    {
      let inventory = Inventory.parse(table, declaration: declaration).inventory
      diagnostics += Binder.examine(result, inventory: inventory)
    }
    #expect(diagnostics.isEmpty, "\(DiagnosticRenderer.render(diagnostics))")
  }
}
