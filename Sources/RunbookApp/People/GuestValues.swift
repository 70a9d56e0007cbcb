import RunbookCore

/// Values from the page or the API may complete a path or an address. They must not leave the directory, or change the
/// host, that the runbook names. A guest with limited rights can't choose a whole path, or a host, either.
struct GuestValues {
  let plan: Plan
  /// The values that the guest has chosen.
  let given: [TemplateUse.Source: Value]
  /// The values of the other inputs, if they are not the defaults.
  var inputs: [String: Value] = [:]
  let isLimited: Bool

  /// Why the guest's values can't be used; nil if they can.
  var problem: String? { problem(with: Set(given.keys)) }

  /// The same, for the paths and addresses that have one of the values `changed`.
  func problem(with changed: Set<TemplateUse.Source>) -> String? {
    let uses = TemplateUse.all(in: plan).filter { use in
      use.pieces.contains { piece in
        switch piece {
        case .value(let sources), .item(let sources): !changed.isDisjoint(with: sources)
        case .fixed, .unknown: false
        }
      }
    }
    return uses.lazy.compactMap(problem(in:)).first
  }

  private func problem(in use: TemplateUse) -> String? {
    let pieces = use.pieces.map(resolve)
    let (place, rule): (String, String?) =
      switch use.kind {
      case .pathOnEngine:
        ("a path on the server", PathPattern(pieces: pieces).escape(mayChooseAll: !isLimited)?.rule)
      case .pathOnHost:
        (
          "a path on the hosts",
          PathPattern(pieces: pieces).escape(mayChooseAll: !isLimited || hasPatterns(use))?.rule
        )
      case .address:
        ("an address", AddressPattern(pieces: pieces).escape(mayChooseHost: !isLimited)?.rule)
      }
    // A webhook's address may be a credential.
    let subject = use.kind == .address ? "Your value goes into" : "\"\(use.template.source)\" is"
    return rule.map { "\(subject) \(place), so \(isLimited ? "with your invitation " : "")\($0)" }
  }

  /// Whether the author has said with `matching` which values each of the guest's inputs in it may have.
  private func hasPatterns(_ use: TemplateUse) -> Bool {
    use.pieces.allSatisfy { piece in
      switch piece {
      case .fixed, .unknown: true
      case .value(let sources), .item(let sources):
        sources.allSatisfy { source in
          given[source] == nil
            || plan.inputs.contains { source == .input($0.name) && $0.constraint?.pattern != nil }
        }
      }
    }
  }

  private func resolve(_ piece: TemplateUse.Piece) -> PathPattern.Piece {
    switch piece {
    case .fixed(let text): return .fixed(text)
    case .unknown: return .unknown
    case .item(let sources):
      guard case .list(let items)? = sources.lazy.compactMap({ given[$0] }).first else {
        return .unknown
      }
      return .given(items)
    case .value(let sources):
      if let value = sources.lazy.compactMap({ given[$0] }).first {
        return .given([value.environmentText])
      }
      guard case .input(let name)? = sources.first else { return .answer }
      let value = inputs[name] ?? plan.inputs.first { $0.name == name }?.defaultValue
      return value.map { .fixed($0.environmentText) } ?? .unknown
    }
  }
}

extension Invitations.Guest {
  /// Why the guest can't give this answer to an `ask`; nil if they can.
  func problem(answering step: StepPath, with value: Value, in run: RunState) -> String? {
    GuestValues(
      plan: run.plan, given: [.answer(step): value], inputs: run.binding.inputs,
      isLimited: !rights.isFull
    ).problem
  }
}
