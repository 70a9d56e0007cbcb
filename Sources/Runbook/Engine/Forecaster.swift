/// Walks a plan as a run would, runs only read-only probes on the real hosts, and predicts each task's
/// result. It never guesses.
///
/// A step's guards run only while all earlier steps are satisfied or read-only, since only then do they see
/// what they would see in a run. A file whose new content is known is always compared with the current file.
package actor Forecaster {
  var state: RunState
  private var vault: SecretVault
  private let hosts: ForecastHosts
  private let files: (any LocalFiles)?
  private var forecast = Forecast()
  private var questions = 0
  /// The first step with an action that would run.
  private var change: StepPath?
  /// The first such step that may change more than its own file.
  private var wideChange: StepPath?
  /// Files that would change, each with the first step that changes it.
  private var changedFiles: [String: StepPath] = [:]
  /// The step at which the run would stop.
  private var stop: StepPath?
  /// Hosts that can't be reached, and why.
  private var away: [String?: String] = [:]

  /// - Parameters:
  ///   - name: for the state directories on the hosts; must not be a run's id.
  ///   - directory: the directory of the runbook's file.
  ///   - startsThere: local steps start in `directory`, as they would in the run.
  package init(
    _ plan: Plan, _ binding: Binding, name: String, directory: String, startsThere: Bool,
    transport: any Transport, clock: any RunClock, secrets: (any SecretReader)?,
    files: (any LocalFiles)? = nil
  ) {
    state = RunState(plan: plan, binding: binding)
    let description = RunDescription(
      id: name, runbook: plan.name, title: plan.title, operator: "", machine: "",
      directory: directory, startsInDirectory: startsThere)
    state.apply(Fact(time: clock.now(), event: .runStarted(description)))
    vault = SecretVault(plan.secrets, reader: secrets)
    self.files = files
    hosts = ForecastHosts(transport: transport, clock: clock, name: name, binding: binding)
  }

  /// - Throws: the first secret that a guard needs and that can't be read.
  package func forecast() async throws(SecretProblem) -> Forecast {
    await hosts.connect(hostsOfSteps)
    away = await hosts.unreachable.mapValues(\.reason)
    do throws(SecretProblem) {
      try await walk(state.index.root, batch: [], unknown: nil)
    } catch {
      await hosts.close()
      throw error
    }
    await hosts.close()
    forecast.unreachable = await hosts.unreachable
    return forecast
  }

  /// - Parameter unknown: if set, why nothing inside this node can be predicted.
  private func walk(
    _ id: Int, batch: [Int], unknown: ForecastRow.Reason?
  ) async throws(SecretProblem) {
    let node = state.index[id]
    switch node.kind {
    case .step(let step):
      try await visit(step, batch: batch, unknown: unknown)
    case .sequence(let policy, let when, let environment):
      var unknown = unknown
      if let when, let environment, unknown == nil {
        switch decide(when, environment, at: Instance(node.name, batch: batch)) {
        case .known(true): break
        case .known(false): return leaveOut(id, batch)
        case .unknown(let reason): unknown = reason
        }
      }
      for child in node.children {
        let before = stop
        try await walk(child, batch: batch, unknown: unknown)
        if policy == .continue { stop = before }
      }
    case .parallel:
      // Branches have no order, so assume that each one's changes happen before the branches listed after it.
      for child in node.children {
        try await walk(child, batch: batch, unknown: unknown)
      }
    case .rolling(let group, let size, let policy, let environment):
      let members = state.members(of: group, at: Instance(node.name, batch: batch))
      let count = max(1, state.amount(size, environment: environment) ?? 1)
      let batches = stride(from: 0, to: members.count, by: count).map {
        Array(members[$0..<min($0 + count, members.count)])
      }
      apply(.batchesFixed(Instance(node.name, batch: batch), batches: batches))
      let numbers = batches.isEmpty ? [batch] : batches.indices.map { batch + [$0 + 1] }
      for number in numbers {
        for child in node.children {
          let before = stop
          try await walk(child, batch: number, unknown: unknown ?? missing(group))
          if policy == .continue { stop = before }
        }
      }
    case .firstOf:
      for (position, alternative) in node.children.enumerated() {
        let before = stop
        let known = forecast.items.count
        // A later alternative is known to be needed only if the previous one would stop before any change.
        let isNeeded = position == 0 || change == nil && stop != nil
        if position > 0, isNeeded { stop = nil }
        try await walk(
          alternative, batch: batch, unknown: unknown ?? (isNeeded ? nil : .alternative))
        if position == 0, before != nil { stop = before }
        if position + 1 < node.children.count {
          for item in forecast.items.indices[known...] { forecast.items[item].isTakenOver = true }
        }
      }
    }
  }

  private func visit(
    _ step: Step, batch: [Int], unknown: ForecastRow.Reason?
  ) async throws(SecretProblem) {
    let place = TaskID(step.path, batch: batch)
    var reason = unknown
    if let when = step.when, reason == nil {
      switch decide(when, step.environment, at: place.instance) {
      case .known(true): break
      case .known(false): return add(place, .leftOut)
      case .unknown(let why): reason = why
      }
    }
    var members: [String?] = [nil]
    if let group = step.group {
      members = state.members(of: group, at: place.instance)
      // The forecast's heading already says that `--limit` leaves this group empty.
      if members.isEmpty, state.binding.lost?[group] != nil { return }
      if let condition = step.condition, reason == nil {
        let all = members
        members.removeAll { host in
          switch decide(condition, step.environment, at: place.instance, on: host) {
          case .known(let holds): return !holds
          case .unknown(let why):
            reason = reason ?? why
            return false
          }
        }
        if members.isEmpty {
          for host in all { add(TaskID(step.path, host: host, batch: batch), .leftOut) }
          return
        }
      }
      if members.isEmpty {
        noteChange(step)
        return add(place, .unknown(reason ?? missing(group) ?? .alternative))
      }
    }
    apply(.stepStarted(Instance(step.path, batch: batch), hosts: members))
    let ids = members.map { TaskID(step.path, host: $0, batch: batch) }
    if let reason {
      noteChange(step, ids)
      for id in ids { add(id, away[id.host].map { .noAnswer($0) } ?? .unknown(reason)) }
      return
    }
    if step.isApply ?? false {
      for id in ids {
        let changes = forecast.items.filter {
          $0.verdict.mayChange && state.applies(after: $0.task).contains(id)
        }
        if !changes.isEmpty { noteChange(step, [id]) }
        let isSure = changes.contains { $0.verdict == .wouldRun }
        add(id, isSure ? free(id, step) : changes.first?.verdict ?? .satisfied(0))
      }
      return
    }
    // Under `on failure continue`, the run would exclude the hosts that fail now.
    var taking = ids
    if let node = state.index.node(of: step.path) {
      taking = ids.filter { !state.isExcluded(node, batch: batch, on: $0.host) }
    }
    for id in ids where !taking.contains(id) {
      let stops = forecast.items.filter(\.verdict.isStop).map(\.task)
      let first = stops.first { $0.host == id.host } ?? stops.first
      add(id, .unknown(.blocked(first?.step ?? step.path)))
    }
    let items = try await ask(taking, step)
    forecast.items += items
    for item in items where item.verdict.isStop { apply(.taskEnded(item.task, .failed(.check(0)))) }
    let changing = items.filter(\.verdict.mayChange).map(\.task)
    if !changing.isEmpty { noteChange(step, changing) }
    if step.onFailure != .continue, items.contains(where: \.verdict.isStop) {
      stop = stop ?? step.path
    }
  }

  /// - Parameter ids: the step's tasks that would change something; empty if they are not known yet.
  private func noteChange(_ step: Step, _ ids: [TaskID] = []) {
    guard step.changesHost else { return }
    change = change ?? step.path
    let files = step.apply == nil ? ids.compactMap { file(of: $0, step) } : []
    if ids.isEmpty || files.count < ids.count { wideChange = wideChange ?? step.path }
    for file in files where changedFiles[file] == nil { changedFiles[file] = step.path }
  }

  /// The earlier step that may change what this task's probes test.
  private func earlierChange(_ id: TaskID, _ step: Step) -> StepPath? {
    if !step.asksNothing { return change }
    return file(of: id, step).flatMap { wideChange ?? changedFiles[$0] }
  }

  /// Forecasts the tasks of a step, probing their hosts concurrently.
  private func ask(_ ids: [TaskID], _ step: Step) async throws(SecretProblem) -> [ForecastRow] {
    let reading = vault
    let builder = ExchangeBuilder(state, vault)
    if change == nil, !step.asksNothing, let first = ids.first {
      do throws(SecretProblem) {
        vault.keep(try await reading.read(builder.secrets(for: first)))
      } catch {
        guard step.hasFile, step.requires.isEmpty, step.unless.isEmpty else { throw error }
        return ids.map { id in
          ForecastRow(
            task: id, verdict: away[id.host].map { .noAnswer($0) } ?? .unknown(.secret(error.name)))
        }
      }
    }
    var verdicts: [TaskID: ForecastRow] = [:]
    var exchanges: [(TaskID, Exchange)] = []
    for id in ids {
      if let known = knownBefore(id, step) {
        verdicts[id] = ForecastRow(task: id, verdict: known)
      } else if let problem = await fix(id) {
        verdicts[id] = ForecastRow(task: id, verdict: .cannot(problem.text))
      } else {
        questions += 1
        let text = await localText(of: id)
        guard
          let exchange = ExchangeBuilder(state, vault)
            .questions(for: id, key: "p\(questions)", localText: text)
        else { continue }
        exchanges.append((id, exchange))
      }
    }
    let hosts = hosts
    let replies = await withTaskGroup(
      of: (TaskID, Result<HostInquiry.Reply, TransportError>).self
    ) { group in
      for (id, exchange) in exchanges {
        group.addTask { (id, await hosts.ask(id.host, exchange)) }
      }
      var all: [(TaskID, Result<HostInquiry.Reply, TransportError>)] = []
      for await reply in group { all.append(reply) }
      return all
    }
    for (id, reply) in replies { verdicts[id] = item(id, step, reply) }
    for id in ids {
      // A file that is up to date or unwritable now may not be so after an earlier step has run.
      switch verdicts[id]?.verdict {
      case .satisfied?, .stops?, .cannot?:
        if let change = earlierChange(id, step) {
          verdicts[id] = ForecastRow(task: id, verdict: .unknown(.after(change)))
        }
      case .wouldRun?, .wouldAsk?, .holds?, .leftOut?, .unknown?, .noAnswer?, nil: break
      }
      guard case .satisfied? = verdicts[id]?.verdict else { continue }
      await askOutputs(id, step)
    }
    return ids.compactMap { verdicts[$0] }
  }

  /// Pins the local file of an `upload`, as its first task would.
  private func fix(_ id: TaskID) async -> LocalFileProblem? {
    guard let files, let path = ExchangeBuilder(state, vault).localPath(of: id),
      state.files[FileSlot(step: id.step, path: path)] == nil
    else { return nil }
    do throws(LocalFileProblem) {
      apply(.fileFixed(id.step, path: path, try await files.digest(of: path)))
      return nil
    } catch {
      return error
    }
  }

  /// The content of the file that a task uploads; nil if it is not text, or too long for a variable.
  private func localText(of id: TaskID) async -> String? {
    guard let files, let path = ExchangeBuilder(state, vault).localPath(of: id),
      let digest = state.files[FileSlot(step: id.step, path: path)], digest.size <= 64 << 10,
      let bytes = try? await files.read(path, at: 0, count: digest.size), !bytes.contains(0)
    else { return nil }
    let text = String(decoding: bytes, as: UTF8.self)
    return text.utf8.elementsEqual(bytes) ? text : nil
  }

  /// The verdict, if it is known without asking the host.
  private func knownBefore(_ id: TaskID, _ step: Step) -> ForecastRow.Prediction? {
    if let reason = away[id.host] { return .noAnswer(reason) }
    if let missing = missingOutput(id, step) { return .unknown(missing) }
    if let change, !step.asksNothing { return .unknown(.after(change)) }
    for (position, check) in step.requires.enumerated() where holds(check, id, step) == false {
      return .stops(.require, position, .doesNotHold)
    }
    for (position, check) in step.unless.enumerated() where holds(check, id, step) == true {
      return .satisfied(position)
    }
    let isAsked = (step.requires + step.unless + (step.changesHost ? [] : step.checks))
      .contains(where: \.isAskedOnHost)
    let hasOutputs = !step.changesHost && step.outputs.contains { $0.source != nil }
    return isAsked || hasOutputs || step.hasFile ? nil : free(id, step)
  }

  /// The verdict for a task whose guards let it run.
  private func free(_ id: TaskID, _ step: Step) -> ForecastRow.Prediction {
    if let stop { return .unknown(.blocked(stop)) }
    if step.changesHost { return .wouldRun }
    for (position, check) in step.checks.enumerated() where holds(check, id, step) == false {
      return .stops(.check, position, .doesNotHold)
    }
    if case .confirm? = step.action { return .wouldAsk }
    return .holds
  }

  private func item(
    _ id: TaskID, _ step: Step, _ reply: Result<HostInquiry.Reply, TransportError>
  ) -> ForecastRow {
    switch reply {
    case .failure(let error): return ForecastRow(task: id, verdict: .noAnswer(error.reason))
    case .success(let reply):
      let answers = reply.answers.map { vault.redactor.redact(step.kept(of: $0)) }
      func found(_ stage: ProbeStage, _ index: Int) -> ProbeAnswer? {
        answers.last { $0.stage == stage && $0.index == index }
      }
      func stops(_ stage: ProbeStage, _ index: Int) -> ForecastRow {
        let answer = found(stage, index)
        return ForecastRow(
          task: id, verdict: .stops(stage, index, answer?.answer ?? .cannotTell), found: answer)
      }
      switch reply.end.verdict {
      case .complete:
        if !step.changesHost { take(reply.answers, id, step) }
        var item = ForecastRow(task: id, verdict: free(id, step))
        if item.verdict == .wouldRun, step.hasFile, let answer = reply.answers.last {
          let hasSecret = ExchangeBuilder(state, vault).writesSecret(id, step)
          item.change = FileDifference(redactor: vault.redactor, hasSecret: hasSecret)
            .change(answer)
        }
        return item
      case .satisfied:
        let held = answers.last { $0.stage == .unless && $0.answer == .holds }
        return ForecastRow(task: id, verdict: .satisfied(held?.index ?? 0), found: held)
      case .requireFailed(let index): return stops(.require, index)
      case .unlessCannotTell(let index): return stops(.unless, index)
      case .checkFailed(let index): return stops(.check, index)
      case .outputFailed(let index, _): return stops(.output, index)
      case .notStarted(let reason):
        return ForecastRow(task: id, verdict: .noAnswer(reason))
      case .actionFailed, .alreadyClaimed, .interrupted:
        return ForecastRow(task: id, verdict: .noAnswer("its answer makes no sense"))
      }
    }
  }

  private func askOutputs(_ id: TaskID, _ step: Step) async {
    questions += 1
    guard step.outputs.contains(where: { $0.source != nil }),
      let exchange = ExchangeBuilder(state, vault).outputQuestions(for: id, key: "p\(questions)"),
      case .success(let reply) = await hosts.ask(id.host, exchange)
    else { return }
    take(reply.answers, id, step)
  }

  /// Records output values for later steps.
  private func take(_ answers: [ProbeAnswer], _ id: TaskID, _ step: Step) {
    for answer in answers where answer.stage == .output && answer.index < step.outputs.count {
      let output = step.outputs[answer.index]
      // A forecast does not keep secret outputs.
      if state.index.secretFlow.contains(step.path, output.name) { continue }
      // A value that contains a secret is unusable once masked.
      if vault.redactor.redact(answer).text != answer.text { continue }
      if let value = try? Value(output: answer.text, as: output.type) {
        apply(.outputSet(id, name: output.name, value: value))
      }
    }
  }

  private func leaveOut(_ scope: Int, _ batch: [Int]) {
    for step in state.index.steps {
      guard let node = state.index.node(of: step.path), state.index.contains(scope, node) else {
        continue
      }
      add(TaskID(step.path, batch: batch), .leftOut)
    }
  }

  private func add(_ id: TaskID, _ verdict: ForecastRow.Prediction) {
    forecast.items.append(ForecastRow(task: id, verdict: verdict))
  }

  private func apply(_ event: Event) {
    state.apply(Fact(time: state.startedAt ?? Timestamp(milliseconds: 0), event: event))
  }
}

