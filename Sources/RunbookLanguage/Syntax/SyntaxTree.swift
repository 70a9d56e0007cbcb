import RunbookPlan

/// The syntax tree of a file, before names are resolved.
struct FileSyntax {
  enum Kind: Sendable {
    case runbook, part, site
  }
  var kind: Kind
  var name: Name
  var title: StringSyntax?
  var documentation: String
  var parameters: [ParameterSyntax] = []
  var body = BlockSyntax()
  /// The words of text that could not be parsed. That text may have declared or used them, so no further
  /// errors are reported about these names.
  var lostWords: Set<String> = []
  /// Whether expected syntax was missing. It might have used any name, so none is reported as unused.
  var lacksSomething = false
  /// Whether a declaration lacks its name. Any unknown name might refer to it.
  var lacksName = false
  /// Whether a brace is missing, so that statements may have ended up in the wrong block.
  var lacksBrace = false
}

/// A name with its source range.
struct Name: Hashable, Sendable {
  var text: String
  var range: SourceRange
}

struct ParameterSyntax: Sendable {
  enum Kind: Hashable, Sendable {
    case value(ValueType)
    case hosts, secret
  }
  var name: Name
  var kind: Kind
  /// Whether its declaration has an error. Arguments for it are then not checked.
  var isDamaged = false
}

/// The content of a runbook, part, phase or block.
struct BlockSyntax {
  var declarations: [DeclarationSyntax] = []
  var statements: [StatementSyntax] = []
  var onFailure: FailurePolicy?
  /// `on failure continue up to N`
  var mayFail: RollingSyntax.Size?
  var apply: ApplySyntax?
  /// `as "USER"`, for all its steps on hosts.
  var user: StringSyntax?
  /// The braces; empty where they are missing.
  var range = SourceRange(0, 0)
  /// Whether part of it could not be parsed. Anything that seems to be missing may have been in that part.
  var isDamaged = false
}

/// A string, split into text and `$name` pieces.
struct StringSyntax: Sendable {
  struct Piece: Sendable {
    enum Content: Sendable {
      case text(String)
      case name(String)
    }
    var content: Content
    var range: SourceRange
  }
  var pieces: [Piece]
  var range: SourceRange

  /// The range of the first name.
  var nameRange: SourceRange? {
    pieces.first {
      if case .name = $0.content { true } else { false }
    }?.range
  }

  /// The text of a string without names.
  var literal: String? {
    // Nearly every string is one piece.
    if pieces.count == 1, case .text(let text) = pieces[0].content { return text }
    var text = ""
    for piece in pieces {
      guard case .text(let part) = piece.content else { return nil }
      text += part
    }
    return text
  }
}

/// Code as it is sent, with the place of its token.
struct CodeSyntax: Sendable {
  var text: String
  /// Backticks included.
  var range: SourceRange
  var isDamaged = false
  /// `file "PATH"`: the code is in that file, and `text` is empty.
  var path: StringSyntax?
}

struct LiteralSyntax: Sendable {
  var value: Value
  var range: SourceRange
  /// Whether the literal has an error that is already reported. Its value is then a placeholder.
  var isDamaged = false
}

enum ExpressionSyntax: Sendable {
  enum Operator: String, Sendable {
    case and, or
    case equal = "=="
    case unequal = "!="
    case less = "<"
    case lessOrEqual = "<="
    case greater = ">"
    case greaterOrEqual = ">="
    case isWordOf = "in"
  }
  case literal(LiteralSyntax)
  case name(Name)
  indirect case not(ExpressionSyntax, SourceRange)
  indirect case binary(Operator, ExpressionSyntax, ExpressionSyntax, at: SourceRange)
  indirect case parentheses(ExpressionSyntax, SourceRange)
  /// Something that could not be understood and has been reported.
  case damaged(SourceRange)

  var range: SourceRange {
    switch self {
    case .literal(let literal): literal.range
    case .name(let name): name.range
    case .not(_, let range), .parentheses(_, let range), .damaged(let range): range
    case .binary(_, let left, let right, _): left.range.through(right.range)
    }
  }
}

/// A number or duration: a literal or the name of an input. `indirect` keeps steps and checks small, since
/// they have several such fields, mostly nil.
indirect enum AmountSyntax: Sendable {
  case literal(LiteralSyntax)
  case name(Name)

  var range: SourceRange {
    switch self {
    case .literal(let literal): literal.range
    case .name(let name): name.range
    }
  }
}

