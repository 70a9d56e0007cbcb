import RunbookPlan

/// Validates literal modes, users, addresses and other text before the run.
struct LiteralRules: FilePass {
  let scope: FileScope

  /// Reports a string that is empty or only whitespace.
  func checkText(_ string: StringSyntax?, _ what: String) {
    guard let string, let text = string.literal else { return }
    if let first = text.utf8.first, first > 0x20, first < 0x80 { return }
    guard text.allSatisfy(\.isWhitespace) else { return }
    report(.outOfRange, "\(what) is empty", string.range, help: "write it between the quotes")
  }

  func mode(of write: WriteSyntax) -> String? {
    let mode = write.mode.flatMap { valueLowering.plainText($0) }
    if let mode, let range = write.mode?.range, mode != "?", !isMode(mode) {
      report(
        .outOfRange, "`\(mode)` is not a valid file mode", range,
        help: "write three or four octal digits, such as \"0644\"")
    }
    return mode
  }

  /// The mode of new directories. They get it through the umask, which has no special bits.
  func mode(of parents: WriteSyntax.Parents) -> String {
    guard let string = parents.mode, let mode = valueLowering.plainText(string), mode != "?" else {
      return "0755"
    }
    if !isMode(mode) || !["7", "07"].contains(mode.dropLast(2)) {
      report(
        .outOfRange, "`\(mode)` is not a valid mode for new directories", string.range,
        help: "write a mode from \"0700\" to \"0777\"")
    }
    return mode
  }

  func owner(of write: WriteSyntax) -> String? {
    let owner = write.owner.flatMap { valueLowering.plainText($0) }
    if let owner, let range = write.owner?.range, owner != "?", !isOwner(owner) {
      report(
        .outOfRange, "`\(owner)` is not a valid owner", range,
        help: "write \"user\", \"user:group\" or \":group\"")
    }
    return owner
  }

  func checkUser(_ user: StringSyntax?) {
    guard let user, let text = user.literal, text != "?" else { return }
    let isName =
      !text.isEmpty && !text.hasPrefix("-") && !text.utf8.contains { $0 <= 0x20 || $0 == 0x2F }
    if isName { return }
    report(
      .outOfRange, "`\(text)` is not a valid user name", user.range,
      help: "name a user that exists on the host")
  }

  private func isMode(_ text: String) -> Bool {
    (3...4).contains(text.utf8.count)
      && text.utf8.allSatisfy { (UInt8(ascii: "0")...UInt8(ascii: "7")).contains($0) }
  }

  private func isOwner(_ text: String) -> Bool {
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    return parts.count <= 2 && parts.contains { !$0.isEmpty }
      && !text.utf8.contains { $0 <= 0x20 || $0 == UInt8(ascii: "/") }
  }

  func checkedStatus(_ literal: LiteralSyntax?) -> Int {
    guard let literal, case .int(let status) = literal.value else { return 200 }
    if !(100...599).contains(status) {
      report(
        .badAddress, "`\(status)` is not an HTTP status code", literal.range,
        help: "write a number from 100 to 599")
    }
    return status
  }

  /// Validates `host:port`, if the address is a literal.
  func checkAddress(_ address: StringSyntax) {
    guard let text = address.literal, text != "?" else { return }
    let parts = text.split(separator: ":", omittingEmptySubsequences: false)
    let port = parts.last.flatMap { Int($0) } ?? 0
    let hasOtherSigns = text.utf8.contains { $0 <= 0x20 || $0 == UInt8(ascii: "/") }
    guard parts.count < 2 || parts[0].isEmpty || hasOtherSigns || !(1...65_535).contains(port)
    else { return }
    report(
      .badAddress, "invalid address for `tcp`", address.range,
      help: "write \"host:port\", such as \"10.0.0.5:5432\"")
  }

  func checkURL(_ url: StringSyntax) {
    guard case .text(let text) = url.pieces.first?.content ?? .text(""), text != "?" else { return }
    let host = ["http://", "https://"].first { text.hasPrefix($0) }.map { text.dropFirst($0.count) }
    let isAlone = url.pieces.count < 2
    guard let host else {
      return report(
        .badAddress, "invalid URL for `http`", url.range,
        help: "it must start with `http://` or `https://`")
    }
    guard isAlone, host.isEmpty || host.hasPrefix("/") || host.hasPrefix(":") else { return }
    report(
      .badAddress, "this URL has no host", url.range,
      help: "write \"http://host:port/path\"")
  }

  func checkVariable(_ variable: StringSyntax) {
    guard let text = variable.literal, text != "?" else { return }
    let first = text.utf8.first
    let isName =
      first.map(isNameStart) ?? false && text.utf8.allSatisfy { isNameStart($0) || isDigit($0) }
    if isName { return }
    report(
      .outOfRange, "`\(text)` is not a valid environment variable name", variable.range,
      help: "write only the name, such as \"APP_TOKEN\"")
  }
}
