import Foundation
import RunbookTestSupport
import Testing

@testable import RunbookCore
@testable import RunbookEngine
@testable import RunbookTransport

@Suite("Directories of code on a host")
struct DirectoryCopyTests {
  private static let text = "it's `date` $HOME \\n %s \u{301}\n\n"
  private static let directory = CodeDirectory([
    .init(path: "bin/show", text: "#!/bin/sh\ncat \"$tools\"/-odd*\n"),
    .init(path: "-odd '$name", text: text), .init(path: "p/__init__.py", text: ""),
  ])

  private static func using(_ code: String) -> [Exchange.Item] {
    var script = Exchange.Script(text: code)
    script.directories = ["tools": directory]
    return [.action(script, timeout: nil)]
  }

  private func printed(_ code: String, _ station: Station, key: String) async throws -> String {
    let ended = try await station.exchange(key, Self.using(code))
    #expect(ended.end.verdict == .complete)
    return String(decoding: try await station.streams(key).output, as: UTF8.self)
  }

  private func connect(_ stand: Stand, epoch: Int = 1) async throws -> Station {
    try await stand.connect(
      epoch: epoch, environment: ["REPRISE_STATE_FALLBACKS": "/nonexistent \(stand.home)"])
  }

  @Test(arguments: Flavour.allCases)
  func theFilesArriveWholeAndGoWithTheState(_ flavour: Flavour) async throws {
    try await Stand.run(flavour) { stand in
      let station = try await connect(stand)
      #expect(try await printed(#""$tools/bin/show""#, station, key: "a") == Self.text)
      let modes = #"cd "$tools"; stat -c %a .. . bin/show p/__init__.py p/__pycache__"#
      #expect(try await printed(modes, station, key: "b") == "711\n755\n755\n644\n755\n")
      #expect(try await station.run(#"echo "${tools-unset}""#).output == "unset\n")
      let holder = try await printed(#"printf %s "${tools%/*}""#, station, key: "c")
      #expect(FileManager.default.fileExists(atPath: holder))
      station.link.send(.cleanUp(mark: nil))
      #expect(
        await waitUntil(.seconds(30)) { !FileManager.default.fileExists(atPath: stand.directory()) }
      )
      #expect(!FileManager.default.fileExists(atPath: holder))
    }
  }

  @Test(arguments: Flavour.allCases)
  func aNoteThatNamesAnotherDirectoryRemovesNothing(_ flavour: Flavour) async throws {
    try await Stand.run(flavour) { stand in
      let station = try await connect(stand)
      _ = try await station.run("mkdir ~/data; echo ~/data >\(stand.directory())/code")
      station.link.send(.cleanUp(mark: nil))
      let files = FileManager.default
      #expect(await waitUntil(.seconds(30)) { !files.fileExists(atPath: stand.directory()) })
      #expect(files.fileExists(atPath: stand.path("data")))
    }
  }

  @Test func aLinkSendsADirectoryOnce() {
    var encoder = SupervisorEncoder()
    let frame = HostFrame.exchange(Exchange(key: "k", items: Self.using(":"), environment: [:]))
    let sent = (0..<3).map { _ in !encoder.preparation(for: frame).isEmpty }
    #expect(sent == [true, false, false])
  }

  @Test(arguments: Flavour.allCases)
  func aNewLinkKeepsAnIntactCopyAndReplacesAnEditedOne(_ flavour: Flavour) async throws {
    try await Stand.run(flavour) { stand in
      let mark = #"touch "$tools/p/__pycache__/mark""#
      _ = try await printed(mark, try await connect(stand), key: "a")
      let edit = #"ls "$tools/p/__pycache__"; echo false >>"$tools/bin/show""#
      #expect(try await printed(edit, try await connect(stand, epoch: 2), key: "b") == "mark\n")
      let third = try await connect(stand, epoch: 3)
      #expect(try await printed(#""$tools/bin/show""#, third, key: "c") == Self.text)
    }
  }

  @Test(arguments: Flavour.allCases)
  func nothingRunsFromAHolderThatWasReplaced(_ flavour: Flavour) async throws {
    try await Stand.run(flavour) { stand in
      let station = try await connect(stand)
      let replace = #"mv "${tools%/*}" ~/planted; ln -s ~/planted "${tools%/*}""#
      _ = try await printed(replace, station, key: "a")
      let refused = try await station.exchange("b", Self.using("touch ~/ran"))
      #expect("\(refused.end.verdict)".contains("the directory $tools was removed"))
      #expect(stand.text("ran") == nil)
      let place = try await printed(#"realpath "$tools""#, station, key: "c")
      #expect(place.contains("/reprise-code."))
    }
  }

  @Test func withoutAPlaceTheActionDoesNotStart() async throws {
    try await Stand.run(.dash) { stand in
      let ended = try await stand.connect().exchange("a", Self.using("touch ~/ran"))
      #expect("\(ended.end.verdict)".contains("no space for it"))
      #expect(stand.text("ran") == nil)
    }
  }
}
