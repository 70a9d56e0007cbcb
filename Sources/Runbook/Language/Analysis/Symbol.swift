/// The meaning of one name in a file. A class, since a symbol never changes and is passed around on every
/// read of its name.
final class Symbol: Sendable {
  enum Kind: Sendable {
    /// An input, or a parameter that stands for a value known before the run.
    case value(ValueType)
    case secret
    case group(Group)
    case output(Output)
    /// `db_addresses` of the group `db`.
    case addresses(of: String)
    /// `leader_by_host` of the output `leader`.
    case byHost(of: String)
  }
  struct Group: Sendable {
    var id: GroupID
    /// Declared as `is "one name"`: outputs of its steps are one value.
    var isOneByName: Bool
    /// For a `from output` group: the output that lists its hosts at run time.
    var foundIn: Name?
  }
  struct Output: Sendable {
    var reference: OutputReference
    /// The positions of its writers. Empty for a parameter, whose argument was checked at the `use`.
    var chains: [Chain] = []
    /// The groups whose hosts write it.
    var groups: [GroupID] = []
    /// The uses that provide an output of this name, if there are several.
    var rivals: [String] = []
  }

  let kind: Kind
  let meaning: NameTable.Meaning
  /// The noun for diagnostics: `input`, `parameter`, `group`.
  let what: String
  let place: Place
  /// Whether it is declared in the current file, which must then use it.
  let mustBeUsed: Bool
  /// Whether its declaration has a type error. That is already reported, so reads skip the type check.
  let isUntyped: Bool

  init(
    kind: Kind, meaning: NameTable.Meaning, what: String, place: Place, mustBeUsed: Bool,
    isUntyped: Bool = false
  ) {
    self.kind = kind
    self.meaning = meaning
    self.what = what
    self.place = place
    self.mustBeUsed = mustBeUsed
    self.isUntyped = isUntyped
  }

  /// A copy with the given fields replaced.
  func with(
    kind: Kind? = nil, what: String? = nil, place: Place? = nil, mustBeUsed: Bool
  ) -> Symbol {
    Symbol(
      kind: kind ?? self.kind, meaning: meaning, what: what ?? self.what,
      place: place ?? self.place, mustBeUsed: mustBeUsed, isUntyped: isUntyped)
  }

  /// The type it has in an expression; nil for secrets.
  var type: ValueType? {
    switch kind {
    case .value(let type): type
    case .secret: nil
    case .group, .addresses, .byHost: .string
    case .output(let output): output.reference.type
    }
  }
}

/// A file with its syntax tree and outline.
struct LoadedFile {
  var file: SourceFile
  var tree: FileSyntax
  var outline: Outline
}

/// The names visible in one use of a file, and the current position of the lowering in it.
struct FileScope {
  var loaded: LoadedFile
  /// The prefix for the names of its groups, secrets and steps: `precheck/`.
  let filePrefix: String
  /// `filePrefix` plus the phases around the current statement.
  var prefix: String
  /// The index of its name table in the plan.
  var environment: Int
  /// Add names only through `declare`.
  var values: [String: Symbol] = [:]
  /// The keys of `values`, for finding them in code. Secrets map to 1, all others to 0.
  var words = WordTable()
  /// Whether the `shell` code in scope mentions a secret.
  var shellTakesSecret = false
  var used: Set<String> = []
  /// Names that get no further errors: they were reported, or their declaration may not have been parsed.
  var lostWords: Set<String> = []
  /// Whether a used part or the name of a declaration is missing. Any unknown name might come from there.
  var isIncomplete = false
  /// All `shell` code in scope, the site's first.
  var shell = ""
  var shellAssigned: Set<String> = []
  /// The functions of `shell`, by name.
  var shellFunctions: [String: ShellFunction] = [:]
  /// The functions that can't be called everywhere, including findings from the functions they call.
  var shellReach: [String: ShellFunction] = [:]
  /// The functions that `askColumns` has already handled.
  var askedFunctions: Set<String> = []
  /// For each word, the functions that mention it; "" for a mention outside all functions.
  var shellWords: [String: [String]] = [:]
  /// Whether `shell` may set any variable, through `eval`, `source` or `.`.
  var shellSetsAnything = false
  /// `from output` groups whose output was already reported as possibly missing.
  var brokenGroups: Set<String> = []
  /// The position of the current statement.
  var chain: Chain

  init(_ loaded: LoadedFile, prefix: String, environment: Int) {
    self.loaded = loaded
    filePrefix = prefix
    self.prefix = prefix
    self.environment = environment
    lostWords = loaded.tree.lostWords
    isIncomplete = loaded.tree.lacksName
    let continues = loaded.tree.body.onFailure == .continue
    chain = Chain(links: [
      .init(node: -1, kind: .sequence(continues: continues), child: 0, isConditional: false)
    ])
  }

  var file: SourceFile { loaded.file }

  /// Inherits the `shell` declarations of another file.
  mutating func takeShell(of other: FileScope) {
    shell = other.shell
    shellAssigned = other.shellAssigned
    shellFunctions = other.shellFunctions
    shellReach = other.shellReach
    shellWords = other.shellWords
    shellSetsAnything = other.shellSetsAnything
    shellTakesSecret = other.shellTakesSecret
    used.formUnion(other.used)
  }

  /// Whether an error about this name might only be a consequence of an earlier error.
  func isDoubtful(_ name: String) -> Bool { isIncomplete || lostWords.contains(name) }
}
