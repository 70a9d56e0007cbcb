/// Where the files are that the tests read.
enum Repository {
  static let root = "/" + #filePath.split(separator: "/").dropLast(4).joined(separator: "/")
  static let endToEndTests = root + "/Tests/EndToEndTests"
}