indirect enum DeclarationSyntax: Sendable {
  case inventory(InventorySyntax)
  case input(InputSyntax)
  case secret(SecretSyntax)
  case hosts(HostsSyntax)
  case shell(CodeSyntax, SourceRange)
  /// `shell NAME from file "PATH"`
  case shellText(Name, path: StringSyntax, keyword: SourceRange)
  /// `shell NAME from directory "PATH"`
  case shellDirectory(Name, path: StringSyntax, keyword: SourceRange)
  case shellSetting(ShellSettingSyntax)
  case lock(LockSyntax)
  case report(ReportSyntax)
  case notify(StringSyntax, keyword: SourceRange, isForFailures: Bool)

  /// Its first word.
  var keyword: SourceRange {
    switch self {
    case .inventory(let inventory): inventory.keyword
    case .input(let input): input.keyword
    case .secret(let secret): secret.keyword
    case .hosts(let hosts): hosts.keyword
    case .shell(_, let keyword), .shellText(_, _, let keyword), .shellDirectory(_, _, let keyword):
      keyword
    case .shellSetting(let setting): setting.keyword
    case .lock(let lock): lock.keyword
    case .report(let report): report.keyword
    case .notify(_, let keyword, _): keyword
    }
  }
}

/// `shell is "NAME" [login]`
struct ShellSettingSyntax: Sendable {
  var keyword: SourceRange
  var name: StringSyntax
  var login: SourceRange?
}

struct InventorySyntax: Sendable {
  var keyword: SourceRange
  var path: StringSyntax
  /// The column of each role: `name`, `address`, `user`, `port`.
  var columns: [String: Name] = [:]
  /// Whether its columns could not all be understood.
  var isDamaged = false
}

struct InputSyntax: Sendable {
  var keyword: SourceRange
  var name: Name
  var type: ValueType?
  var defaultValue: LiteralSyntax?
  /// Whether an error in its type or default, already reported, left its type unknown.
  var isUntyped = false
  var documentation: String
  /// The values of `in`, `matching`, `from` and `to`, by that word.
  var limits: [String: LiteralSyntax] = [:]
  var access: InputConstraint.Access?
}

struct SecretSyntax: Sendable {
  enum Source: Sendable {
    case environment(StringSyntax)
    case file(StringSyntax, key: StringSyntax?)
    case command(CodeSyntax)
    case prompt
    case damaged
  }
  var keyword: SourceRange
  var name: Name
  var source: Source
}

struct HostsSyntax: Sendable {
  enum Selection: Sendable {
    case condition(ExpressionSyntax)
    case names([StringSyntax])
    case found(within: Name, output: Name)
    case filtered(within: Name, ExpressionSyntax)
    case damaged
  }
  var keyword: SourceRange
  var name: Name
  var selection: Selection
  var documentation: String
  var isOptional: Bool = false
  var isSingle: Bool = false
  var isExported: Bool = false
  var isDispensable: Bool = false
}

struct LockSyntax: Sendable {
  var keyword: SourceRange
  var text: StringSyntax
  var group: Name?
  var isYielding: Bool = false
}

struct ReportSyntax: Sendable {
  var keyword: SourceRange
  var path: StringSyntax
  var section: StringSyntax?
  var language: Name?
  var summary: [StringSyntax] = []
  var group: Name?
}

/// `by "dba", "lead"`, `by another` or `by another of "dba", "lead"`
struct AnswererSyntax: Sendable {
  var names: [StringSyntax] = []
  var isAnother = false
}

/// A reference box that avoids copies: statements are large, and trees are passed around a lot.
final class Shared<Value> {
  let value: Value

  init(_ value: Value) { self.value = value }
}

enum StatementSyntax {
  case step(StepSyntax)
  case phase(Shared<PhaseSyntax>)
  case use(Shared<UseSyntax>)
  case parallel(Shared<BlockSyntax>, keyword: SourceRange)
  case rolling(Shared<RollingSyntax>)
  case forEach(Shared<ForEachSyntax>)
  case firstOf(Shared<BlockSyntax>, keyword: SourceRange)
  /// `hosts … in …`, which selects hosts during the run.
  case found(Shared<HostsSyntax>)

  var keyword: SourceRange {
    switch self {
    case .step(let step): step.keyword
    case .phase(let phase): phase.value.keyword
    case .use(let use): use.value.keyword
    case .parallel(_, let keyword), .firstOf(_, let keyword): keyword
    case .rolling(let rolling): rolling.value.keyword
    case .forEach(let loop): loop.value.keyword
    case .found(let hosts): hosts.value.keyword
    }
  }

