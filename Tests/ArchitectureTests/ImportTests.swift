import Foundation
import Testing

/// What the modules may import. The compiler does not ensure it: SwiftPM lets a module import whatever happens to
/// be built.
@Suite("What a module may use")
struct ImportTests {
  /// Of Foundation only the small part: the whole would make the program three times as large.
  @Test(arguments: [
    ("Plan", ["Resources"]), ("Core", ["RunbookPlan", "FoundationEssentials"]),
    ("Language", ["RunbookPlan"]),
    ("Engine", ["RunbookCore", "Synchronization"]), ("Report", ["RunbookCore"]),
    ("Rehearsal", ["RunbookCore", "RunbookEngine", "RunbookReport", "Dispatch", "Synchronization"]),
  ])
  func importsNoMoreThanItMay(module: String, allowed: [String]) throws {
    #expect(try Self.imports(of: module).isSubset(of: allowed))
  }

  @Test(arguments: [("System", []), ("Store", []), ("Transport", ["RunbookReport"])])
  func doesNotWaitForTheLanguage(module: String, more: [String]) throws {
    let own = try Self.imports(of: module).filter { $0.hasPrefix("Runbook") }
    #expect(own.isSubset(of: ["RunbookCore", "RunbookEngine", "RunbookSystem"] + more))
  }

  @Test func oneFileAboveTheStoreKnowsWhichStoreThereIs() throws {
    let above =
      try ["reprise", "RunbookApp", "RunbookDrafting", "RunbookTrial", "RunbookWeb"].flatMap(Self.files)
    let store = Self.types(in: try Self.files(of: "RunbookStore"))
      .subtracting(Self.types(in: try Self.files(of: "RunbookStore/Coding")))
      .subtracting(Self.types(in: above, nested: true))
    let knowing = above.filter { !Self.names(in: $0.1).isDisjoint(with: store) }
    #expect(knowing.map(\.0) == ["StateLocation.swift"])
  }

  @Test func onlyTheCommandLineParsesArgumentsAndNothingLinksAllOfFoundation() throws {
    let all = try Self.files(of: ".")
    #expect(all.filter { $0.1.contains("import Foundation\n") }.map(\.0) == [])
    let parsing = all.filter { $0.1.contains("import ArgumentParser") }.map(\.0)
    #expect(Set(parsing).isSubset(of: try Self.files(of: "reprise").map(\.0)))
  }

  private static func imports(of module: String) throws -> Set<String> {
    let files = try files(of: "Runbook" + module)
    #expect(!files.isEmpty)
    return Set(
      files.flatMap { $0.1.matches(of: /(?m)^(?:@?\w+ )*import (?:\w+ )?(\w+)/) }
        .map { String($0.1) })
  }

  /// Swift files by their names.
  private static func files(of folder: String) throws -> [(String, String)] {
    let root = URL(fileURLWithPath: #filePath)
      .deletingLastPathComponent().deletingLastPathComponent().deletingLastPathComponent()
    let all = FileManager.default.enumerator(
      at: root.appendingPathComponent("Sources/\(folder)"), includingPropertiesForKeys: nil)
    return try (all?.allObjects as? [URL] ?? []).filter { $0.pathExtension == "swift" }
      .map { ($0.lastPathComponent, try String(contentsOf: $0, encoding: .utf8)) }
  }

  /// Types that stand in the files; without `nested` only those that other files can name alone.
  private static func types(in files: [(String, String)], nested: Bool = false) -> Set<String> {
    let declaration =
      /(?m)^( *)(?:\w+ )*(?:struct|enum|class|actor|protocol|typealias) (\w+)/
    return Set(
      files.flatMap { $0.1.matches(of: declaration) }
        .filter { nested || $0.1.isEmpty && !$0.0.hasPrefix("private") }.map { String($0.2) })
  }

  /// Names of types in code: neither in comments nor in strings, no member and no case.
  private static func names(in text: String) -> Set<String> {
    let code = text.replacing(/(?m)\/\/.*$/, with: "").replacing(/"(?:\\.|[^"\\\n])*"/, with: "")
    return Set(code.matches(of: /(?:^|[^.\w])([A-Z]\w*)/).map { String($0.1) })
  }
}
