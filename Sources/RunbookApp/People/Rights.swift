import RunbookCore
import RunbookLanguage
import RunbookReport

/// Something that a guest may do with a runbook and its runs.
package enum Role: String, CaseIterable, Sendable {
  case view
  /// Preview and start runs.
  case start
  /// Answer questions.
  case approve
  /// Stop, cancel, resume, roll back and close.
  case operate
  /// Override a safeguard: a doubt, a drift, a point of no return, a failed rollback or a lost host.
  case force

  package init(for decision: RunDecision) {
    switch decision {
    case .stop, .cancel, .close, .resume, .resumeOnAllHosts: self = .operate
    case .rollback(pastPointOfNoReturn: let isForced): self = isForced ? .force : .operate
    case .resumeAnyway: self = .force
    case .accept, .rerun, .skipRollback, .without, .continueWithout, .rewind: self = .force
    }
  }

  /// Whoever may do more with a run than look at it may add a note.
  package static func allowsNotes(_ roles: Set<Role>) -> Bool { !roles.isSubset(of: [.view]) }

  /// What a guest without it is told.
  package var lack: String { "That needs the role `\(rawValue)`, which you don't have here." }
}

/// What a guest may do: all that any of the grants allows.
package struct Rights: Hashable, Sendable {
  /// Which of a runbook's runs a grant is about.
  package struct Scope: Hashable, Sendable {
    /// Empty: those of any environment, and of none.
    package var environments: Set<String> = []
    /// Only those that the guest has started.
    package var isOwn: Bool = false

    package init() {}
  }

  package struct Grant: Hashable, Sendable {
    package var scope: Scope
    package let runbooks: RunbookPattern
    package let roles: Set<Role>
    /// The only values with which the guest may start a run, or act on one.
    package var inputs: [String: String]

    /// Every role includes `view`, and `force` includes `operate`.
    package init(
      _ roles: some Sequence<Role>, on runbooks: RunbookPattern = .all,
      inputs: [String: String] = [:], scope: Scope = Scope()
    ) {
      self.scope = scope
      self.runbooks = runbooks
      self.roles = Set(roles).union(roles.contains(.force) ? [.view, .operate] : [.view])
      self.inputs = inputs
    }

    func covers(_ identity: RunIdentity) -> Bool {
      runbooks.matches(identity.name)
        && (scope.environments.isEmpty || scope.environments.contains(identity.environment ?? ""))
    }

    /// `start,approve`
    package var roleNames: String {
      Role.allCases.filter { roles.contains($0) && ($0 != .view || roles.count == 1) }.map(
        \.rawValue
      ).joined(separator: ",")
    }
  }

  package static let full: Rights = Rights([Grant(Role.allCases)])

  package var grants: [Grant]

  package init(_ grants: [Grant]) { self.grants = grants }

  package var isFull: Bool { grants.contains(Grant(Role.allCases)) }
  package var hasAllRunbooks: Bool { grants.contains { $0.runbooks == .all } }
  package var seesEverything: Bool {
    grants.contains { $0.runbooks == .all && $0.scope == Scope() }
  }
  package var isReadOnly: Bool { grants.allSatisfy { $0.roles == [.view] } }

  /// For a run that the guest would start.
  ///
  /// - Parameter identity: nil asks about any runbook.
  package func has(_ role: Role, for identity: RunIdentity?) -> Bool {
    grants.contains { $0.roles.contains(role) && identity.map($0.covers) ?? true }
  }
}

/// Rights to what exists depend on who has started it, so only a guest can be asked about them.
extension Invitations.Guest {
  package func sees(_ run: RunSummary) -> Bool {
    !grants(on: run.identity, startedBy: run.operator).isEmpty
  }

  /// A run with other values than the fixed ones can only be viewed. So can one of `exec`, which nobody has offered.
  package func roles(on run: RunState) -> Set<Role> {
    grants(on: run.identity, startedBy: run.description?.operator).reduce([]) { roles, grant in
      let fits = run.plan.inputs.allSatisfy { input in
        grant.inputs[input.name].map { input.value(of: $0) == run.binding.inputs[input.name] }
          ?? true
      }
      return roles.union(fits && run.binding.command == nil ? grant.roles : [.view])
    }
  }

  package func roles(on schedule: Schedule) -> Set<Role> {
    grants(on: schedule.identity, startedBy: nil).reduce([]) { roles, grant in
      roles.union(
        grant.inputs.allSatisfy { schedule.inputs[$0.key] == $0.value } ? grant.roles : [.view])
    }
  }

  package func mayAnswer(_ step: StepPath, of run: RunState) -> Bool {
    run.mayAnswer(step, name, isKnown: true, groups: groups)
  }

  /// The group in whose name they answer; nil if their own name will do.
  func group(answering step: StepPath, of run: RunState) -> String? {
    run.mayAnswer(step, name, isKnown: true)
      ? nil : groups.first { run.mayAnswer(step, name, isKnown: true, groups: [$0]) }
  }

  func grants(on identity: RunIdentity, startedBy person: String?) -> [Rights.Grant] {
    rights.grants.filter { $0.covers(identity) && (!$0.scope.isOwn || person == name) }
  }
}
