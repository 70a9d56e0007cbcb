import RunbookCore
import RunbookEngine

/// The supervisor as it is sent to a host, and the command that receives it.
package enum SupervisorProgram {
  /// The command for the login shell. It is also valid in csh and fish, and short enough for any limit.
  /// - Parameter shell: the words of a POSIX shell; tests run it under several.
  package static func command(shell: String = "/bin/sh") -> String {
    #"exec \#(shell) -c 'unset TMOUT; IFS= read -r p; eval "$p"'"#
  }

  /// The first bytes sent on a link: the program, followed by the call of `_hello`.
  ///
  /// - Parameters:
  ///   - nonce: begins every line of the host's answers.
  ///   - directoryID: the id to give the state directory if it is new.
  static func opening(
    _ handshake: Handshake, run: String, hostName: String, nonce: String, directoryID: String,
    shell: String
  ) -> [UInt8] {
    let call = hello(
      handshake, run: run, hostName: hostName, nonce: nonce, directoryID: directoryID, shell: shell)
    return sent(text + call, nonce)
  }

  /// The line that calls `_hello`.
  static func hello(
    _ handshake: Handshake, run: String, hostName: String, nonce: String, directoryID: String,
    shell: String
  ) -> [UInt8] {
    var program = Array("_hello \(nonce) ".utf8)
    program += ShellWord.quote(shell)
    program += " \(run) \(hostName) \(EpochName.encode(handshake.epoch)) \(directoryID)".utf8
    program += " '\(handshake.owner)' '\(handshake.endMark)' \(handshake.outputLimit)\n".utf8
    return program
  }

  /// Like `opening`, for `bring.sh`, which receives the bytes of an upload.
  static func bringing(
    run: String, hostName: String, key: String, _ size: Int, version: String, nonce: String
  ) -> [UInt8] {
    sent(bringText + "_bring \(nonce) \(run) \(hostName) \(key) \(size) '\(version)'\n".utf8, nonce)
  }

  static let text = stripped(
    Resource.places + Resource.sudo + Resource.supervisor)
  private static let bringText = stripped(Resource.places + Resource.bring)

  /// Removes whole-line comments and indentation and shortens long names, since every host has to receive and
  /// parse the program.
  private static func stripped(_ program: [UInt8]) -> [UInt8] {
    var result: [UInt8] = []
    for line in program.split(separator: UInt8(ascii: "\n")) {
      let code = line.drop { $0 == UInt8(ascii: " ") }
      guard let first = code.first, first != UInt8(ascii: "#") else { continue }
      result += code
      result.append(UInt8(ascii: "\n"))
    }
    return shortened(abbreviated(tightened(result)))
  }

  /// Puts `$_null` for each `/dev/null` of a redirection.
  private static func abbreviated(_ program: [UInt8]) -> [UInt8] {
    let path = Array("/dev/null".utf8)
    var result: [UInt8] = []
    var rest = program[...]
    while let byte = rest.popFirst() {
      result.append(byte)
      guard byte == UInt8(ascii: "<") || byte == UInt8(ascii: ">"), rest.starts(with: path) else { continue }
      result += "$_null".utf8
      rest = rest.dropFirst(path.count)
    }
    return result
  }

  /// Drops what the shell does not need. It ignores quoting, so no message may contain these forms.
  private static func tightened(_ program: [UInt8]) -> [UInt8] {
    func scalar(_ bytes: [UInt8], _ index: Int) -> Unicode.Scalar {
      index >= 0 && index < bytes.count ? Unicode.Scalar(bytes[index]) : "\0"
    }
    var result: [UInt8] = []
    var (index, isArithmetic) = (0, false)
    while index < program.count {
      let (byte, next) = (scalar(program, index), scalar(program, index + 1))
      if program[index...].starts(with: "$((".utf8) { isArithmetic = true }
      if byte == ")", next == ")" { isArithmetic = false }
      index += 1
      switch byte {
      // A value may be negative, and `--` is an operator.
      case " " where isArithmetic && (result.last != UInt8(ascii: "-") || next != "$"): break
      case "\\" where next == "\n", "'" where next == "'" && result.last == UInt8(ascii: "="):
        index += 1
      case " ", "\n":
        let before = (scalar(result, result.count - 2), scalar(result, result.count - 1))
        if isOptional(byte, after: before, before: (next, scalar(program, index + 1))) { break }
        fallthrough
      default: result.append(UInt8(byte.value))
      }
    }
    return result
  }

  private typealias Pair = (Unicode.Scalar, Unicode.Scalar)

  private static func isOptional(_ gap: Unicode.Scalar, after last: Pair, before next: Pair) -> Bool {
    switch (gap, last, next) {
    case (_, (_, "|"), _), (_, ("&", "&"), _), (_, (";", ";"), _), (_, _, (";", ";")): true
    case ("\n", (_, "("), _), ("\n", _, (")", _)): true
    case (" ", (_, ";"), _), (" ", ("(", ")"), _), (" ", ("*", ")"), _): true
    case (" ", _, ("|", _)), (" ", _, ("&", "&")), (" ", _, ("&", "\n")): true
    // After a digit or a bare `&`, a redirection would mean something else without its blank.
    case (" ", _, ("<", _)), (" ", _, (">", _)): !"0123456789&<>".unicodeScalars.contains(last.1)
    default: false
    }
  }

  /// Names that frames use have up to this many characters and stay as they are.
  private static let longestFixedName = 3
  /// Longer names that the engine uses; they are not shortened either.
  private static let calls: Set<ArraySlice<UInt8>> = [
    Array("_hello".utf8)[...], Array("_bring".utf8)[...], Array("_sec".utf8)[...],
  ]

  /// Replaces every long name that begins with `_` by `_` and two capital letters, or the most frequent ones by
  /// `_` and one of `singles`. The source must not use names of these forms.
  private static func shortened(_ program: [UInt8]) -> [UInt8] {
    func isWord(_ byte: UInt8) -> Bool {
      byte == UInt8(ascii: "_") || (48...57).contains(byte) || (65...90).contains(byte)
        || (97...122).contains(byte)
    }
    let pieces = program.split(omittingEmptySubsequences: false) { !isWord($0) }
    let names = pieces.filter {
      $0.first == UInt8(ascii: "_") && $0.count > longestFixedName && !calls.contains($0)
    }
    let uses = Dictionary(grouping: names) { $0 }.mapValues(\.count)
    let often = uses.sorted {
      $0.value == $1.value ? $0.key.lexicographicallyPrecedes($1.key) : $0.value > $1.value
    }
    var short: [ArraySlice<UInt8>: [UInt8]] = [:]
    let singles = Array("ABCDEFGHIJKLMOPQRSTUVWXYZ0123456789gijmovyz".utf8)
    for (number, name) in often.enumerated() {
      let pair = [number / 26, number % 26].map { UInt8(65 + $0) }
      short[name.key] = [UInt8(ascii: "_")] + (number < singles.count ? [singles[number]] : pair)
    }
    var result: [UInt8] = []
    for piece in pieces {
      result += short[piece] ?? Array(piece)
      if piece.endIndex < program.endIndex { result.append(program[piece.endIndex]) }
    }
    return result
  }

  /// Prefixes the program with a line that reads exactly its bytes and evaluates them.
  ///
  /// The shell's `read` would go byte by byte and append line to line; `head` costs less than half of that.
  /// Some versions of `head` read ahead, so nothing more may be sent until the host answers. In every shell
  /// `IFS` starts as blank, tab, newline, which gives `_n` its newline without a fork.
  static func sent(_ program: [UInt8], _ nonce: String) -> [UInt8] {
    let reader =
      "command -v head >/dev/null||{ printf '\\n\(nonce) G\\n\(nonce) U head\\n';exit;};"
      + "_n=${IFS#??};_p=$(head -c \(program.count));eval \"$_p\"\n"
    return reader.utf8 + program
  }
}

/// Epochs as file names that sort as the numbers do.
enum EpochName {
  static func encode(_ epoch: Int) -> String {
    precondition(epoch >= 0, "greeting: epoch \(epoch)")
    let digits = String(epoch)
    return String(repeating: "0", count: max(0, 19 - digits.count)) + digits
  }
}
