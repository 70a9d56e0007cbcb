/// `inventory "F" { name COL address COL … }`. Column names are already lower-cased and cleaned.
package struct InventoryDeclaration: Codable, Hashable, Sendable {
  package var path: String
  package var nameColumn: String?
  package var addressColumn: String?
  package var userColumn: String?
  package var portColumn: String?
  package var origin: Origin

  package init(
    path: String, nameColumn: String? = nil, addressColumn: String? = nil,
    userColumn: String? = nil, portColumn: String? = nil, origin: Origin
  ) {
    self.path = path
    self.nameColumn = nameColumn
    self.addressColumn = addressColumn
    self.userColumn = userColumn
    self.portColumn = portColumn
    self.origin = origin
  }
}

/// `input NAME [: TYPE] [= default]`; without a default it must be given.
package struct InputDeclaration: Codable, Hashable, Sendable {
  package var name: String
  package var type: ValueType
  package var defaultValue: Value?
  package var documentation = ""
  /// Nil if anyone may give any value of the type.
  package var constraint: InputConstraint?
  package var origin: Origin

  package init(
    name: String, type: ValueType, defaultValue: Value? = nil, documentation: String = "",
    constraint: InputConstraint? = nil, origin: Origin
  ) {
    self.constraint = constraint
    self.name = name
    self.type = type
    self.defaultValue = defaultValue
    self.documentation = documentation
    self.origin = origin
  }
}

/// `secret NAME from …`; its value is read when needed and never stored.
package struct SecretDeclaration: Codable, Hashable, Sendable {
  package enum Source: Codable, Hashable, Sendable {
    case environment(String)
    case file(String, key: String?)
    case command(Code)
    case prompt
  }
  /// Unique in the plan: the declared name, prefixed with the scope's path if a part declares it.
  package var id: SecretID
  package var name: String
  package var source: Source
  /// Index of the name table for the command's code.
  package var environment = 0
  package var origin: Origin

  package init(id: SecretID, name: String, source: Source, environment: Int = 0, origin: Origin) {
    self.id = id
    self.name = name
    self.source = source
    self.environment = environment
    self.origin = origin
  }
}

/// `hosts NAME where EXPR | is "h", … | in GROUP from output O | in GROUP where EXPR`.
package struct GroupDeclaration: Codable, Hashable, Sendable {
  package enum Selection: Codable, Hashable, Sendable {
    case condition(Expression)
    case names([String])
    /// Resolved at run time from the host names in an output. Each must be a member of `within`.
    case found(within: GroupID, output: OutputReference)
    /// Resolved at run time: the members of `within` for which the condition holds. It depends on `outputs`,
    /// directly or through other groups, and on the loop variables in `items`.
    case filtered(within: GroupID, Expression, outputs: [OutputReference], items: [String])
  }
  package var id: GroupID
  package var name: String
  package var selection: Selection
  /// `optional`: the group may be empty.
  package var isOptional: Bool?
  /// `single`: the group must not have several hosts.
  package var isSingle: Bool?
  /// `dispensable`: an unreachable host that the run has not changed is left behind.
  package var isDispensable: Bool?
  package var documentation = ""
  /// Index of the name table for names in the condition that are not inventory columns.
  package var environment = 0
  package var origin: Origin

  package init(
    id: GroupID, name: String, selection: Selection, isOptional: Bool? = nil, isSingle: Bool? = nil,
    documentation: String = "", environment: Int = 0, origin: Origin
  ) {
    self.id = id
    self.name = name
    self.selection = selection
    self.isOptional = isOptional
    self.isSingle = isSingle
    self.documentation = documentation
    self.environment = environment
    self.origin = origin
  }
}

extension GroupDeclaration {
  /// The group that this one is selected from during the run; nil for a group from the inventory.
  package var within: GroupID? {
    switch selection {
    case .found(let within, _), .filtered(let within, _, _, _): within
    case .condition, .names: nil
    }
  }

  /// The outputs that select its hosts from `within`.
  package var selectors: [OutputReference] {
    switch selection {
    case .found(_, let output): [output]
    case .filtered(_, _, let outputs, _): outputs
    case .condition, .names: []
    }
  }
}

/// `lock "text" [on GROUP]`, held from the first event to the last.
package struct LockDeclaration: Codable, Hashable, Sendable {
  package var name: Template
  package var group: GroupID?
  /// `yielding`: released if the run is denied or loses a host before it has changed anything.
  package var isYielding: Bool?
  /// Index of the name table for `name`.
  package var environment = 0
  package var origin: Origin

  package init(name: Template, group: GroupID? = nil, environment: Int = 0, origin: Origin) {
    self.name = name
    self.group = group
    self.environment = environment
    self.origin = origin
  }
}

/// `report "PATH" [section "S"] [language en|fr] [on GROUP] [summary "NAME", …]`.
package struct ReportDeclaration: Codable, Hashable, Sendable {
  package var path: Template
  package var section: String?
  package var language: String
  package var group: GroupID?
  /// The outputs, steps and phases that a one-screen report shows; nil for a full report.
  package var summary: [String]?
  /// Index of the name table for `path`.
  package var environment = 0
  package var origin: Origin

  package init(
    path: Template, section: String? = nil, language: String, group: GroupID? = nil,
    summary: [String]? = nil, environment: Int = 0, origin: Origin
  ) {
    self.path = path
    self.section = section
    self.language = language
    self.group = group
    self.summary = summary
    self.environment = environment
    self.origin = origin
  }
}

/// `notify [on failure] "URL"`
package struct ReceiverDeclaration: Codable, Hashable, Sendable {
  /// May refer to inputs and secrets by name.
  package var address: Template
  package var secrets: [SecretDeclaration] = []
  /// Index of the name table for names that are not secrets.
  package var environment = 0
  package var origin: Origin
  /// True if it wants only failures and recoveries. Otherwise nil, as in older plans.
  package var isForFailures: Bool?

  package init(
    address: Template, secrets: [SecretDeclaration] = [], environment: Int = 0, origin: Origin,
    isForFailures: Bool = false
  ) {
    self.isForFailures = isForFailures ? true : nil
    self.address = address
    self.secrets = secrets
    self.environment = environment
    self.origin = origin
  }
}

package typealias GroupID = String
package typealias SecretID = String
/// The path of a step through its phases and uses: `precheck/docker`.
package typealias StepPath = String
