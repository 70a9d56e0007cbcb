import Foundation
import Testing

@testable import RunbookPlan

@Suite struct ResourceTests {
  @Test(arguments: ["Actions", "Supervisor", "Web"])
  func everyFileIsLinkedInAsItIs(_ folder: String) throws {
    let directory = URL(filePath: #filePath).deletingLastPathComponent()
      .appending(path: "../../Sources/Resources/\(folder)")
    let names = try FileManager.default.contentsOfDirectory(atPath: directory.path)
    #expect(!names.isEmpty)
    for name in names where !name.hasPrefix(".") {
      let file = try Data(contentsOf: directory.appending(path: name))
      #expect(Resource.bytes(of: "\(folder)/\(name)").elementsEqual(file), "\(name)")
    }
  }
}
