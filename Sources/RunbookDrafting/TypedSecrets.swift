import RunbookCore
import RunbookLanguage

/// Replaces values that look like passwords and tokens with variables, so that they are not written to a
/// file. It recognizes the common forms, not all.
struct TypedSecrets {
  private var names: [String: String] = [:]
  private let patterns: [Regex<AnyRegexOutput>] = SecretPatterns.compiled()

  /// The variable names assigned so far.
  var all: [String] { names.values.sorted() }

  /// The command with each secret replaced by a variable such as `"${typed_password}"`.
  mutating func hide(in command: String) -> String {
    let text = Array(command.utf8)
    var result: [UInt8] = []
    var quote: UInt8?
    var index = 0
    let matches = SecretPatterns.find(patterns, in: command)
    while index < text.count {
      let byte = text[index]
      let matched = matches[index].map { (label: "password", length: $0) }
      if let (label, length) = Self.secret(text, at: index, in: quote) ?? matched {
        let value = String(decoding: text[index..<index + length], as: UTF8.self)
        let variable = "${" + name(of: value, label) + "}"
        index += length
        guard quote == UInt8(ascii: "'") else {
          result += Array((quote == nil ? "\"\(variable)\"" : variable).utf8)
          continue
        }
        // Variables don't expand in single quotes, so close the quotes before it and reopen them after it.
        if result.last == quote { result.removeLast() } else { result.append(0x27) }
        result += Array("\"\(variable)\"".utf8)
        if index < text.count, text[index] == quote {
          index += 1
          quote = nil
        } else {
          result.append(0x27)
        }
        continue
      }
      if byte == UInt8(ascii: "\\"), quote != UInt8(ascii: "'"), index + 1 < text.count {
        result.append(byte)
        index += 1
      } else if quote == byte {
        quote = nil
      } else if quote == nil, Self.quotes.contains(byte) {
        quote = byte
      }
      result.append(text[index])
      index += 1
    }
    return String(decoding: result, as: UTF8.self)
  }

  private mutating func name(of value: String, _ label: String) -> String {
    if let known = names[value] { return known }
    var name = "typed_" + label
    var number = 1
    while names.values.contains(name) {
      number += 1
      name = "typed_\(label)_\(number)"
    }
    names[value] = name
    return name
  }

  private static let quotes = Array("\"'".utf8)
  private static let words = [
    "password", "passwd", "passphrase", "pass", "pwd", "secret", "token", "apikey", "api_key",
    "api-key", "access_key", "access-key", "private_key", "credential", "secret_key", "secret-key",
  ]

  /// Whether a variable of this name would hold a secret.
  static func isSecret(name: String) -> Bool {
    let last: String = name.lowercased().split(separator: "_").suffix(2).joined(separator: "_")
    return last != "pwd" && last != "oldpwd" && last != "bypass"
      && words.contains(where: last.hasSuffix)
  }

  /// If a secret begins at `index`, returns a label for it and its length.
  ///
  /// - Parameter quote: the quote that is open at `index`.
  private static func secret(
    _ text: [UInt8], at index: Int, in quote: UInt8?
  ) -> (label: String, length: Int)? {
    guard index > 0, " =:\"'p".utf8.contains(text[index - 1]) else { return nil }
    let last = text[index - 1]
    if last == UInt8(ascii: "p"), index < 2 || text[index - 2] != UInt8(ascii: "-") { return nil }
    // These characters start a variable, path or option, not a secret. Right after an opening quote, only an
    // expansion is ruled out.
    let others = last != quote ? "$/<-@=:\\`{ \"'" : last == UInt8(ascii: "'") ? "'" : "$\\`\""
    if others.utf8.contains(text[index]) { return nil }
    let end = quotes.contains(last) ? [last] : Array(" \t\n'\"&;|<>()`,".utf8)
    var length: Int { text[index...].prefix { !end.contains($0) }.count }
    let before = String(decoding: text[max(0, index - 200)..<index], as: UTF8.self).lowercased()
    let words = before.split(separator: " ", omittingEmptySubsequences: false)
    if words.last?.contains("://") ?? false, last == UInt8(ascii: ":") {
      return text[index..<index + length].firstIndex(of: UInt8(ascii: "@"))
        .map { ("password", $0 - index) }
    }
    let earlier = words.dropLast()
    let isOfUser =
      ["-u", "--user"].contains(earlier.last)
      || ["-u", "--user="].contains { words.last?.hasPrefix($0) ?? false }
    let isAuthorization =
      last == UInt8(ascii: " ") && earlier.last?.allSatisfy(\.isLetter) ?? false
      && earlier.dropLast().last?.hasSuffix("authorization:") ?? false
    if isAuthorization { return ("token", length) }
    let option = quotes.contains(last) ? before.dropLast() : before[...]
    let isPassword =
      option.hasSuffix("sshpass -p") || option.hasSuffix("sshpass -p ")
      || option.hasSuffix(" -p") && (option.contains("mysql") || option.contains("maria"))
      || option.hasSuffix(" -p ") && option.contains("login ")
      || last == UInt8(ascii: ":") && isOfUser
    if isPassword { return ("password", length) }
    // NAME_TOKEN=…, --password …, "secret": …
    let name = before.reversed().drop { " =:\"'".contains($0) }
      .prefix { $0.isLetter || $0.isNumber || "_-".contains($0) }.reversed()
    let sign = before.reversed().prefix { " =:\"'".contains($0) }
    guard let word = Self.words.first(where: String(name).hasSuffix),
      sign.contains("=") || sign.contains(":") || sign.contains(" ") && name.starts(with: "--")
    else { return nil }
    return (Inventory.cleaned(word), length)
  }
}