  /// The name used in `after` and in paths.
  var name: Name? {
    switch self {
    case .step(let step): step.name
    case .phase(let phase): phase.value.name
    case .use(let use): use.value.alias ?? use.value.part
    case .parallel, .rolling, .forEach, .firstOf, .found: nil
    }
  }
}

struct PhaseSyntax {
  var keyword: SourceRange
  var name: Name
  var title: StringSyntax?
  var when: ExpressionSyntax?
  var documentation: String
  var body = BlockSyntax()
  /// It begins with `rollback`, not with `phase`.
  var isRollback: Bool = false
}

struct UseSyntax: Sendable {
  struct Argument: Sendable {
    enum Value: Sendable {
      case literal(LiteralSyntax)
      case template(StringSyntax)
      case name(Name)
    }
    var name: Name
    var value: Value
  }
  var keyword: SourceRange
  var part: Name
  var arguments: [Argument] = []
  var alias: Name?
  var when: ExpressionSyntax?
  var documentation: String
  /// Whether its arguments could not all be understood.
  var isDamaged = false
}

/// A class, since it is large. The parser fills it in, and nothing changes it afterwards.
final class StepSyntax {
  let keyword: SourceRange
  let name: Name
  var title: StringSyntax?
  var group: Name?
  /// `on DELEGATE for GROUP`
  var delegate: Name?
  /// `for GROUP` without `on`
  var isDelegatedToEngine: Bool = false
  /// `on any GROUP`
  var isOnAnyHost: Bool = false
  /// `on GROUP where …`
  var condition: ExpressionSyntax?
  var after: [Name] = []
  var when: ExpressionSyntax?
  let documentation: String
  /// The braces.
  var range = SourceRange(0, 0)

  var requires: [CheckSyntax] = []
  var unless: [CheckSyntax] = []
  var action: ActionSyntax?
  var checks: [CheckSyntax] = []
  var rollback: RollbackSyntax?
  /// `at end`
  var rollbackAtEnd: SourceRange?
  /// `or failure` after `rollback at end`
  var isUndoneOnFailure: Bool = false
  var rollbackAnytime: SourceRange?
  var apply: ApplySyntax?
  var outputs: [OutputSyntax] = []
  var retry: RetrySyntax?
  var timeout: TimeoutSyntax?
  var user: StringSyntax?
  var rerunIfInterrupted: SourceRange?
  var keepsNothing: SourceRange?
  var onFailure: FailurePolicy?
  var isDamaged = false

  init(keyword: SourceRange, name: Name, documentation: String) {
    self.keyword = keyword
    self.name = name
    self.documentation = documentation
  }
}

enum ActionSyntax: Sendable {
  case run(CodeSyntax, keyword: SourceRange)
  indirect case write(WriteSyntax)
  case stash([StringSyntax], to: StringSyntax?, keyword: SourceRange)
  /// `to` holds the destination, mode and owner, but no content.
  indirect case upload(StringSyntax, to: WriteSyntax)
  indirect case download(StringSyntax, to: StringSyntax, keyword: SourceRange)
  indirect case reboot(CodeSyntax?, within: AmountSyntax?, keyword: SourceRange)
  case reconnect(keyword: SourceRange)
  case confirm(StringSyntax, by: AnswererSyntax?, keyword: SourceRange)
  /// The name and type are the step's first output.
  case ask(StringSyntax, by: AnswererSyntax?, keyword: SourceRange)

  var keyword: SourceRange {
    switch self {
    case .run(_, let keyword), .stash(_, _, let keyword), .confirm(_, _, let keyword),
      .ask(_, _, let keyword):
      keyword
    case .write(let write), .upload(_, let write): write.keyword
    case .download(_, _, let keyword), .reboot(_, _, let keyword), .reconnect(let keyword): keyword
    }
  }

  var validate: CodeSyntax? {
    switch self {
    case .write(let write), .upload(_, let write): write.validate
    default: nil
    }
  }

  var parents: WriteSyntax.Parents? {
    switch self {
    case .write(let write), .upload(_, let write): write.parents
    default: nil
    }
  }

  enum Argument {
    case code(CodeSyntax)
    case amount(AmountSyntax?)
    case string(StringSyntax?)
    case localFile(StringSyntax)
    case destination(WriteSyntax)
  }