/// Name resolution before the run has started, when some names have no value yet.
extension Forecaster {
  /// Every host that is known now to have a task.
  var hostsOfSteps: Set<String> {
    Set(state.index.steps.compactMap(\.group).flatMap { state.members(of: $0, at: nil) })
  }

  enum Decision {
    case known(Bool)
    case unknown(ForecastRow.Reason)
  }

  func decide(
    _ when: Expression, _ environment: Int, at place: Instance, on host: String? = nil
  ) -> Decision {
    let table = state.plan.environments[environment]
    for name in when.names {
      if let reason = unset(name, table, host: host) { return .unknown(reason) }
    }
    let value = state.evaluate(when, environment: environment, at: place, on: host)
    return .known(value == .bool(true))
  }

  /// nil for a check that only the host can answer.
  func holds(_ check: Check, _ id: TaskID, _ step: Step) -> Bool? {
    guard case .expression(let expression) = check.subject else { return nil }
    return state.evaluate(
      expression, environment: step.environment, at: id.instance, on: id.host)
      == .bool(!check.isNegated)
  }

  /// Why the hosts of a group are not known yet.
  func missing(_ group: GroupID) -> ForecastRow.Reason? {
    guard case .found(let within, let output)? = state.plan.group(group)?.selection else {
      return nil
    }
    return missing(within) ?? output.writers.first.map { .output(output.name, $0) }
  }

