import RunbookCore

/// Parses the output of `difference.sh`, which comes from an untrusted host and may contain secrets.
struct FileDifference {
  private static let context = 3
  /// The context to request when there are secrets to mask. An encoded secret may span several lines, so what could be a
  /// part of one is masked at both ends of a hunk. That seldom reaches the lines that are shown.
  private static let wideContext: Int = 16
  /// The present file shares the answer with the diff. If less than this arrives, it is taken to hold a secret.
  private static let searchedBytes: Int = 60 << 10

  let redactor: Redactor
  /// The new text may contain a secret. The old lines are then hidden: they may contain the secret's previous
  /// value, which the engine does not know and can't mask.
  let hasSecret: Bool
  /// The declared secrets whose values are not known. Any line that the file has now may contain one.
  var unreadable: [String] = []
  var privacy: DiffPrivacy = DiffPrivacy(source: .everyone)

  /// The number of context lines that the host prints around each change.
  static func context(_ redactor: Redactor) -> Int { redactor.isEmpty ? context : wideContext }

  /// Nil where the answer makes no sense.
  func change(_ answer: ProbeAnswer) -> FileChange? {
    var lines = answer.text.split(separator: 10, omittingEmptySubsequences: false)[...]
    // The last line is empty or truncated.
    lines.removeLast()
    let isInPrivateDirectory: Bool = lines.first?.first == UInt8(ascii: "-")
    guard lines.count >= 2, let old = Self.rights(lines.removeFirst().dropFirst(isInPrivateDirectory ? 1 : 0)),
      let new = Self.rights(lines.removeFirst()), !new.mode.isEmpty
    else { return nil }
    if lines.first?.starts(with: "--- ".utf8) ?? false { lines = lines.dropFirst(2) }
    // Every line of a diff begins with its sign, so no file can supply this one.
    let mark: Int? = lines.firstIndex(of: [UInt8(ascii: "=")])
    let present: [UInt8] = mark.map { Array(answer.text[lines[$0].endIndex...]) } ?? []
    let isWhole: Bool = mark != nil || !answer.isTruncated
    let isUnsearched: Bool = !redactor.isEmpty && answer.isTruncated && present.count < Self.searchedBytes
    var shown = shown(
      Array(lines[..<(mark ?? lines.endIndex)]), isWhole: isWhole, hidesOld: isUnsearched || holdsSecret(present))
    shown = privacy.hiding(in: shown, oldMode: isInPrivateDirectory ? "600" : old.mode, newMode: new.mode)
    if !isWhole { shown.append("\\ The rest of the diff exceeds the size limit.") }
    return FileChange(
      oldMode: old.mode, oldOwner: old.owner, mode: new.mode, owner: new.owner, lines: shown)
  }

  /// `640 app:app`; both are empty for an empty line.
  private static func rights(_ line: ArraySlice<UInt8>) -> (mode: String, owner: String)? {
    let words = String(decoding: line.prefix(200), as: UTF8.self)
      .split(separator: " ", maxSplits: 1)
    guard let mode = words.first else { return ("", "") }
    guard mode.count <= 4, Int(mode, radix: 8) != nil else { return nil }
    return (
      String(repeating: "0", count: 4 - mode.count) + mode, words.count > 1 ? String(words[1]) : ""
    )
  }

  private func holdsSecret(_ text: [UInt8]) -> Bool {
    Self.hasPrivateKey(text[...]) || redactor.redact(text, isFinal: true) != text
  }

  private static func hasPrivateKey(_ text: ArraySlice<UInt8>) -> Bool {
    String(decoding: text, as: UTF8.self).contains("PRIVATE KEY-----")
  }

  private func shown(_ lines: [ArraySlice<UInt8>], isWhole: Bool, hidesOld: Bool) -> [String] {
    if lines.contains(where: Self.hasPrivateKey) {
      return ["\\ Contains a private key: diff not shown."]
    }
    if Self.areCertificates(lines) { return ["\\ Certificates differ: diff not shown."] }
    let isOld = { (line: ArraySlice<UInt8>) in line.first == UInt8(ascii: "-") }
    let isNew = { (line: ArraySlice<UInt8>) in [UInt8(ascii: "+"), 32].contains(line.first) }
    var (old, _) = masked(lines, sign: "-", isWhole)
    var (new, hasMatch) = masked(lines, sign: "+", isWhole)
    let isMasked: Bool = hasMatch || hasSecret || hidesOld || !unreadable.isEmpty
    let shown = lines.map { line in
      let sign = String(decoding: line.prefix(1), as: UTF8.self)
      if isOld(line) {
        let text = old.removeFirst()
        return sign + (isMasked ? "***" : text)
      }
      if isNew(line) {
        if sign == " " { old.removeFirst() }
        let text = new.removeFirst()
        return sign + (sign == " " && !unreadable.isEmpty ? "***" : text)
      }
      return ["@", "\\"].contains(sign)
        ? String(decoding: line, as: UTF8.self) : "\\ Binary file: diff not shown."
    }
    let remarks = unreadable.prefix(shown.contains { $0.hasSuffix("***") } ? 1 : 0).map {
      "\\ Present lines are hidden: the secret \($0) can't be read, so it can't be masked."
    }
    return (redactor.isEmpty ? shown : Self.shortened(shown)) + remarks
  }

