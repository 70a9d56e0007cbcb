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
    case .stop, .cancel, .close, .resumeOnAllHosts: self = .operate
    case .resume(ignoresDrift: let isForced), .rollback(pastPointOfNoReturn: let isForced):
      self = isForced ? .force : .operate
    case .accept, .rerun, .skipRollback, .without, .continueWithout: self = .force
    }
  }

  /// What a guest without it is told.
  package var lack: String { "That needs the role `\(rawValue)`, which you don't have here." }
}

/// What a guest may do: all that any of the grants allows.
package struct Rights: Hashable, Sendable {
  package struct Grant: Hashable, Sendable {
    package let runbooks: RunbookPattern
    package let roles: Set<Role>
    /// The only values with which the guest may start a run, or act on one.
    package var inputs: [String: String]

    /// Every role includes `view`, and `force` includes `operate`.
    package init(
      _ roles: some Sequence<Role>, on runbooks: RunbookPattern = .all,
      inputs: [String: String] = [:]
    ) {
      self.runbooks = runbooks
      self.roles = Set(roles).union(roles.contains(.force) ? [.view, .operate] : [.view])
      self.inputs = inputs
    }

    package func covers(_ runbook: String) -> Bool { runbooks.matches(runbook) }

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
  package var seesEverything: Bool { grants.contains { $0.runbooks == .all } }
  package var isReadOnly: Bool { grants.allSatisfy { $0.roles == [.view] } }

  /// - Parameter runbook: its name in `reprise list`; nil asks about any runbook.
  package func has(_ role: Role, for runbook: String?) -> Bool {
    grants.contains { $0.roles.contains(role) && runbook.map($0.covers) ?? true }
  }

  /// A run with other values than the fixed ones can only be viewed.
  package func roles(on run: RunState) -> Set<Role> {
    grants.filter { $0.covers(run.listedName) }.reduce([]) { roles, grant in
      let fits = run.plan.inputs.allSatisfy { input in
        grant.inputs[input.name].map { input.value(of: $0) == run.binding.inputs[input.name] }
          ?? true
      }
      return roles.union(fits ? grant.roles : [.view])
    }
  }
}

extension RunState {
  /// The runbook's name in `reprise list`. That of the plan would not tell `diagnose` from `patroni/diagnose`.
  package var listedName: String { description?.listedName ?? description?.runbook ?? plan.name }
}
