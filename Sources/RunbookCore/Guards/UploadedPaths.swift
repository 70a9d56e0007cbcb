extension FileTransfer {
  /// The name by which `LocalFiles` knows the file or directory at this path.
  package func name(at path: String) -> String {
    if isDirectory {
      return UploadedDirectory(path: path.hasSuffix("/") ? path : path + "/", patterns: patterns)
        .name
    }
    return UploadedDirectory(name: path) == nil ? path : path + (path.hasSuffix("/") ? "." : "/.")
  }
}

extension RunState {
  /// What the steps have yet to upload, as far as the paths are known by now.
  ///
  /// - Parameter directory: where relative paths start.
  package func uploadedPaths(from directory: String) -> Set<String> {
    paths(uploadedBy: index.uploads.compactMap { index.step(index[$0].name) }, from: directory)
  }

  /// Those of them that the run is sure to upload before any of its own actions could make them.
  package var pathsOfNeededFiles: Set<String> {
    let early = index.steps.prefix { step in
      !actsOnThisMachine(TaskID(step.path)) || step.action?.transfer != nil
        || tasksToCome(of: step).isEmpty
    }
    let sure = early.filter {
      $0.onFailure != .continue && !omittedSteps.contains($0.path)
        && !Narrowing(self).isDecidedDuringRun($0)
    }
    return paths(uploadedBy: sure, from: description?.directory ?? ".")
  }

  private func paths(uploadedBy steps: [Step], from directory: String) -> Set<String> {
    var paths: Set<String> = []
    for step in steps {
      guard let transfer = step.action?.transfer else { continue }
      let templates = withItems(transfer.localPath, in: step)
      for id in tasksToCome(of: step) {
        for template in templates where knows(template.names, for: id, step) {
          let path = text(template, for: id, environment: step.environment)
          paths.insert(transfer.name(at: path.hasPrefix("/") ? path : directory + "/" + path))
        }
      }
    }
    return paths
  }

  /// A task for each host that the step may still run on, outside all loops.
  package func tasksToCome(of step: Step) -> [TaskID] {
    let place = Instance(step.path)
    guard steps[place]?.isLeftOut != true, leftOutScopes.isDisjoint(with: index.ancestry(of: place))
    else { return [] }
    let isOpen = Narrowing(self).isDecidedDuringRun(step)
    let hosts: [Target] =
      steps[place]?.hosts ?? step.group.map { pool(of: $0).map(Target.host) } ?? [.local]
    let hasItems = enclosingLoops(of: step).contains { $0.loop?.items != nil }
    let done =
      hasItems
      ? []
      : Set(tasks.values.filter { $0.id.step == step.path && $0.hasSucceeded }.map(\.id.target))
    return hosts.filter { !done.contains($0) && (isOpen || selects($0.name, for: place) != false) }
      .map { TaskID(step.path, on: $0) }.filter { !isLeftBehind($0) }
  }

  /// Whether the names already have the values that the task will get.
  package func knows(_ names: [String], for id: TaskID, _ step: Step) -> Bool {
    let meanings = plan.environments[step.environment].meanings
    let batched = enclosingLoops(of: step).compactMap(\.loop?.group)
    return meanings.filter { !Set(NameTable.forms(of: $0.key)).isDisjoint(with: names) }.values
      .flatMap(\.pieces).allSatisfy {
        switch $0 {
        case .literal, .input, .secret, .joined: true
        case .item: false
        case .group(let group): plan.group(group)?.within == nil && !batched.contains(group)
        case .output(let output):
          slots(
            of: output,
            host: id.host ?? pool(of: index.step(output.writers.last ?? "")?.group ?? "").last,
            at: nil
          )
          .contains { outputs[$0] != nil }
        }
      }
  }

  /// The template once for each item of the loops around the step, as far as their lists are known.
  private func withItems(_ template: Template, in step: Step) -> [Template] {
    let meanings = plan.environments[step.environment].meanings
    return enclosingLoops(of: step).reduce([template]) { templates, node in
      guard let loop = node.loop, let source = loop.items,
        template.names.contains(where: { meanings[$0] == .item(source.variable) }),
        let items = list(of: loop, at: Instance(node.name))
      else { return templates }
      return templates.flatMap { template in
        items.map { item in
          Template(
            template.pieces.map {
              if case .name(let name) = $0, meanings[name] == .item(source.variable) {
                .text(item)
              } else {
                $0
              }
            })
        }
      }
    }
  }

  private func enclosingLoops(of step: Step) -> [PlanIndex.Node] {
    guard let own = index.node(of: step.path) else { return [] }
    return sequence(first: own) { index[$0].parent }.map { index[$0] }.filter { $0.loop != nil }
  }

  var isActingOnThisMachine: Bool {
    inFlight.contains { key in
      attempts[key].map { actsOnThisMachine($0.task) || measuresFiles($0.task) } ?? false
    }
  }

  /// Whether the task's action may write files on the engine's machine.
  func actsOnThisMachine(_ id: TaskID) -> Bool {
    guard let step = index.step(id.step), step.changesHost else { return false }
    return step.runsOnEngine || step.action?.localPath != nil && step.action?.transfer == nil
  }

  /// Whether the task may name, write or measure files for the condition of a named question. Until an approver has seen
  /// them, they count as this task has left them.
  func measuresFiles(_ id: TaskID) -> Bool {
    guard site(of: id) == .local, !isPreviewed, !index.namedQuestions.isEmpty,
      let step = index.step(id.step), !step.changesHost, !step.outputs.isEmpty,
      index.namedQuestions.contains(where: {
        guardsUpload($0) && index.follows(Instance(index[$0].name, batch: id.batch), id.instance)
      })
    else { return false }
    return !steps.contains { !$1.isLeftOut && index.step($0.path)?.answerers != nil }
  }
}
