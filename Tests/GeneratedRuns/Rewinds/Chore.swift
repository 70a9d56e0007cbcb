/// A few steps of a `RewindRunbook` that belong together, such as stop, switch and start.
///
/// A chore owns the cells that its steps write, so its rollbacks are right wherever it stands. The names of its steps
/// end with its number.
struct Chore: Hashable, Sendable {
  enum Kind: Sendable {
    case deploy, migrate, directory, put, irreversible, point, read, list, require, confirm
    case write, upload
  }

  enum Drain: Sendable { case none, own, delegated }

  /// Where a value comes from.
  enum Word: Hashable, Sendable {
    case literal(String)
    case input(String)
    /// What the runbook's shell function prints.
    case shell
    case output(of: Int)
    /// A column of the inventory.
    case zone
    /// The names of all hosts.
    case group

    var chore: Int? { if case .output(let id) = self { id } else { nil } }
  }

  /// Holds unless the word has that value.
  struct Condition: Hashable, Sendable {
    var word: Word
    var value: String
  }

  /// An earlier chore whose cells go into the value. The engine can't see this dependency.
  struct Source: Hashable, Sendable {
    var chore: Int
    var isOnAllHosts: Bool
  }

  var id: Int
  var kind: Kind
  var isLocal = false
  /// Of the database, directory, file or cell. The rollback names it too.
  var name = Word.literal("a")
  var value = Word.literal("a")
  var source: Source?
  var condition: Condition?
  /// The value that a `require` refuses.
  var forbidden = "c"
  /// Each number is another wording of the same check; 0 is none.
  var check = 0
  var hasUnless = false
  var drain = Drain.none
  /// Whether a service loads its file.
  var hasApply = false
  var isInPart = false
  var isRenamed = false

  var words: [Word] { [name, value] + (condition.map { [$0.word] } ?? []) }
  var dependencies: [Int] { words.compactMap(\.chore) + (source.map { [$0.chore] } ?? []) }
  var changesFile: Bool { kind == .write || kind == .upload }
  var hasName: Bool { changesFile || [.migrate, .directory, .put, .irreversible].contains(kind) }
  var writesCells: Bool { hasName || kind == .deploy }
}