  /// Whether the lines contain only PEM certificates. A chain has hundreds of such lines.
  private static func areCertificates(_ lines: [ArraySlice<UInt8>]) -> Bool {
    let marks = ["-----BEGIN CERTIFICATE-----", "-----END CERTIFICATE-----"].map { Array($0.utf8) }
    let encoded = Base64.alphabet + [UInt8(ascii: "=")]
    let texts = lines.filter { $0.first.map("@\\".utf8.contains) == false }.map {
      Array($0.dropFirst())
    }
    return texts.contains(marks[0])
      && texts.allSatisfy { text in
        marks.contains(text) || text.count <= 64 && text.allSatisfy(encoded.contains)
      }
  }

  /// The old or the new version of all hunks, without the diff signs. Also returns whether a secret was found.
  private func masked(
    _ lines: [ArraySlice<UInt8>], sign: Unicode.Scalar, _ isWhole: Bool
  ) -> (lines: ArraySlice<String>, isMasked: Bool) {
    let starts: [Int] = lines.indices.filter { $0 == 0 || lines[$0].first == UInt8(ascii: "@") }
    var result: (lines: ArraySlice<String>, isMasked: Bool) = ([], false)
    for (start, end) in zip(starts, starts.dropFirst() + [lines.count]) {
      let hunk: [ArraySlice<UInt8>] = lines[start..<end].filter { $0.first != UInt8(ascii: "\\") }
      let following: Int = hunk.reversed().prefix { $0.first == 32 }.count
      let (shown, isMasked) = masked(
        hunk.filter { $0.first == 32 || $0.first == UInt8(ascii: sign) },
        isStart: Self.firstLines(of: String(decoding: lines[start], as: UTF8.self))?.old == 1,
        isWhole: following < Self.wideContext && (isWhole || end < lines.count))
      result.lines += shown
      result.isMasked = result.isMasked || isMasked
    }
    return result
  }

  /// The numbers in `@@ -7,3 +9,4 @@`.
  private static func firstLines(of header: String) -> (old: Int, new: Int)? {
    let words: [Substring] = header.prefix(60).split(separator: " ")
    let numbers: [Int32] = words.dropFirst().prefix(2).compactMap { Int32($0.dropFirst().prefix { $0 != "," }) }
    return words.first == "@@" && numbers.count == 2 ? (max(1, Int(numbers[0])), max(1, Int(numbers[1]))) : nil
  }

  /// Strips the diff signs and masks the lines as one text. Also returns whether a secret was found.
  private func masked(
    _ lines: [ArraySlice<UInt8>], isStart: Bool, isWhole: Bool
  ) -> (lines: ArraySlice<String>, isMasked: Bool) {
    let text = Array(lines.map { $0.dropFirst() }.joined(separator: [10]))
    var masked = redactor.redact(text, isFinal: isWhole)
    let isMasked = !text.starts(with: masked)
    // Truncated text may end with the start of a secret, and begin with the end of one.
    masked += Array(repeating: Redactor.mask, count: text.count - masked.count)
    for index in 0..<(isStart ? 0 : redactor.mayContinueMatch(text)) { masked[index] = Redactor.mask }
    var rest = masked[...]
    let shown = lines.map { line in
      defer { rest = rest.dropFirst(line.count) }
      return String(decoding: rest.prefix(line.count - 1), as: UTF8.self)
    }
    return (shown[...], isMasked)
  }

  /// Reduces a diff to the lines near a change.
  private static func shortened(_ lines: [String]) -> [String] {
    var isNear = [Bool](repeating: false, count: lines.count)
    for (index, line) in lines.enumerated() where line.hasPrefix("+") || line.hasPrefix("-") {
      for near in max(0, index - context)...min(lines.count - 1, index + context) {
        isNear[near] = true
      }
    }
    var (old, new, isApart) = (1, 1, true)
    var result: [String] = []
    for (index, line) in lines.enumerated() {
      if line.hasPrefix("@") {
        (old, new) = firstLines(of: line) ?? (old, new)
        continue
      }
      let isRemark = line.hasPrefix("\\")
      if isNear[index], isApart, !isRemark { result.append("@@ -\(old) +\(new) @@") }
      if isNear[index] || isRemark && !line.hasPrefix("\\ No newline") { result.append(line) }
      isApart = !isNear[index]
      if !isRemark, !line.hasPrefix("+") { old += 1 }
      if !isRemark, !line.hasPrefix("-") { new += 1 }
    }
    return result
  }
}