  /// The first name without a value among those that the task's forecast needs.
  private func missingOutput(_ id: TaskID, _ step: Step) -> ForecastRow.Reason? {
    let table = state.plan.environments[step.environment]
    var checks = step.requires + step.unless
    var read: Set<String> = []
    func add(_ code: Code) {
      read.formUnion(code.isShell ? expanded(code.text + "\n" + table.shell) : words(of: code))
    }
    if !step.changesHost {
      checks += step.checks
      for output in step.outputs { if let source = output.source { add(source) } }
    }
    if step.hasFile, let action = step.action {
      read.formUnion(action.templates.flatMap(\.names))
      if let code = action.code { add(code) }
    }
    for check in checks {
      switch check.subject {
      case .code(let code, let says):
        add(code)
        read.formUnion(says?.names ?? [])
      case .tcp(let address): read.formUnion(address.names)
      case .http(let address, _, let says): read.formUnion(address.names + (says?.names ?? []))
      case .expression(let expression): read.formUnion(expression.names)
      }
    }
    let own = Set(step.outputs.map(\.name))
    for name in table.meanings.keys.sorted() where !own.contains(name) {
      guard read.contains(name) || read.contains(name + "_by_host") else { continue }
      if let reason = unset(name, table, host: id.host) { return reason }
    }
    return nil
  }

