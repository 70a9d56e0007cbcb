import Glibc
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import RunbookTransport

/// One use of `reprise shell`. It goes through a supervisor of its own, and so leaves the run's state on the host alone.
@MainActor package struct ShellSession {
  package enum Work: Sendable {
    case interactive
    case command(String)
    case check(ProbeStage, position: Int)
  }

  package enum End: Sendable {
    case exited(Int)
    case answered(ProbeAnswer)
    case notStarted(String)

    var status: Int? {
      switch self {
      case .exited(let status): status
      case .answered(let answer): answer.status
      case .notStarted: nil
      }
    }
  }

  private let id: TaskID
  private let state: RunState
  private let store: any RunStore
  private let access: HostAccess

  package init(_ id: TaskID, in state: RunState, store: any RunStore, access: HostAccess) {
    (self.id, self.state, self.store, self.access) = (id, state, store, access)
  }

  /// Nothing starts unless the journal has taken note of it.
  ///
  /// - Throws: a `TransportError`, a `JournalError` or a `CommandError`.
  package func perform(_ work: Work, asksSudoPassword: Bool) async throws -> End {
    let command: String? = if case .command(let text) = work { text } else { nil }
    let secrets: ShellSecrets
    do throws(SecretProblem) {
      let plain: TaskShell? = TaskShell(id, in: state, SecretVault([], reader: nil))
      guard let plain else { return .notStarted("the run no longer has its step") }
      secrets = try await ShellSecrets(for: plain, command: command, in: state)
      let users: [String?] = ShellSecrets.writers(for: id, in: state).map(state.user(of:))
      if (users + [plain.user]).contains(where: { $0 != nil }) {
        try await SudoLogin.prepare(state, asks: asksSudoPassword, known: secrets.vault)
      }
    } catch {
      throw CommandError.secret(error)
    }
    let transport: PlaceGuard = await PlaceGuard(
      SessionTransport(access, hiding: state.plan.secretVariables), for: state, access)
    let result: Result<End, any Error>
    do {
      result = .success(try await perform(work, secrets, through: transport))
    } catch {
      result = .failure(error)
    }
    await transport.shutDown()
    return try result.get()
  }

  private func perform(_ work: Work, _ declared: ShellSecrets, through transport: any Transport)
    async throws -> End
  {
    var secrets: ShellSecrets = declared
    for writer in ShellSecrets.writers(for: id, in: state) {
      do throws(TransportError) {
        let host: HostInquiry = try await connect(to: writer, transport)
        await secrets.readOutputs(of: writer, key: "secrets", on: host)
        await host.close()
      } catch {
        ShellSecrets.warn("of \(writer)", error.reason)
      }
    }
    guard let shell = TaskShell(id, in: state, secrets.vault) else {
      return .notStarted("the run no longer has its step")
    }
    let host: HostInquiry = try await connect(to: id, transport)
    let redactor: Redactor = await secrets.vault.redactor(
      for: state, renderingWith: LocalFileReading())
    let person: String = Person.current.signature
    let (command, check): (String?, String?) = record(of: work, shell, redactor)
    do {
      try await store.record(
        .shellOpened(id, command: command, check: check), in: state.runID, by: person)
    } catch {
      await host.close()
      throw error
    }
    let result: Result<End, TransportError>
    do throws(TransportError) {
      result = .success(try await perform(work, shell, on: host, redactor))
    } catch {
      result = .failure(error)
    }
    await host.close()
    do throws(JournalError) {
      let status: Int? = (try? result.get())?.status
      try await store.record(
        .shellClosed(id, command: command, status: status), in: state.runID, by: person)
    } catch {
      let reason: String = CommandError.journal(error).sentence(withHelp: false)
      Output.error.write("warning: the exit status was not recorded: \(reason)\n")
    }
    return try result.get()
  }

  private func connect(to task: TaskID, _ transport: any Transport) async throws(TransportError)
    -> HostInquiry
  {
    try await HostInquiry.open(
      transport, to: state.destination(of: state.site(of: task)),
      name: "shell-\(SystemClock.wall.milliseconds)-\(getpid())", clock: SystemClock())
  }

  /// What the journal keeps of the work.
  private func record(of work: Work, _ shell: TaskShell, _ redactor: Redactor) -> (
    command: String?, check: String?
  ) {
    switch work {
    case .interactive: return (nil, nil)
    case .command(let text):
      let mask: CredentialMask = CredentialMask(state.plan, state.binding)
      let words: [String] = redactor.redact(text).pieces(between: " ").map { mask($0) }
      return (words.joined(separator: " "), nil)
    case .check(let stage, let position):
      return (shell.checks(stage)[position].text, "\(stage.rawValue) \(position + 1)")
    }
  }

  private func perform(_ work: Work, _ shell: TaskShell, on host: HostInquiry, _ redactor: Redactor)
    async throws(TransportError) -> End
  {
    switch work {
    case .interactive: return try await interact(shell, on: host)
    case .command(let text): return try await run(shell.running(text), on: host, redactor).end
    case .check(let stage, let position):
      guard let (trace, verdict) = shell.repeating(stage, position) else {
        return .notStarted("that check runs no code")
      }
      let traced: (end: End, wasCancelled: Bool) = try await run(trace, on: host, redactor)
      guard case .exited = traced.end, !traced.wasCancelled else { return traced.end }
      SignalTrap.set { host.cancel(verdict) }
      guard var answer = try await host.ask(verdict).answers.last else {
        return .notStarted("the host has given no answer")
      }
      answer = state.interpreting(answer, of: id)
      answer.errorText = redactor.redact(answer.errorText, isFinal: false)
      return .answered(answer)
    }
  }

  /// Ctrl-C ends the script on the host.
  private func run(_ exchange: Exchange, on host: HostInquiry, _ redactor: Redactor)
    async throws(TransportError) -> (end: End, wasCancelled: Bool)
  {
    if let problem = exchange.problem { return (.notStarted(problem), false) }
    SignalTrap.set { host.cancel(exchange) }
    let end: ExchangeEnd = try await host.run(
      exchange, masking: redactor, isWanted: { Output.standard.isOpen },
      printed: { stream, bytes in (stream == .output ? Output.standard : Output.error).write(bytes)
      })
    if case .notStarted(let reason) = end.verdict { return (.notStarted(reason), false) }
    return (.exited(end.status ?? 1), end.cancelled)
  }

  private func interact(_ shell: TaskShell, on host: HostInquiry) async throws(TransportError)
    -> End
  {
    let offer: Exchange = shell.offering
    let (chunks, sender) = AsyncStream.makeStream(of: [UInt8].self)
    let offering: Task<Result<ExchangeEnd, TransportError>, Never> = Task {
      defer { sender.finish() }
      do throws(TransportError) {
        return .success(
          try await host.run(offer, masking: Redactor()) { stream, bytes in
            if stream == .output { _ = sender.yield(bytes) } else { Output.error.write(bytes) }
          })
      } catch {
        return .failure(error)
      }
    }
    var line: [UInt8] = []
    for await chunk in chunks {
      line += chunk
      if line.last == UInt8(ascii: "\n") { break }
    }
    guard line.popLast() == UInt8(ascii: "\n") else {
      if case .notStarted(let reason) = try await offering.value.get().verdict {
        return .notStarted(reason)
      }
      return .notStarted("its values can't be handed to a shell")
    }
    let result: Result<End, TransportError>
    do throws(TransportError) {
      let words: [String] = try await TerminalCommand.words(
        starting: shell.opening(String(decoding: line, as: UTF8.self)),
        on: state.destination(of: state.site(of: id)), access.ssh)
      result = .success(await runInForeground(words))
    } catch {
      result = .failure(error)
    }
    // The shell may never have read the offer.
    host.cancel(offer)
    _ = await offering.value
    return try result.get()
  }

  private func runInForeground(_ words: [String]) async -> End {
    let hidden: Set<String> = state.plan.secretVariables.union(SessionTransport.ownSecrets)
    guard
      case .success(let child) = ChildProcess.spawn(
        words[0], Array(words.dropFirst()), input: 0, output: 1, errors: 2, hiding: hidden,
        sharesTerminal: true)
    else { return .notStarted("\(words[0]) can't be started on this machine") }
    SignalTrap.set { _ = kill(child.pid, SIGHUP) }
    // If the shell is killed, it does not give the terminal back.
    signal(SIGTTOU, SIG_IGN)
    defer { tcsetpgrp(0, getpgrp()) }
    while true {
      if let status = child.exitStatus { return .exited(Int(status)) }
      try? await Task.sleep(for: .milliseconds(50))
    }
  }
}
