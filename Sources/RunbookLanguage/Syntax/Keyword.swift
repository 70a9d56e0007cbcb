import RunbookPlan

/// The first word of each form, that is, of each construct that a block can contain. An integer for speed:
/// the lexer looks up every word, and the parser tests the result often.
enum Keyword: UInt8, CaseIterable, Sendable {
  case inventory, input, secret, hosts, shell, lock, report, notify
  case step, phase, use, parallel, rolling, first, `for`
  case on
  case require, unless, run, write, stash, upload, confirm, check, rollback, no, output, keep, retry
  case timeout
  case ask, point
  case `as`, `if`
  case content, mode, owner
  case apply
  case download, reboot, reconnect, line, validate, parents

  /// A step has at most one of these.
  static let actions: [Keyword] = [
    .run, .write, .stash, .upload, .download, .reboot, .reconnect, .confirm, .ask,
  ]

  var word: StaticString {
    switch self {
    case .inventory: "inventory"
    case .input: "input"
    case .secret: "secret"
    case .hosts: "hosts"
    case .shell: "shell"
    case .lock: "lock"
    case .report: "report"
    case .notify: "notify"
    case .step: "step"
    case .phase: "phase"
    case .use: "use"
    case .parallel: "parallel"
    case .rolling: "rolling"
    case .first: "first"
    case .for: "for"
    case .on: "on"
    case .require: "require"
    case .unless: "unless"
    case .run: "run"
    case .write: "write"
    case .stash: "stash"
    case .upload: "upload"
    case .confirm: "confirm"
    case .ask: "ask"
    case .point: "point"
    case .check: "check"
    case .rollback: "rollback"
    case .no: "no"
    case .output: "output"
    case .keep: "keep"
    case .retry: "retry"
    case .timeout: "timeout"
    case .as: "as"
    case .if: "if"
    case .content: "content"
    case .mode: "mode"
    case .owner: "owner"
    case .apply: "apply"
    case .download: "download"
    case .reboot: "reboot"
    case .reconnect: "reconnect"
    case .line: "line"
    case .validate: "validate"
    case .parents: "parents"
    }
  }

  /// A lookup table by first letter and length, which few keywords share.
  private static let places: [[Keyword]] = {
    var places: [[Keyword]] = Array(repeating: [], count: 26 * 16)
    for form in allCases {
      let letters = Array(form.word.description.utf8)
      places[place(letters[0], letters.count)].append(form)
    }
    return places
  }()

  private static func place(_ letter: UInt8, _ length: Int) -> Int {
    Int(letter - UInt8(ascii: "a")) * 16 + length
  }

  static func named(_ word: String) -> Keyword? {
    let bytes = Array(word.utf8)
    return named(bytes, from: 0, to: bytes.count)
  }

  static func named(_ bytes: [UInt8], from start: Int, to end: Int) -> Keyword? {
    guard (1..<16).contains(end - start), isLowerLetter(bytes[start]) else { return nil }
    for form in places[place(bytes[start], end - start)]
    where form.word.stands(in: bytes, at: start) {
      return form
    }
    return nil
  }

  /// The name of the form in diagnostics.
  var shown: String {
    if self == .on { return "`on failure`" }
    if self == .first { return "`first of`" }
    if self == .no { return "`no rollback`" }
    if self == .point { return "`point of no return`" }
    if self == .keep { return "`keep nothing`" }
    return self == .if ? "`if interrupted rerun`" : "`\(word)`"
  }

  /// Whether it is a statement of a sequence.
  var isStatement: Bool { BlockKind.parallel.allows(self) }
}

extension StaticString {
  /// Whether this string occurs in `bytes` at `start`. The caller must ensure that enough bytes follow.
  func stands(in bytes: [UInt8], at start: Int) -> Bool {
    withUTF8Buffer { letters in
      for offset in 0..<letters.count where bytes[start + offset] != letters[offset] {
        return false
      }
      return true
    }
  }
}

/// A set of keywords, stored as a bit mask.
struct KeywordSet: Sendable {
  private var bits: UInt64 = 0

  init(_ forms: [Keyword] = []) {
    for form in forms { bits |= Self.bit(form) }
  }

  func contains(_ form: Keyword) -> Bool { bits & Self.bit(form) != 0 }

  /// Returns false if the keyword was already in the set.
  mutating func insert(_ form: Keyword) -> Bool {
    let isNew = !contains(form)
    bits |= Self.bit(form)
    return isNew
  }

  private static func bit(_ form: Keyword) -> UInt64 { 1 << UInt64(form.rawValue) }
}

/// The kind of a block, which decides the forms allowed in it.
enum BlockKind: Int, CaseIterable, Sendable {
  case runbook, part, site, phase, rolling, forEach, parallel, alternatives, step, rollback, write,
    upload

  private static let statements: [Keyword] = [
    .step, .phase, .use, .parallel, .rolling, .first, .for,
  ]
  private static let ofRunbook: [Keyword] =
    [.inventory, .input, .secret, .hosts, .shell, .lock, .report, .notify, .on, .as]
    + statements
  private static let ofPart: [Keyword] = [.secret, .hosts, .shell, .lock, .on, .as] + statements
  private static let ofSite: [Keyword] = [
    .inventory, .input, .secret, .hosts, .shell, .lock, .notify,
  ]
  private static let ofSequence: [Keyword] = [.hosts, .on, .as] + statements
  private static let ofPhase: [Keyword] = ofSequence + [.apply]
  private static let ofAlternatives: [Keyword] = [.phase, .use]
  private static let ofStep: [Keyword] =
    [.require, .unless] + Keyword.actions + [
      .check, .rollback, .no, .point, .output, .keep, .retry, .timeout, .as, .if, .on, .apply,
    ]
  private static let ofRollback: [Keyword] = [.run, .check]
  private static let ofWrite: [Keyword] = [.content, .line, .mode, .owner, .parents, .validate]
  private static let ofUpload: [Keyword] = [.mode, .owner, .parents, .validate]

  var forms: [Keyword] {
    switch self {
    case .runbook: Self.ofRunbook
    case .part: Self.ofPart
    case .site: Self.ofSite
    case .phase: Self.ofPhase
    case .rolling, .forEach: Self.ofSequence
    case .parallel: Self.statements
    case .alternatives: Self.ofAlternatives
    case .step: Self.ofStep
    case .rollback: Self.ofRollback
    case .write: Self.ofWrite
    case .upload: Self.ofUpload
    }
  }

  private static let sets = allCases.map { KeywordSet($0.forms) }

  func allows(_ form: Keyword) -> Bool { Self.sets[rawValue].contains(form) }

  /// The name of the block in diagnostics.
  var shown: String {
    switch self {
    case .runbook: "a runbook"
    case .part: "a part"
    case .site: "the site file"
    case .phase: "a phase"
    case .rolling: "a `rolling` block"
    case .forEach: "a `for` loop"
    case .parallel: "a `parallel` block"
    case .alternatives: "a `first of` block"
    case .step: "a step"
    case .rollback: "a `rollback` block"
    case .write: "a `write` block"
    case .upload: "an `upload` block"
    }
  }
}

/// The checks that begin with a word and an address, such as `tcp "db-1:5432"`.
enum CheckWord: String, CaseIterable {
  case tcp, http

  static let help =
    "a check is code, \(allCases.map { "`\($0)`" }.joined(separator: ", ")) or an expression"
}
