import RunbookCore
import RunbookEngine

/// Encodes frames as the lines that a supervisor's loop evaluates.
///
/// There is one per link. Loop and runner keep values exported and code in files, so only the changes since
/// the last exchange are sent. The encoder also tracks whether the runner is busy, which the loop can't find
/// out without blocking.
struct SupervisorEncoder {
  /// Why a frame can't be encoded; the host never sees it.
  struct Refusal: Error, Hashable {
    var key: String
    var reason: String
  }

  /// How many sent scripts are remembered per link; beyond that, all are forgotten and sent again on use.
  private static let codeLimit = 1000

  /// A frame for the runner has to fit into its pipe, or the loop would wait for it.
  private static let runnerLimit = 56 << 10

  private var exported: [String: [UInt8]] = [:]
  private var exportedInRunner: [String: [UInt8]] = [:]
  private var runnerKey: String?
  private var codes: [String: Int] = [:]
  private var codeCount = 0
  private var pieces: CodePieces = .init()
  private var copies = DirectoryCopies()

  /// Updates from a report whether the runner is free and which code the host has.
  mutating func note(_ report: HostReport) {
    switch report {
    case .ended(let key, let end, _, _):
      release(key)
      // The host may have had no space for code that it was sent.
      if case .notStarted = end.verdict { forgetCode() }
    case .notStarted(let key, _):
      release(key)
      forgetCode()
    case .status(let statusReport):
      if statusReport.end != nil { release(statusReport.key) }
    case .pong, .stale, .lost: break
    }
  }

  private mutating func forgetCode() { (codes, copies) = ([:], DirectoryCopies()) }

  /// The lines that the loop must evaluate before this frame.
  mutating func preparation(for frame: HostFrame) -> [UInt8] {
    if case .exchange(let exchange) = frame { copies.lines(before: exchange) } else { [] }
  }

  private mutating func release(_ key: String) {
    if key == runnerKey { runnerKey = nil }
  }

  mutating func encode(_ frame: HostFrame) throws(Refusal) -> [UInt8] {
    switch frame {
    case .exchange(let exchange): try encode(exchange)
    case .requestStatus(let request):
      line(
        "_l", try name(request.key), request.outputOffset, request.errorOffset, request.logOffset,
        request.limit,
        request.asksAlive ? 1 : 0, request.key == runnerKey ? 1 : 0)
    case .cancel(let key, let grace): Array("_c \(try name(key)) \(grace)\n".utf8)
    case .discard(let keys):
      keys.isEmpty ? [] : Array("_d \(try names(keys))\n".utf8)
    case .punch(let key, let stream, let offset):
      Array("_h \(try name(key)).\(stream == .output ? "o" : "e") \(offset)\n".utf8)
    case .cleanUp(let mark): Array("_b\(mark.map { " " + $0 } ?? "")\n".utf8)
    case .ping(let number): Array("_p \(number)\n".utf8)
    }
  }

  /// From this length on, starting `dd` costs a host less than reading a line byte by byte.
  static let bulkLength: Int = 8 << 10

  /// Puts `#LENGTH` before each long line.
  static func announcingLengths(_ lines: [UInt8]) -> [UInt8] {
    guard lines.count > bulkLength else { return lines }
    var announced: [UInt8] = []
    for line in lines.split(separator: UInt8(ascii: "\n")) {
      if line.count >= bulkLength { announced += "#\(line.count + 1)\n".utf8 }
      announced += line
      announced.append(UInt8(ascii: "\n"))
    }
    return announced
  }

  /// Ends the loop.
  static let leave = Array("_x\n".utf8)

