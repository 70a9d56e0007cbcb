import RunbookCore

/// All that Jinja2 needs to render a step's template for one task. It may hold secrets, so it is never stored.
package struct TemplateJob: Sendable {
  package let files: [JinjaTemplate.File]
  package let inventory: TemplateInventory
  /// Its members are:
  ///
  /// - `host`, and `stepHosts` with all hosts of the step's group;
  /// - `names`: what the template may look up;
  /// - `values`: the runbook's values among those, of which `own` are outputs that differ from host to host;
  /// - `outputs`: those of which `values` has `NAME_by_host`, each with the hosts that are to have a value;
  /// - `secrets`: the names of those values that are secret, and `isMasked` if asterisks are to stand for them;
  /// - `withheld`: the runbook's other values, so that the template is not given a variable of the same name instead;
  /// - `groups`: the runbook's groups that the template names.
  package let task: JSON

  var hasSecrets: Bool { task["secrets"]?.elements?.isEmpty == false }
}

/// A template's text for one task.
package struct Rendering: Sendable {
  package let text: String
  /// The lines and values that the template has computed from a secret, except for `names`.
  let secrets: [String]
  /// Those that look like a name. They may be harmless, such as the host in a connection string.
  let names: [String]

  package init(text: String, secrets: [String] = [], names: [String] = []) {
    self.text = text
    self.secrets = secrets
    self.names = names
  }
}

extension ExchangeBuilder {
  /// Nil unless the task writes a template. The secrets that it names must be in the vault.
  ///
  /// - Parameter isMasked: each secret is replaced by as many asterisks.
  func templateJob(for id: TaskID, isMasked: Bool = false) throws(TemplateProblem) -> TemplateJob? {
    if let past = state.asSeen(byReinstated: id) ?? state.asSeen(by: id) {
      return try Self(past, vault).jobInThisState(for: id, isMasked: isMasked)
    }
    return try jobInThisState(for: id, isMasked: isMasked)
  }

  private func jobInThisState(for id: TaskID, isMasked: Bool) throws(TemplateProblem)
    -> TemplateJob?
  {
    guard let step = state.index.step(id.step), let template = step.jinjaTemplate else {
      return nil
    }
    var secrets: [String: String] = [:]
    let reader: Exchange.Script = contentReader(id, step)
    for (name, bytes) in reader.secrets {
      secrets[name] = String(validating: bytes, as: UTF8.self)
    }
    if let name = reader.missing
      ?? reader.secrets.keys.sorted().first(where: { secrets[$0] == nil })
    {
      let problem: String = reader.missing == nil ? "is not UTF-8 text" : "can't be read"
      throw .mistake("the secret \(name) \(problem)", file: template.files[0].path, line: 1)
    }
    let inventory: TemplateInventory = state.binding.templateInventory ?? TemplateInventory()
    let values: TemplateValues = TemplateValues(
      state: state, id: id, step: step, secrets: secrets, given: Set(template.values.names),
      names: inventory.names(readBy: template), isMasked: isMasked)
    return TemplateJob(files: template.files, inventory: inventory, task: values.task)
  }
}

/// The runbook's values as a template sees them: with their types, and as data that is never evaluated.
private struct TemplateValues {
  let state: RunState
  let id: TaskID
  let step: Step
  let secrets: [String: String]
  /// Those that the compiler has seen the template read. Other secrets and outputs are withheld.
  let given: Set<String>
  let names: Set<String>
  let isMasked: Bool

  var task: JSON {
    var (values, outputs, groups): ([JSON.Member], [JSON.Member], [JSON.Member]) = ([], [], [])
    var (own, withheld): ([String], [String]) = ([], [])
    for (name, meaning) in state.plan.environments[step.environment].meanings {
      if case .group(let group) = meaning {
        if names.contains(name) { groups.append(JSON.Member(key: name, value: hosts(of: group))) }
        continue
      }
      if case .output(let output) = meaning, output.isByHost {
        if given.contains(name) { own.append(name) }
        if given.contains(name + "_by_host") {
          outputs.append(JSON.Member(key: name, value: Self.json(.list(writers(of: output)))))
          values.append(
            JSON.Member(
              key: name + "_by_host", value: valuesByHost(name + "_by_host", as: output.type)))
        }
      }
      if isGiven(name, meaning), let value = secrets[name].map(Value.string) ?? value(of: name) {
        values.append(JSON.Member(key: name, value: Self.json(value)))
      } else {
        withheld.append(name)
      }
    }
    return [
      "host": .string(id.host ?? "localhost"), "names": Self.json(.list(Array(names))),
      "stepHosts": step.group.flatMap {
        names.isDisjoint(with: JinjaTemplate.viewsOfFleet) ? nil : hosts(of: $0)
      } ?? [],
      "values": .object(values), "own": Self.json(.list(own)), "outputs": .object(outputs),
      "withheld": Self.json(.list(withheld)), "groups": .object(groups),
      "mostBytes": .int(Limits.renderedBytes),
      "secrets": Self.json(.list(Array(secrets.keys))), "isMasked": .bool(isMasked),
    ]
  }

  private func writers(of output: OutputReference) -> [String] {
    output.writers.compactMap { state.index.step($0)?.group }.flatMap {
      state.binding.groups[$0] ?? []
    }
    .filter { state.abandonedHosts[$0] == nil }
  }

  private func isGiven(_ name: String, _ meaning: NameTable.Meaning) -> Bool {
    if case .item = meaning { return names.contains(name) }
    return given.contains(name) || meaning.isKnownBeforeRun && names.contains(name)
  }

  private func value(of name: String) -> Value? {
    state.evaluate(.name(name), environment: step.environment, at: id.instance, on: id.host)
  }

  /// The whole group, also in a batch and under `--limit`: a list of peers must not lose any.
  private func hosts(of group: GroupID) -> JSON {
    let all: [String]? = state.plan.group(group)?.within == nil ? state.binding.groups[group] : nil
    return Self.json(
      .list(
        state.binding.everyone?[group]?.map(\.name) ?? all
          ?? state.names(in: group, at: id.instance)))
  }

  /// - Parameter name: that of a text with a line `HOST<tab>LINE` for each line of each host's value.
  private func valuesByHost(_ name: String, as type: ValueType) -> JSON {
    var hosts: [(name: String, lines: [String])] = []
    for line in (secrets[name] ?? value(of: name)?.environmentText ?? "").utf8.split(
      separator: 0x0A)
    {
      let host: String = String(Substring(line.prefix { $0 != 0x09 }))
      if hosts.last?.name != host { hosts.append((host, [])) }
      hosts[hosts.count - 1].lines.append(String(Substring(line.dropFirst(host.utf8.count + 1))))
    }
    return .object(
      hosts.map { host, lines in
        let value: JSON =
          switch type {
          case .string: .string(lines.joined(separator: "\n"))
          case .list: Self.json(.list(lines.filter { !$0.isEmpty }))
          case .int, .bool, .duration: (try? JSONReader.parse(lines[0].utf8)) ?? .null
          }
        return JSON.Member(key: host, value: value)
      })
  }

  private static func json(_ value: Value) -> JSON {
    switch value {
    case .string(let text): .string(text)
    case .int(let number): .int(number)
    case .bool(let truth): .bool(truth)
    case .duration: .number(value.environmentText)
    case .list(let items): .array(items.map(JSON.string))
    }
  }
}
