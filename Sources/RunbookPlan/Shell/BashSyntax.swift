/// A construct that bash has and a plain `sh`, such as dash, lacks or reads differently.
package struct BashSyntax: Sendable {
  /// As a diagnostic names it.
  package var name: String
  package var offset: Int
}

/// Recognizes such constructs at the scanner's position.
extension ShellScanner {
  private static let bashCommands: Set<String> = [
    "[[", "function", "select", "source", "declare", "typeset", "shopt", "let", "mapfile",
    "readarray", "pushd", "popd", "disown",
  ]
  private static let bashVariables: Set<String> = [
    "RANDOM", "SECONDS", "EUID", "PIPESTATUS", "BASH_REMATCH", "BASH_SOURCE",
  ]

  mutating func noteBash(_ name: String, at offset: Int) {
    if found.bashSyntax == nil { found.bashSyntax = BashSyntax(name: name, offset: offset) }
  }

  mutating func noteBash(command: String?, at offset: Int) {
    guard let command, Self.bashCommands.contains(command), !isFollowedByParentheses else { return }
    noteBash("`\(command)`", at: offset)
  }

  mutating func noteBash(argument: String?, of command: String?, at offset: Int) {
    if command == "set", argument == "pipefail" {
      let option: ArraySlice<UInt8>? = bytes[..<offset].suffix(12).split(separator: 0x20).last
      pipelines.setPipefail(option?.first != UInt8(ascii: "+"))
    }
    switch (command, argument) {
    case ("shopt", "lastpipe"): found.setsLastPipe = true
    case ("[", "=="), ("test", "=="): noteBash("`==` in a test", at: offset)
    case ("echo", "-e") where bytes[..<offset].suffix(5).elementsEqual("echo ".utf8):
      noteBash("`echo -e`", at: offset)
    // Portable code tries the option in a subshell first.
    case ("set", "pipefail") where depth > 1: triesPipefail = true
    case ("set", "pipefail") where !triesPipefail: noteBash("`pipefail`", at: offset)
    default: break
    }
  }

  mutating func noteBash(variable: String, at offset: Int) {
    guard Self.bashVariables.contains(variable), !found.assigned.contains(variable) else { return }
    noteBash("`$\(variable)`", at: offset)
  }

  /// After the name in `${name…}`.
  mutating func noteBashExpansion(of name: String, at offset: Int) {
    guard let sign = peek(), let next = peek(1) else { return }
    let isBash: Bool =
      switch Unicode.Scalar(sign) {
      case "!": name.isEmpty && isNameStart(next)
      case "/", "^", ",", "[": !name.isEmpty
      case ":": !name.isEmpty && !"-=?+".utf8.contains(next)
      default: false
      }
    if isBash { noteBash("`${\(name)\(Unicode.Scalar(sign))…}`", at: offset) }
  }

  /// At an unquoted `{`: `{a,b}` and `{1..3}`.
  mutating func noteBraceExpansion() {
    let ahead: ArraySlice<UInt8> = bytes[index..<min(index + 200, limit)]
    guard let end = ahead.firstIndex(where: { $0 <= 0x20 || $0 == UInt8(ascii: "}") }),
      ahead[end] == UInt8(ascii: "}")
    else { return }
    let inside: String = String(decoding: ahead[..<end], as: UTF8.self)
    // `{..name}`, as in a JSONPath, is no sequence.
    if inside.contains(",") || inside.dropFirst(2).contains("..") {
      noteBash("brace expansion", at: index)
    }
  }
}
