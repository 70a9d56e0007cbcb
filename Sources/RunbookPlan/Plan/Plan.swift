/// A compiled runbook: what to do, on which groups of hosts, with every name resolved.
///
/// A plan is plain data. The compiler makes it, the store keeps it with the run (so editing the file does not
/// change a run in flight), and `RunState` interprets it. Parts are already inlined: the engine never sees a
/// `use`, only scopes and environments.
package struct Plan: Codable, Hashable, Sendable {
  package var name: String
  package var title: String?
  package var documentation = ""
  package var origin: Origin
  package var inventory: InventoryDeclaration?
  package var inputs: [InputDeclaration] = []
  package var secrets: [SecretDeclaration] = []
  /// Every group of the runbook, of the site file and of its parts, by its unique identifier.
  package var groups: [GroupDeclaration] = []
  package var locks: [LockDeclaration] = []
  package var reports: [ReportDeclaration] = []
  /// The `notify` declarations. Nil in older plans.
  package var receivers: [ReceiverDeclaration]?
  /// The name tables. The steps of a scope share one and refer to it by index.
  package var environments: [NameTable] = []
  /// What `shell NAME from directory` brings. Nil if there is none.
  package var directories: [CodeDirectory]?
  package var onFailure: FailurePolicy = .stop
  package var body: [Statement] = []
  /// The compiler's assumptions about inventory and inputs, verified when the plan is bound.
  package var questions: [InventoryQuestion] = []

  package init(
    name: String, title: String? = nil, documentation: String = "", origin: Origin,
    inventory: InventoryDeclaration? = nil, inputs: [InputDeclaration] = [],
    secrets: [SecretDeclaration] = [], groups: [GroupDeclaration] = [],
    locks: [LockDeclaration] = [], reports: [ReportDeclaration] = [],
    receivers: [ReceiverDeclaration]? = nil, environments: [NameTable] = [],
    onFailure: FailurePolicy = .stop, body: [Statement] = [],
    questions: [InventoryQuestion] = []
  ) {
    self.name = name
    self.title = title
    self.documentation = documentation
    self.origin = origin
    self.inventory = inventory
    self.inputs = inputs
    self.secrets = secrets
    self.groups = groups
    self.locks = locks
    self.reports = reports
    self.receivers = receivers
    self.environments = environments
    self.onFailure = onFailure
    self.body = body
    self.questions = questions
  }

  /// The secrets of steps and those of `notify`.
  package var allSecrets: [SecretDeclaration] { secrets + (receivers ?? []).flatMap(\.secrets) }

  /// Variables of the engine's environment that hold secrets.
  package var secretVariables: Set<String> {
    Set(
      allSecrets.compactMap { secret in
        if case .environment(let name) = secret.source { name } else { nil }
      })
  }

  package func group(_ id: GroupID) -> GroupDeclaration? { groups.first { $0.id == id } }
}

/// Something the compiler took for granted that depends on the rows of the inventory or on inputs.
package enum InventoryQuestion: Codable, Hashable, Sendable {
  /// The runbook reads `$host_COLUMN`, so the inventory must have that column.
  case column(String, Origin)
  /// Each host of `readers` reads its own value of an output, so it must also be a host of `writers`.
  case ownOutput(String, readers: GroupID, writers: [GroupID], Origin)
  /// The input is used as a count or duration, so it must be greater than zero.
  case amount(String)
  /// The input is a string or list that gives numbers of hosts: several or just one, of at least `least`.
  case sizes(String, areSeveral: Bool, least: Int)
}

/// Where in the sources something was written. Lines and columns count from 1; columns in characters.
package struct Origin: Codable, Hashable, Sendable {
  package var file: String
  package var line: Int
  package var column: Int

  package init(file: String, line: Int, column: Int) {
    self.file = file
    self.line = line
    self.column = column
  }
}

/// What a scope does with the failure of one of its statements.
package enum FailurePolicy: String, Codable, Hashable, Sendable {
  case stop, rollback, `continue`
}

extension Origin {
  /// `runbooks/hello.runbook:14`
  package var place: String { "\(file):\(line)" }
}
