import RunbookCore

/// An input or secret of a run as it is displayed, with credentials masked.
package struct RunInput: Hashable, Sendable {
  package enum Source: String, CaseIterable, Sendable {
    case given, `default`, secret
  }

  package let name: String
  package let value: String
  package let source: Source

  package var assignment: String {
    "\(name)=\(value.contains(" ") ? ShellQuoting.word(value) : value)"
  }

  /// What the operator gave, then the runbook's defaults, the site's defaults, and the secrets.
  package static func all(of state: RunState) -> [RunInput] {
    all(of: state.plan, state.binding)
  }

  package static func all(of plan: Plan, _ binding: Binding) -> [RunInput] {
    let mask = CredentialMask(plan, binding)
    let declared =
      plan.inputs.filter { $0.origin.file == plan.origin.file }
      + plan.inputs.filter { $0.origin.file != plan.origin.file }
    var inputs: [RunInput] = declared.compactMap { input in
      binding.inputs[input.name].map {
        RunInput(
          name: input.name, value: mask($0.inputText),
          source: binding.isGiven(input) ? .given : .default)
      }
    }
    inputs += Set(plan.secrets.map(\.name)).sorted().map {
      RunInput(name: $0, value: CredentialMask.hidden, source: .secret)
    }
    return Source.allCases.flatMap { source in inputs.filter { $0.source == source } }
  }

  /// `Inputs: target=staging  force=false`, wrapped; nothing for a run without inputs.
  package static func lines(of state: RunState, width: Int = 79) -> [Line] {
    var lines: [Line] = []
    for input in all(of: state) {
      let item = Line(input.assignment, input.source == .given ? .strong : nil)
      if let last = lines.last, last.width + 2 + item.width <= width {
        lines[lines.count - 1].append("  ")
      } else {
        lines.append(Line(lines.isEmpty ? "Inputs: " : "        ", .quiet))
      }
      lines[lines.count - 1].append(item)
    }
    guard let next = state.corrections.pendingAdoption else { return lines }
    let known = Set(all(of: state).map(\.assignment))
    let corrected = all(of: next.plan, next.binding).map(\.assignment).filter {
      !known.contains($0)
    }
    if corrected.isEmpty { return lines }
    var line = Line("After the rewind: ", .quiet)
    line.append(corrected.joined(separator: "  "), .strong)
    return lines + [line]
  }
}

extension RunInput: JSONWritable {
  package func write(to json: inout JSONWriter) {
    json.object { $0.fields(("name", name), ("value", value), ("source", source.rawValue)) }
  }
}