  /// The path that a `write` or `upload` gives its file; nil where it is not known yet, and for other steps.
  private func file(of id: TaskID, _ step: Step) -> String? {
    let table = state.plan.environments[step.environment]
    guard let path = step.action?.file,
      path.names.allSatisfy({ unset($0, table, host: id.host) == nil })
    else { return nil }
    return state.text(path, for: id, environment: step.environment)
  }

  /// The variables that shell code reads: the names after a `$`.
  private func expanded(_ text: String) -> Set<String> {
    Set(
      text.split(separator: "$", omittingEmptySubsequences: false).dropFirst().compactMap { piece in
        let name = piece.drop { "{#!".contains($0) }.prefix {
          $0.isLetter || $0.isNumber || $0 == "_"
        }
        return name.isEmpty ? nil : String(name)
      })
  }

  /// Other languages have their own syntax for environment variables, so every word counts.
  private func words(of code: Code) -> Set<String> { SecretFlow.words(of: code.text) }

  private func unset(_ name: String, _ table: NameTable, host: String?) -> ForecastRow.Reason? {
    switch table.meanings[name] {
    case .output(let reference)?:
      let isSet = reference.writers.contains { writer in
        let slot = OutputSlot(
          step: writer, name: reference.name, host: reference.isByHost ? host : nil)
        return state.outputs[slot] != nil
      }
      return isSet ? nil : reference.writers.first.map { .output(reference.name, $0) }
    case .group(let group)?:
      return state.members(of: group, at: nil).isEmpty ? missing(group) : nil
    case nil:
      guard name.hasSuffix("_by_host"),
        case .output(let output)? = table.meanings[String(name.dropLast("_by_host".count))],
        !state.outputs.keys.contains(where: {
          $0.name == output.name && output.writers.contains($0.step)
        })
      else { return nil }
      return output.writers.first.map { .output(output.name, $0) }
    case .literal?, .input?, .secret?: return nil
    }
  }
}

extension ForecastRow.Prediction {
  /// The task might run an action that changes the host.
  var mayChange: Bool {
    switch self {
    case .wouldRun, .unknown, .noAnswer: true
    case .wouldAsk, .satisfied, .holds, .leftOut, .stops, .cannot: false
    }
  }

  var isStop: Bool {
    switch self {
    case .stops, .cannot, .noAnswer: true
    case .wouldRun, .wouldAsk, .satisfied, .holds, .leftOut, .unknown: false
    }
  }
}

extension Step {
  /// The step starts whatever state the host is in. The forecast compares at most the step's own file.
  var asksNothing: Bool {
    if case .write(_, .code, _, _)? = action { return false }
    return requires.isEmpty && unless.isEmpty
      && (changesHost || checks.isEmpty && outputs.isEmpty)
  }

  /// The step installs a file, which may already be up to date.
  var hasFile: Bool { action?.file != nil }

  var isUpload: Bool {
    if case .upload? = action { return true }
    return false
  }
}
