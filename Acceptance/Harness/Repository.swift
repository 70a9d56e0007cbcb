/// Where the files are that the tests read.
enum Repository {
  static let root = "/" + #filePath.split(separator: "/").dropLast(3).joined(separator: "/")
  static let endToEndTests = root + "/Acceptance/EndToEndTests"
}