  private mutating func encode(_ exchange: Exchange) throws(Refusal) -> [UInt8] {
    let key = try name(exchange.key)
    var values: [String: [UInt8]] = [:]
    for (name, value) in exchange.environment { values[name] = Array(value.utf8) }
    try check(values, exchange)
    for script in exchange.scripts { try check(script.secrets, exchange) }
    if exchange.scripts.contains(where: { $0.text.utf8.contains(0) }) {
      throw Refusal(key: exchange.key, reason: "its code contains a NUL byte")
    }

    // Names like PATH or IFS would affect the loop's own shell, so they are set only for the scripts.
    let kept = exchange.user == nil ? values.filter { Self.isKept($0.key) } : [:]
    let others = values.filter { kept[$0.key] == nil }
    pieces.beginFrame()
    let code = exchange.user == nil ? newCode(exchange.scripts) : []
    var coder = ItemCoder(
      user: exchange.user, keepsDirectory: exchange.directory != nil, values: others, codes: codes)
    var items = exchange.items.flatMap { coder.encode($0, &pieces) }
    if !exchange.beginsWithAction { items = "_w&&".utf8 + items }
    items = DirectoryCopies.lookup(for: exchange) + SudoLogCheck.items(for: exchange) + items
    let export = delta(kept, from: [exported, exportedInRunner]) + pieces.assignments(forRunner: true)
    // Only the loop stores code, so long code gets a line that the runner need not read.
    let isCodeApart = code.count >= CodePieces.shortestScript
    let isForRunner = runnerKey == nil && export.count + items.count < Self.runnerLimit
    var line = isCodeApart ? code + [UInt8(ascii: "\n")] : []
    line += isForRunner ? export : delta(kept, from: [exported]) + pieces.assignments(forRunner: false)
    pieces.markSent(toRunner: isForRunner)
    exported = kept
    if isForRunner {
      exportedInRunner = kept
      runnerKey = exchange.key
    }
    if !isCodeApart { line += code }
    line += "_r \(key) \(isForRunner ? "1" : "''") ".utf8
    line += ShellWord.quote(exchange.user ?? "")
    line += "&&".utf8
    if let directory = exchange.directory {
      line += "_cd=".utf8 + ShellWord.quote(directory) + "&&".utf8
    }
    line += items
    line += "_e\n".utf8
    return line
  }

  /// The `_t` commands for scripts that this link has not sent yet.
  private mutating func newCode(_ scripts: [Exchange.Script]) -> [UInt8] {
    if codes.count >= Self.codeLimit { codes = [:] }
    var line: [UInt8] = []
    for script in scripts where codes[script.text] == nil {
      codeCount += 1
      codes[script.text] = codeCount
      line += "_t \(codeCount) ".utf8
      line += pieces.word(for: script.text)
      line += ";".utf8
    }
    defer { pieces.markSent(toRunner: false) }
    return pieces.assignments(forRunner: false) + line
  }

  /// The commands that change the exported values of each shell in `olds` to `values`.
  private func delta(
    _ values: [String: [UInt8]], from olds: [[String: [UInt8]]]
  ) -> [UInt8] {
    var line: [UInt8] = []
    let gone = Set(olds.flatMap(\.keys)).filter { values[$0] == nil }.sorted()
    if !gone.isEmpty { line += "unset \(gone.joined(separator: " "));".utf8 }
    let changed = values.filter { name, value in olds.contains { $0[name] != value } }
    if !changed.isEmpty {
      line += ShellWord.export(changed)
      line += ";".utf8
    }
    return line
  }

  private func check(_ values: [String: [UInt8]], _ exchange: Exchange) throws(Refusal) {
    var total = 0
    for (name, value) in values.sorted(by: { $0.key < $1.key }) {
      total += name.utf8.count + value.count + 2
      let problem: String? =
        if !ShellWord.isName(name) || name.hasPrefix("_") {
          "“\(name)” is not a valid variable name"
        } else if value.contains(0) {
          "the value “\(name)” contains a NUL byte, which is invalid in the environment"
        } else if value.count > Limits.valueBytes {
          "the value “\(name)” has \(value.count) bytes; the limit is \(Limits.valueBytes)"
        } else if total > Limits.environmentBytes {
          "its values total more than \(Limits.environmentBytes) bytes"
        } else {
          nil
        }
      if let problem { throw Refusal(key: exchange.key, reason: problem) }
    }
  }

  private func line(_ verb: String, _ key: String, _ numbers: Int...) -> [UInt8] {
    Array(([verb, key] + numbers.map(String.init)).joined(separator: " ").utf8) + [10]
  }

  private static func isKept(_ name: String) -> Bool {
    name.utf8.first.map { (UInt8(ascii: "a")...UInt8(ascii: "z")) ~= $0 } ?? false
  }

  private func name(_ key: String) throws(Refusal) -> String {
    guard let name = StateName.encode(key) else {
      throw Refusal(key: key, reason: "its key is too long for a file name")
    }
    return name
  }

  private func names(_ keys: [String]) throws(Refusal) -> String {
    var names: [String] = []
    for key in keys { names.append(try name(key)) }
    return names.joined(separator: " ")
  }
}

extension Exchange {
  /// If so, the wrapper writes no `KEY.w` before the claim.
  fileprivate var beginsWithAction: Bool {
    if case .action? = items.first { true } else { false }
  }
}
