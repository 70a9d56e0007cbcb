import RunbookPlan

/// The meaning of one name in a file. A class, since a symbol never changes and is passed around on every
/// read of its name.
final class Symbol: Sendable {
  enum Kind: Sendable {
    /// An input, a loop variable, or a parameter that stands for a value other than an output.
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
    /// Declared `single` or as `is "one name"`: outputs of its steps are one value.
    var isOneByName: Bool
    /// For a `from output` group: the output that lists its hosts at run time.
    var foundIn: Name?
    var isOptional: Bool = false
    /// For a group that a condition on outputs selects: the position of its statement. For any run-time group that
    /// a part exports: that of its `use`. Empty for a parameter, whose argument has been checked.
    var knownAfter: [Chain]?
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

  /// `what` with its article.
  var noun: String { "\("aeiou".contains(what.first ?? "x") ? "an" : "a") \(what)" }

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