  /// The arguments in which an editor finds names.
  var arguments: [Argument] {
    switch self {
    case .run(let code, _): [.code(code)]
    case .write(let write): [.destination(write)]
    case .stash(let globs, let directory, _): (globs + [directory]).map(Argument.string)
    case .upload(let local, let write): [.localFile(local), .destination(write)]
    case .download(let path, let local, _): [.string(path), .string(local)]
    case .reboot(let code, let within, _): (code.map { [.code($0)] } ?? []) + [.amount(within)]
    case .reconnect: []
    case .confirm(let text, _, _), .ask(let text, _, _): [.string(text)]
    }
  }
}

struct WriteSyntax: Sendable {
  enum Content: Sendable {
    case code(CodeSyntax)
    case text(StringSyntax)
    /// `from file "F" with a, b`: its text, in which only these names are replaced.
    case file(StringSyntax, names: [Name])
    /// `from template "F" with a, b`
    case template(StringSyntax, names: [Name])
    case lines([Edit])
  }
  /// `line …` or `no line …`
  struct Edit: Sendable {
    var isRemoval: Bool
    var text: StringSyntax?
    var pattern: StringSyntax?
    var section: StringSyntax?
    var before: StringSyntax?
    var creates: Bool = false
  }
  /// `parents ["MODE"]`
  struct Parents: Sendable {
    var keyword: SourceRange
    var mode: StringSyntax?
  }
  var keyword: SourceRange
  var path: StringSyntax
  var content: Content?
  var parents: Parents?
  var validate: CodeSyntax?
  var mode: StringSyntax?
  var owner: StringSyntax?
  /// The patterns of an upload's `without`.
  var leftOut: [StringSyntax] = []
  var isDamaged = false
}

/// A class, to avoid copying a large value.
final class CheckSyntax: Sendable {
  enum Subject: Sendable {
    case code(CodeSyntax, says: StringSyntax?)
    case tcp(StringSyntax)
    case http(StringSyntax, status: LiteralSyntax?, says: StringSyntax?)
    case expression(ExpressionSyntax)
    case damaged
  }
  let subject: Subject
  let isNegated: Bool
  /// `for D`
  let length: AmountSyntax?
  let within: AmountSyntax?
  let every: AmountSyntax?
  let isLasting: Bool
  let remedy: StringSyntax?
  /// `else result`
  let isVerdict: Bool
  /// From `not` to the end of the subject, without options such as `within`.
  let range: SourceRange
  /// The text of `range`, spaced as the formatter would; empty for code.
  let words: String

  init(
    subject: Subject, isNegated: Bool, length: AmountSyntax?, within: AmountSyntax?,
    every: AmountSyntax?, isLasting: Bool, remedy: StringSyntax?, isVerdict: Bool = false,
    range: SourceRange, words: String
  ) {
    self.subject = subject
    self.isNegated = isNegated
    self.length = length
    self.within = within
    self.every = every
    self.isLasting = isLasting
    self.remedy = remedy
    self.isVerdict = isVerdict
    self.range = range
    self.words = words
  }
}

/// `apply CODE`: what makes changed files take effect.
struct ApplySyntax: Sendable {
  var keyword: SourceRange
  var code: CodeSyntax
}

enum RollbackSyntax: Sendable {
  case code(CodeSyntax, checks: [CheckSyntax], keyword: SourceRange)
  /// `rollback at end` or `rollback { check … }` without code: the action undoes itself.
  case byAction(checks: [CheckSyntax] = [], keyword: SourceRange)
  case refused(StringSyntax, keyword: SourceRange)
  indirect case noReturn(StringSyntax, overrideFile: StringSyntax?, keyword: SourceRange)
  case damaged

  var keyword: SourceRange? {
    switch self {
    case .code(_, _, let keyword), .refused(_, let keyword), .noReturn(_, _, let keyword),
      .byAction(_, let keyword):
      keyword
    case .damaged: nil
    }
  }
}

struct OutputSyntax: Sendable {
  var name: Name
  var type: ValueType?
  var defaultValue: LiteralSyntax?
  /// Whether an error in its type or default, already reported, left its type unknown.
  var isUntyped = false
  var source: CodeSyntax?
  var lasting: SourceRange?
  var fresh: SourceRange?
  var agreed: SourceRange?
  var isNotSecret: Bool = false
  var isResult: Bool = false
}

struct TimeoutSyntax: Sendable {
  var keyword: SourceRange
  var amount: AmountSyntax
}

struct RetrySyntax: Sendable {
  var keyword: SourceRange
  var attempts: AmountSyntax
  var every: AmountSyntax?
  var upTo: AmountSyntax?
}
