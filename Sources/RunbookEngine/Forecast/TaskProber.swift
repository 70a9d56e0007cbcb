import RunbookCore

/// Finds out what an attempt would do, without sending its action. All dry runs of a forecast share
/// one prober, so each probe runs once.
actor TaskProber {
  enum Finding: Sendable {
    /// The attempt needs no action, so these are the events that a run would record.
    case observed([Event])
    /// The attempt would act, or cannot be predicted.
    case assumed(ForecastRow)
    case unreachable(String)
  }

  private struct Question: Hashable {
    let task: TaskID
    let isForOutputs: Bool
    let isForPlace: Bool
    let environment: [String: String]
  }

  private let hosts: ForecastHosts
  private let files: (any LocalFiles)?
  private var vault: SecretVault
  private var uploads: [String: UploadSource] = [:]
  /// The names of the declared secrets that can't be read, and so can't be masked. Empty until all have been tried.
  private var unreadable: [String] = []
  private var replies: [Question: HostInquiry.Reply] = [:]
  private var exchangeCount: Int = 0
  private var readingOfAllSecrets: Task<Void, Never>?

  init(hosts: ForecastHosts, vault: SecretVault, files: (any LocalFiles)?) {
    self.hosts = hosts
    self.vault = vault
    self.files = files
  }

  /// Examines the tasks of one step, on all their hosts at once.
  func results(
    of ids: [TaskID], _ step: Step, in state: RunState, given assumptions: Assumptions
  ) async throws(SecretProblem) -> [TaskID: Finding] {
    await hosts.connect(ids.map(state.site(of:)).filter { $0 != .local })
    let unreachable = await hosts.unreachable
    let unknown = try await prepare(ids, step, state, assumptions)
    if step.hasFile, unknown == nil { await readAllSecrets(state.plan.secrets) }
    var findings: [TaskID: Finding] = [:]
    var pinned = state
    for id in ids {
      if let error = unreachable[state.site(of: id)] {
        findings[id] = .unreachable(error.reason)
      } else if let unknown {
        findings[id] = assumed(id, .unknown(unknown))
      } else if step.isApply ?? false {
        findings[id] = assumed(id, assumptions.prediction(ofApply: id))
      } else if !step.observesHost, !step.hasFile {
        findings[id] = assumed(id, .wouldRun)
      } else if let problem = await pinUpload(of: id, in: &pinned) {
        findings[id] =
          assumptions.changeToFile(of: id, in: state).map { assumed(id, .unknown(.after($0))) }
          ?? .observed([.taskEnded(id, .failed(.notStarted(problem.text)))])
      }
    }
    await withTaskGroup(of: (TaskID, Finding).self) { [pinned] group in
      for id in ids where findings[id] == nil {
        group.addTask {
          do throws(TransportError) {
            return (id, try await self.probe(id, step, pinned, assumptions))
          } catch {
            return (id, .unreachable(error.reason))
          }
        }
        // Delegated tasks share a host, which answers one question at a time.
        if step.isDelegated, let (id, finding) = await group.next() { findings[id] = finding }
      }
      for await (id, finding) in group { findings[id] = finding }
    }
    guard let action = step.action?.kind, action.placeQuestion != nil else { return findings }
    return await notingMissingPlaces(findings, state) {
      assumptions.values.reason(action.paths.flatMap(\.names), step.environment, on: $0.host) == nil
    }
  }

  /// An earlier step may yet create a file or directory, but a mistyped path looks the same: so say what is missing now.
  private func notingMissingPlaces(
    _ findings: [TaskID: Finding], _ state: RunState, hasKnownPaths: (TaskID) -> Bool
  ) async -> [TaskID: Finding] {
    await withTaskGroup(of: ForecastRow.self) { group in
      for case .assumed(let row) in findings.values
      where row.change == nil && hasKnownPaths(row.task) {
        switch row.verdict {
        case .unknown, .wouldRun: group.addTask { await self.notingMissingPlace(row, state) }
        default: break
        }
      }
      var noted: [TaskID: Finding] = findings
      for await row in group { noted[row.task] = .assumed(row) }
      return noted
    }
  }

  private func notingMissingPlace(_ row: ForecastRow, _ state: RunState) async -> ForecastRow {
    guard let question = ExchangeBuilder(state, vault).placeQuestion(for: row.task),
      let answer = try? await ask(question, for: row.task, isForPlace: true).answers.last,
      [64, 66].contains(answer.status)
    else { return row }
    var noted: ForecastRow = row
    noted.found = vault.redactor.redact(answer)
    return noted
  }

  /// Reads the secrets for the step's probes, or returns why probing would tell nothing.
  private func prepare(
    _ ids: [TaskID], _ step: Step, _ state: RunState, _ assumptions: Assumptions
  ) async throws(SecretProblem) -> ForecastRow.Reason? {
    if step.observesHost, let change = assumptions.firstChange { return .after(change) }
    let builder = ExchangeBuilder(state, vault)
    guard let id = ids.first,
      step.observesHost
        || step.hasFile && builder.questions(for: id, key: "", localText: nil)?.problem != nil
    else { return nil }
    do {
      let unread = Set(ids.flatMap({ builder.secrets(for: $0) })).filter {
        vault.value(of: $0) == nil
      }
      vault.keep(try await builder.vault.read(unread))
      return nil
    } catch {
      guard step.hasFile, !step.hasGuardsOnHost else { throw error }
      return .secret(error.name)
    }
  }

  /// A file, an output or a failing probe may show any of them, whether or not its step mentions it.
  private func readAllSecrets(_ secrets: [SecretDeclaration]) async {
    readingOfAllSecrets = readingOfAllSecrets ?? Task { await read(secrets) }
    await readingOfAllSecrets?.value
  }

  private func read(_ secrets: [SecretDeclaration]) async {
    for secret in secrets where vault.value(of: secret.id) == nil {
      let reading = vault
      if let value = try? await reading.read([secret.id]) {
        vault.keep(value)
      } else if secret.name != SecretDeclaration.sudoPassword {
        unreadable.append(secret.name)
      }
    }
  }

  private func probe(
    _ id: TaskID, _ step: Step, _ state: RunState, _ assumptions: Assumptions
  ) async throws(TransportError) -> Finding {
    let builder = ExchangeBuilder(state, vault)
    let path = builder.localPath(of: id)
    let source = path.flatMap { uploads[$0] }
    let text = source?.listing == nil ? await uploadedText(path, size: source?.digest.size) : nil
    var questions = builder.questions(for: id, key: "", localText: text, listing: source?.listing)
    switch await render(id, builder) {
    case .failure(let problem)?:
      return .observed([
        .taskEnded(id, .failed(.notStarted(problem.text(maskedBy: vault.redactor))))
      ])
    case .success(let rendered)?:
      vault.mask(rendered)
      questions = questions.map { builder.adding(rendered: rendered.text, to: $0, of: id) }
    case nil: break
    }
    var reply = try await ask(questions, for: id)
    if step.changesHost, reply.end.verdict == .complete {
      var row = ForecastRow(task: id, verdict: .wouldRun)
      if step.hasFile, let answer = reply.answers.last {
        let masked = try? await render(id, builder, isMasked: true)?.get().text
        let difference = FileDifference(
          redactor: vault.redactor, hasSecret: builder.writesSecret(id, step),
          unreadable: unreadable,
          privacy: step.jinjaTemplate == nil
            ? DiffPrivacy(of: id, step, uploading: source?.digest.mode, in: state)
            : DiffPrivacy(step, renderedWithMasks: masked))
        if let path = path.map(UploadedDirectory.path(named:)), let listing = source?.listing {
          row.change = try await change(of: listing, in: path, answer, difference, id, builder)
        } else if !step.hasDirectory {
          row.change = difference.change(answer)
        }
      }
      return .assumed(row)
    }
    // A file that is up to date or unwritable now may not be so after an earlier step.
    if let change = assumptions.changeToFile(of: id, in: state) {
      return assumed(id, .unknown(.after(change)))
    }
    let sources = step.outputs.compactMap(\.source)
    if step.changesHost, reply.end.verdict == .satisfied, !sources.isEmpty {
      let exchange = builder.outputQuestions(for: id, key: "")
      let names = state.plan.environments[step.environment].names(in: sources)
      guard assumptions.firstChange == nil, exchange?.problem == nil,
        assumptions.values.reason(names, step.environment, on: id.host) == nil
      else { return assumed(id, .satisfied(reply.answers.last?.index ?? 0)) }
      let outputs = try await ask(exchange, for: id, isForOutputs: true)
      reply.answers += outputs.answers
      if outputs.end.verdict != .complete { reply.end = outputs.end }
    }
    if !step.changesHost, reply.end.verdict == .complete,
      let checks = checksOfOutputs(in: reply, id, step, state)
    {
      let result = try await ask(checks, for: id, isForOutputs: true)
      reply = .init(end: result.end, answers: reply.answers + result.answers)
    }
    if ![.complete, .satisfied].contains(reply.end.verdict) || !sources.isEmpty {
      await readAllSecrets(state.plan.secrets)
    }
    return .observed(events(of: reply, id, step, state))
  }

  /// Nil unless the task writes a template.
  private func render(_ id: TaskID, _ builder: ExchangeBuilder, isMasked: Bool = false) async
    -> Result<Rendering, TemplateProblem>?
  {
    do {
      return await (try builder.templateJob(for: id, isMasked: isMasked))?.render(with: files)
    } catch { return .failure(error) }
  }

  /// The checks that read the outputs in the reply. Nil if there are none, or an output is invalid or secret.
  private func checksOfOutputs(
    in reply: HostInquiry.Reply, _ id: TaskID, _ step: Step, _ state: RunState
  )
    -> Exchange?
  {
    guard step.checks.contains(where: { $0.readsOwnOutputs && $0.isAskedOnHost }) else {
      return nil
    }
    var state = state
    for (position, output) in step.outputs.enumerated() {
      guard !state.index.secretFlow.contains(step.path, output.name),
        let answer = reply.answers.first(where: { $0.stage == .output && $0.index == position }),
        let value = try? Value(answer: answer, as: output.type)
      else { return nil }
      state.suppose(.outputSet(id, name: output.name, value: value))
    }
    state.suppose(.roundBegun(id, .checks))
    return ExchangeBuilder(state, vault).poll(for: id, key: "")
  }

  /// Names the entries that differ, and compares the first few text files line by line.
  private func change(
    of listing: DirectoryListing, in directory: String, _ answer: ProbeAnswer,
    _ difference: FileDifference,
    _ id: TaskID, _ builder: ExchangeBuilder
  ) async throws(TransportError) -> FileChange {
    var (lines, diffsLeft): ([String], Int) = ([], Limits.directoryDiffs)
    for (entry, verdict) in zip(listing.entries, listing.verdicts(in: answer.text))
    where verdict != .same {
      var name = entry.path + (entry.isDirectory ? "/" : "")
      if case .link(let target) = entry.kind { name += " -> " + target }
      name = String(decoding: vault.redactor.redact(Array(name.utf8), isFinal: true), as: UTF8.self)
      lines.append("\\ \(verdict == .missing ? "new" : "changed"): \(name)")
      guard verdict == .different, diffsLeft > 0, case .file(let digest) = entry.kind,
        let text = await uploadedText(directory + entry.path, size: digest.size),
        var exchange = builder.questions(for: id, key: "", localText: text)
      else { continue }
      diffsLeft -= 1
      exchange.items = exchange.items.suffix(1)
      exchange.environment["reprise_path"]? += entry.path
      exchange.environment["reprise_owed"] = nil
      exchange.environment["reprise_is_entry"] = "yes"
      var own: FileDifference = difference
      own.privacy = DiffPrivacy(source: DiffPrivacy.Source(mode: entry.mode))
      lines += try await ask(exchange, for: id).answers.last.flatMap(own.change)?.lines ?? []
    }
    if lines.isEmpty {
      lines = ["\\ Up to date, but an earlier run changed it without applying it."]
    }
    return FileChange(lines: lines)
  }

  private func ask(
    _ exchange: Exchange?, for id: TaskID, isForOutputs: Bool = false, isForPlace: Bool = false
  ) async throws(TransportError) -> HostInquiry.Reply {
    guard var exchange else { preconditionFailure("\(id) is not a task of the plan") }
    let question = Question(
      task: id, isForOutputs: isForOutputs, isForPlace: isForPlace,
      environment: exchange.environment)
    if let known = replies[question] { return known }
    exchangeCount += 1
    exchange.key = "p\(exchangeCount)"
    var reply = try await hosts.ask(for: id, exchange).get()
    if [.actionFailed, .alreadyClaimed, .interrupted].contains(reply.end.verdict) {
      reply.end.verdict = .notStarted("unexpected response from the host")
    }
    // No action was sent, whatever else the host reports.
    reply.end = ExchangeEnd(verdict: reply.end.verdict)
    replies[question] = reply
    return reply
  }

  /// The reply as the end of the task's attempt, with secrets masked.
  private func events(
    of reply: HostInquiry.Reply, _ id: TaskID, _ step: Step, _ state: RunState
  ) -> [Event] {
    let key = state.tasks[id]?.attempts.last ?? ""
    var events: [Event] = []
    for answer in reply.answers {
      var shown = vault.redact(step.kept(of: state.interpreting(answer, of: id)))
      if answer.stage == .output, step.outputs.indices.contains(answer.index) {
        let name = step.outputs[answer.index].name
        if state.index.secretFlow.contains(step.path, name) {
          shown.text = []
        } else if shown.text != answer.text {
          events.append(.outputUnreadable(id, name: name, problem: SecretKeeper.masked))
        }
      }
      events.append(.probeAnswered(key: key, shown, logOffset: 0))
    }
    return events + [.exchangeEnded(key: key, reply.end, mayLackOutput: false)]
  }

  private func assumed(_ id: TaskID, _ verdict: ForecastRow.Prediction) -> Finding {
    .assumed(ForecastRow(task: id, verdict: verdict))
  }

  /// Pins the local file of an `upload`, as its first task would.
  private func pinUpload(of id: TaskID, in state: inout RunState) async -> LocalFileProblem? {
    guard let files, let path = ExchangeBuilder(state, vault).localPath(of: id) else { return nil }
    do {
      if uploads[path] == nil {
        uploads[path] = try await files.source(at: path, from: state.description?.directory)
      }
    } catch {
      return error
    }
    if let digest = uploads[path]?.digest {
      state.suppose(
        .fileFixed(id.step, path: path, digest, batch: state.fileSlot(of: id, path: path).batch))
    }
    return nil
  }

  /// The content of a pinned file; nil if it is not text, or too long.
  private func uploadedText(_ path: String?, size: Int?) async -> String? {
    guard let path, let size, size <= Limits.uploadDiffBytes,
      let bytes = try? await files?.read(path, at: 0, count: size), !bytes.contains(0)
    else { return nil }
    return String(validating: bytes, as: UTF8.self)
  }
}
