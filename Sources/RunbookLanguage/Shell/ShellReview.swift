import RunbookPlan

/// Checks the shell code in runbooks with this machine's shells and with shellcheck.
///
/// Otherwise a typo in rollback code would show only when the rollback is needed. The caller runs the
/// programs; they only parse the code and never execute it.
package struct ShellReview {
  /// Runs a program and returns its exit status and both output streams; nil if it is missing or timed out.
  package typealias Run = (
    _ program: String, _ arguments: [String], _ input: [UInt8]
  ) -> (status: Int32, text: String)?

  /// A piece of code and every place where it occurs.
  private struct Piece {
    var text: String
    var places: [(file: SourceFile, code: SourceRange)]
  }

  private let run: Run
  /// The shell of code without a `#!` line.
  private let usual: String
  /// Names of groups: their values are lists, which are split on purpose.
  private var lists: Set<String> = []
  private var diagnostics = DiagnosticList()
  private var unchecked = 0

  /// Reports syntax errors, and shellcheck's findings as warnings.
  ///
  /// - Returns: also the number of bytes that shellcheck skipped because there was too much code.
  package static func diagnostics(
    of files: [SourceFile], shell usual: String, run: Run
  ) -> (found: [Diagnostic], unchecked: Int) {
    withoutActuallyEscaping(run) { run in
      var review = ShellReview(run: run, usual: usual)
      for (shell, pieces) in review.pieces(of: files).sorted(by: { $0.key < $1.key }) {
        review.parse(pieces, shell)
      }
      return (review.diagnostics.inReadingOrder(), review.unchecked)
    }
  }

  /// The shell that `shell is` selects for the sources of one runbook, which comes first.
  package static func shell(of sources: [SourceFile]) -> String {
    let files = sources.prefix(1) + sources.dropFirst().filter(\.isSite).prefix(1)
    return ShellSetting(files.map { Parser.parse($0, isSite: $0.isSite).0 }).program
  }

  private init(run: @escaping Run, usual: String) {
    self.run = run
    self.usual = usual
  }

  /// Groups the code by shell name. The directory in a `#!` line is ignored: the local shell is used.
  private mutating func pieces(of files: [SourceFile]) -> [String: [Piece]] {
    var pieces: [String: [Piece]] = [:]
    var known: [String: [String: Int]] = [:]
    for file in files {
      if file.isScript {
        let code = CodeText.code(ofScript: file)
        guard let shell = ShellCode.shell(of: code.text, or: usual) else { continue }
        pieces[shell, default: []].append(Piece(text: code.text, places: [(file, code.range)]))
        continue
      }
      let tokens = Lexer.lex(file).tokens
      for (index, token) in tokens.enumerated() {
        if token.kind == .word, file.text(token.range) == "hosts" {
          // `hosts NAME …` and the parameter `NAME: hosts`.
          let isParameter = index > 1 && tokens[index - 1].kind == .colon
          let name = isParameter ? tokens[index - 2] : tokens[min(index + 1, tokens.count - 1)]
          lists.insert(file.text(name.range))
        }
        guard token.kind == .code || token.kind == .fence, !token.isDamaged else { continue }
        let text = CodeText.text(file, token)
        let isOfSecret =
          index > 1 && file.text(tokens[index - 2].range) == "from"
          && file.text(tokens[index - 1].range) == "command"
        guard let shell = ShellCode.shell(of: text, or: isOfSecret ? "sh" : usual) else { continue }
        if let place = known[shell]?[text] {
          pieces[shell]?[place].places.append((file, token.range))
        } else {
          known[shell, default: [:]][text] = pieces[shell]?.count ?? 0
          pieces[shell, default: []].append(Piece(text: text, places: [(file, token.range)]))
        }
      }
    }
    return pieces
  }

  /// Each piece as the body of a function, so that one process sees all of them.
  private static func script(_ pieces: ArraySlice<Piece>) -> [UInt8] {
    var script = "set -eu\n"
    for (number, piece) in pieces.enumerated() {
      script += "\(directive(of: piece.text))\nreprise_piece_\(number)() { :\n\(piece.text)\n}\n"
    }
    return Array(script.utf8)
  }

  /// A shellcheck directive before the first command. It applies to the whole piece, as it would in a file.
  private static func directive(of text: String) -> Substring {
    text.split(separator: "\n").prefix { $0.hasPrefix("#") }
      .first { $0.hasPrefix("# shellcheck ") } ?? ":"
  }

  private mutating func parse(_ pieces: [Piece], _ shell: String) {
    var broken: Set<Int> = []
    var waiting = [pieces.indices]
    while let range = waiting.popLast(), broken.count < Self.mostBroken {
      guard let all = run(shell, ["-n"], Self.script(pieces[range])) else { return }
      if all.status == 0 { continue }
      if range.count > 1 {
        let middle = range.lowerBound + range.count / 2
        waiting += [middle..<range.upperBound, range.lowerBound..<middle]
        continue
      }
      // Parse it again unwrapped, as it is sent: some valid code does not parse as a function body.
      let piece = pieces[range.lowerBound]
      guard let alone = run(shell, ["-n"], Array(piece.text.utf8)), alone.status != 0 else {
        continue
      }
      broken.insert(range.lowerBound)
      let (line, message) = Self.complaint(alone.text, shell)
      for place in piece.places {
        diagnostics.report(
          Diagnostic(
            .shellSyntax, "`\(shell)` can't parse this code: \(message)",
            at: Self.place(place, piece.text, line: line, column: nil),
            help: "reported by the local `\(shell) -n`; fix it, or select another shell with `#!`"
          ))
      }
    }
    check(pieces.indices.filter { !broken.contains($0) }.map { pieces[$0] }[...], shell)
  }

  /// Stop after this many broken pieces: nobody fixes more in one go.
  private static let mostBroken = 50

  /// Splits `sh: 2: Syntax error: "fi" unexpected` (or `line 2`) into line number and message.
  private static func complaint(_ text: String, _ shell: String) -> (line: Int, message: String) {
    let first = text.split(separator: "\n").first.map(String.init) ?? "no reason given"
    var parts = first.split(separator: ":").map { $0.drop { $0 == " " } }
    guard
      let index = parts.firstIndex(where: {
        Int($0.hasPrefix("line ") ? $0.dropFirst(5) : $0) != nil
      }), index + 1 < parts.count
    else { return (1, first) }
    let number = parts[index].hasPrefix("line ") ? parts[index].dropFirst(5) : parts[index]
    parts.removeFirst(index + 1)
    if parts.count > 1, parts[0].lowercased() == "syntax error" { parts.removeFirst() }
    return (Int(number) ?? 1, parts.joined(separator: ": "))
  }

  /// - Parameters:
  ///   - line: of the code, from 1.
  ///   - column: in bytes, from 1; nil marks the whole line.
  private static func place(
    _ place: (file: SourceFile, code: SourceRange), _ text: String, line: Int, column: Int?
  ) -> Place {
    let lines = text.utf8.split(separator: 10, omittingEmptySubsequences: false)
    let index = min(max(line, 1), lines.count) - 1
    let before = lines[..<index].reduce(0) { $0 + $1.count + 1 }
    let blanks = lines[index].prefix { $0 == 32 || $0 == 9 }.count
    let offset = column.map { min(max($0, 1) - 1, lines[index].count) } ?? blanks
    let start = CodeText.sourceOffset(place.file, code: place.code, of: before + offset)
    let end = CodeText.sourceOffset(place.file, code: place.code, of: before + lines[index].count)
    return Place(place.file, SourceRange(start, column == nil ? max(start, end) : start))
  }

  // MARK: - shellcheck

  /// Findings to ignore. Some are about context that the engine adds: environment variables, functions called
  /// from other code. Some are about typographic quotes in messages, or single quotes around another
  /// program's code. One only points to the surroundings of an error that is reported anyway.
  private static let excluded = [
    1009, 1090, 1091, 1110, 1111, 1112, 1128, 2016, 2034, 2119, 2120, 2153, 2154, 2317, 2329,
  ]
  /// In bytes. Shellcheck would take many seconds for more.
  private static let mostChecked = 200_000
  /// Pieces with findings that are checked again alone, at the cost of one process each.
  private static let mostRechecked = 200

  private mutating func check(_ pieces: ArraySlice<Piece>, _ shell: String) {
    if pieces.isEmpty { return }
    let script = Self.script(pieces)
    guard script.count <= Self.mostChecked else {
      unchecked += script.count
      return
    }
    // `sh` on a host may be any shell. Assume dash, which has the fewest features of the common ones.
    let dialect = shell == "bash" || shell == "ksh" ? shell : "dash"
    let arguments = [
      "--shell=" + dialect, "--format=gcc", "--severity=info",
      "--exclude=" + Self.excluded.map { "SC\($0)" }.joined(separator: ","), "-",
    ]
    guard let found = run("shellcheck", arguments, script)?.text else { return }
    // A parse error stops shellcheck and may be blamed on the wrong piece, so check each half separately.
    if pieces.count > 1, found.contains("[SC1072]") {
      let middle = pieces.startIndex + pieces.count / 2
      check(pieces[..<middle], shell)
      check(pieces[middle...], shell)
      return
    }
    var starts: [Int] = []
    var line = 4
    for piece in pieces {
      starts.append(line)
      line += piece.text.utf8.count { $0 == 10 } + 4
    }
    var rechecked: Set<Int> = []
    for finding in found.split(separator: "\n") {
      guard let finding = Finding(finding),
        let index = starts.lastIndex(where: { $0 <= finding.line })
      else { continue }
      // SC1072 (gave up) adds nothing to SC1073 (names the construct that does not parse).
      if finding.code == "SC1072", found.contains("[SC1073]") { continue }
      let (piece, own) = (pieces[pieces.startIndex + index], finding.line - starts[index] + 1)
      if finding.code == "SC2086", splitsList(piece.text, line: own, column: finding.column) {
        continue
      }
      // Shellcheck follows a variable from one piece into the next, though each runs in its own process.
      if pieces.count > 1, rechecked.contains(index) || rechecked.count < Self.mostRechecked {
        if rechecked.insert(index).inserted { check([piece], shell) }
        continue
      }
      for place in piece.places {
        diagnostics.report(
          Diagnostic(
            .shellcheck, finding.message,
            at: Self.place(place, piece.text, line: own, column: finding.column),
            help: "shellcheck \(finding.code); if this is intended, write "
              + "`# shellcheck disable=\(finding.code)` on the line before",
            severity: .warning))
      }
    }
  }

  /// `-:12:5: warning: Double quote … [SC2086]`
  private struct Finding {
    var line: Int
    var column: Int
    var message: String
    var code: String

    init?(_ text: Substring) {
      let parts = text.split(separator: ":", maxSplits: 4, omittingEmptySubsequences: false)
      guard parts.count == 5, let line = Int(parts[1]), let column = Int(parts[2]),
        let mark = parts[4].lastIndex(of: "["), parts[4].last == "]"
      else { return nil }
      self.line = line
      self.column = column
      code = String(parts[4][mark...].dropFirst().dropLast())
      var words = parts[4][..<mark].drop { $0 == " " }
      while words.last == " " || words.last == "." { words.removeLast() }
      message = words.prefix(1).lowercased() + words.dropFirst()
    }
  }

  /// Whether an unquoted variable is a list that the engine provides, and so is meant to be split.
  private func splitsList(_ text: String, line: Int, column: Int) -> Bool {
    let lines = text.split(separator: "\n", omittingEmptySubsequences: false)
    guard lines.indices.contains(line - 1) else { return false }
    let rest = Array(lines[line - 1].dropFirst(column - 1).utf8)
    let name = VariableReference(rest[...]).name
    let variable = String(decoding: rest[name.start..<name.end], as: UTF8.self)
    return variable.hasSuffix("_addresses") || variable.hasSuffix("_by_host")
      || lists.contains(variable)
  }
}
