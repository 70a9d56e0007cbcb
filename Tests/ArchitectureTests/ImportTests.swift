import Foundation
import Testing

/// What the folders of the module `Runbook` may use of each other and of the system. Between modules the
/// compiler enforces that.
@Suite("What a folder may use")
struct ImportTests {
  struct Folder: Sendable {
    var name: String
    /// The folders whose types it may name.
    var uses: Set<String> = []
    /// Foundation's small part alone: the whole one would make the program three times as large.
    var imports: Set<String> = []
  }

  static let folders = [
    Folder(name: "Core", imports: ["FoundationEssentials"]),
    Folder(name: "Language", uses: ["Core"]),
    Folder(name: "Engine", uses: ["Core"], imports: ["Synchronization"]),
    Folder(name: "Report", uses: ["Core"]),
    Folder(
      name: "Rehearsal", uses: ["Core", "Engine", "Report"],
      imports: ["Dispatch", "Synchronization"]),
  ]

  @Test(arguments: folders)
  func importsNoMoreThanItMay(folder: Folder) throws {
    let files = try Self.files(of: "Runbook/" + folder.name)
    #expect(!files.isEmpty)
    for (file, text) in files {
      let imports = Set(
        text.matches(of: /(?m)^(?:@?\w+ )*import (?:\w+ )?(\w+)/).map { String($0.1) })
      #expect(imports.isSubset(of: folder.imports), "\(file)")
    }
  }

  @Test(arguments: folders)
  func namesNoTypeOfFoldersAboveIt(folder: Folder) throws {
    let files = try Self.files(of: "Runbook/" + folder.name)
    let own = Self.types(in: files, nested: true)
    for other in Self.folders where other.name != folder.name && !folder.uses.contains(other.name) {
      let foreign = Self.types(in: try Self.files(of: "Runbook/" + other.name)).subtracting(own)
      #expect(foreign.count > 10)
      for (file, text) in files {
        #expect(Self.names(in: text).isDisjoint(with: foreign), "\(file) uses \(other.name)")
      }
    }
  }

  @Test func oneFileAboveTheStoreKnowsWhichStoreThereIs() throws {
    let above =
      try Self.files(of: "reprise") + Self.files(of: "RunbookApp") + Self.files(of: "RunbookWeb")
    let store = Self.types(in: try Self.files(of: "RunbookStore"))
      .subtracting(Self.types(in: try Self.files(of: "RunbookStore/Coding")))
      .subtracting(Self.types(in: above, nested: true))
    let knowing = above.filter { !Self.names(in: $0.1).isDisjoint(with: store) }
    #expect(knowing.map(\.0) == ["StateLocation.swift"])
  }

  /// SwiftPM lets a module import whatever happens to be built, so its manifest does not ensure this.
  @Test func onlyTheCommandLineParsesArgumentsAndNothingLinksAllOfFoundation() throws {
    let all = try Self.files(of: ".")
    #expect(all.filter { $0.1.contains("import Foundation\n") }.map(\.0) == [])
    let parsing = all.filter { $0.1.contains("import ArgumentParser") }.map(\.0)
    #expect(Set(parsing).isSubset(of: try Self.files(of: "reprise").map(\.0)))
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
