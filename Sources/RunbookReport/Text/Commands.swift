import RunbookCore

/// The commands that screens suggest. They repeat the options of the current command, so that they can be
/// copied as they are.
package struct Commands: Hashable, Sendable {
  /// ` --state /var/lib/reprise`, or nothing.
  private let stateFlags: String
  /// Options for commands that connect to hosts: ` --identity key`.
  private let hostFlags: String
  /// Options for a new run, which lacks the connection settings that an existing run has stored.
  private let runFlags: String
  /// The whole path of the directory in which `reprise run NAME` looks; nil where that is not known.
  private let runbooks: String?
  /// The reader works under their own account. A guest gets no shell on the hosts.
  private let offersShell: Bool
  let remote: RemoteReader?
  private var isRemote: Bool { remote != nil }

  /// The flags are command-line words, not yet quoted.
  package init(
    stateFlags: [String] = [], hostFlags: [String] = [], runFlags: [String]? = nil,
    runbooks: String? = nil, offersShell: Bool = false, remote: RemoteReader? = nil
  ) {
    self.remote = remote
    self.offersShell = offersShell
    self.runbooks = runbooks
    self.stateFlags = stateFlags.map { " " + Self.quoted($0) }.joined()
    self.hostFlags = remote != nil ? "" : hostFlags.map { " " + Self.quoted($0) }.joined()
    self.runFlags =
      remote != nil ? "" : (runFlags ?? hostFlags).map { " " + Self.quoted($0) }.joined()
  }

  /// The command for a new run of the same runbook, with the same inputs and options.
  ///
  /// - Parameter hosts: replaces the old run's `--limit`; empty for none.
  package func beginAnew(_ state: RunState, on hosts: [String]? = nil) -> String {
    var words =
      state.identity.environment.map {
        [state.description?.listedName ?? file(of: state), "--environment", $0]
      } ?? [file(of: state)]
    var command = state.binding.command
    if let hosts, !hosts.isEmpty {
      command?.hosts = hosts.map { Self.typed($0, in: state) }.joined(separator: ",")
    }
    words = command?.arguments ?? words + (state.binding.selection?.arguments ?? [])
    if command != nil, state.binding.inputs[AdHocCommand.inputSeal] != nil {
      words.append("--stdin")
    }
    if command != nil, let environment = state.identity.environment {
      words += ["--environment", environment]
    }
    for input in state.plan.inputs where command == nil {
      guard let value = state.binding.inputs[input.name], state.binding.isOwn(input) else {
        continue
      }
      words += ["--input", input.name + "=" + shown(value, in: state)]
    }
    return line(starting: words, like: state, on: hosts, command: command?.code)
  }

  private func shown(_ value: Value, in state: RunState) -> String {
    isRemote ? CredentialMask(state.plan, state.binding)(value.inputText) : value.inputText
  }

  /// How `exec` finds this host again. Without an inventory, that takes its user and port.
  private static func typed(_ name: String, in state: RunState) -> String {
    guard state.plan.inventory == nil, state.description?.inventory == nil,
      let host = state.binding.host(name)
    else { return name }
    let address: String = host.address.contains(":") ? "[\(host.address)]" : host.address
    return (host.user.map { $0 + "@" } ?? "") + address + (host.port.map { ":\($0)" } ?? "")
  }

  /// The command for a run of a runbook from the same directory, on the same hosts and with the site's inputs.
  func begin(_ runbook: Substring, beside state: RunState) -> String {
    let own =
      state.identity.environment == nil
      ? file(of: state) : state.description?.listedName ?? file(of: state)
    let name =
      own.split(separator: "/", omittingEmptySubsequences: false).dropLast()
      + runbook.split(separator: "/").suffix(1)
    var words = [name.joined(separator: "/") + (own.hasSuffix(".runbook") ? ".runbook" : "")]
    words += state.identity.environment.map { ["--environment", $0] } ?? []
    for input in state.plan.inputs
    where input.origin.file != state.plan.origin.file && state.binding.isOwn(input) {
      words +=
        state.binding.inputs[input.name].map {
          ["--input", input.name + "=" + shown($0, in: state)]
        } ?? []
    }
    return line(starting: words, like: state, on: nil, command: nil)
  }

  /// - Parameter command: the code of an `exec`.
  private func line(
    starting words: [String], like state: RunState, on hosts: [String]?, command: String?
  ) -> String {
    var words = words
    // Through the server it would run another file, or on other hosts.
    let isForServer: Bool = remote?.canRepeat(state) == true && command == nil
    if state.identity.environment == nil, !isForServer {
      words +=
        (state.description?.inventory ?? remote?.declaredInventory(of: state)).map {
          ["--inventory", $0]
        } ?? []
    }
    let limit =
      hosts.map { $0.isEmpty ? [] : [$0.joined(separator: ",")] } ?? state.description?.limit ?? []
    if command == nil { words += limit.flatMap { ["--limit", $0] } }
    // If this process got no connection options, use those stored with the run.
    if runFlags.isEmpty, !isForServer { words += state.description?.connection ?? [] }
    let start: String = Self.line(["reprise", command == nil ? "run" : "exec"] + words)
    let code: String = command.map { " -- " + Self.quoted($0) } ?? ""
    return isForServer
      ? start + stateFlags : onServer { start + $0.stateFlags + $0.runFlags + code }
  }

  /// A command that a remote reader can't give from where they are.
  func onServer(_ command: (Commands) -> String) -> String {
    isRemote ? command(Commands()) + "  # on the server" : command(self)
  }

  /// The runbook's name if that is enough to find it; otherwise its full path, which works from anywhere.
  private func file(of state: RunState) -> String {
    if remote?.canRepeat(state) == true { return state.identity.name }
    let file = state.plan.origin.file
    guard let directory = state.description?.directory,
      file != "runbooks/\(state.plan.name).runbook" || ![nil, directory].contains(runbooks),
      let name = file.split(separator: "/").last
    else { return state.plan.name }
    return directory + "/" + name
  }

  /// - Parameter wish: ` --rerun install`, or nothing.
  package func resume(_ run: String, _ wish: String = "") -> String {
    "reprise resume \(run)" + wish + stateFlags + hostFlags
  }

  /// The `resume` command with the last owner's `--limit`, so that copying it does not start work on hosts
  /// that were postponed.
  package func resume(_ state: RunState, _ wish: String = "") -> String {
    resume(state.runID, wish + Self.limit(state.limitWords))
  }

  /// ` --limit db-1,db-2`, or nothing.
  package static func limit(_ words: [String]) -> String {
    words.isEmpty ? "" : " --limit " + quoted(words.joined(separator: ","))
  }

  /// ` --without db-1,db-2`, or nothing.
  package static func without(_ hosts: [String]) -> String {
    hosts.isEmpty ? "" : " --without " + quoted(hosts.joined(separator: ","))
  }

  /// ` --seen 1f0c22ab` for a question whose text may change, so that a copied command can't answer another.
  static func seen(_ step: StepPath, in state: RunState) -> String {
    state.mayChange(question: step) ? " --seen " + state.mark(of: Instance(step)) : ""
  }

  package func rollback(_ run: String) -> String {
    "reprise rollback \(run)" + stateFlags + hostFlags
  }

  /// A `resume` or `rollback` that the runbook suggests, with the flags that it can't know.
  func completing(_ command: String) -> String { command + stateFlags + hostFlags }

  package func close(_ run: String) -> String { "reprise close \(run)" + stateFlags + hostFlags }

  package func gc() -> String { onServer { "reprise gc" + $0.stateFlags + $0.hostFlags } }

  package func stop(_ run: String) -> String { "reprise stop \(run)" + stateFlags }

  package func cancel(_ run: String) -> String { "reprise cancel \(run)" + stateFlags }

  package func approve(_ run: String, _ step: String) -> String {
    "reprise approve \(run) \(Self.quoted(step))" + stateFlags
  }

  /// `approve`, with a placeholder for the value if the step has an `ask`.
  package func reply(to step: StepPath, in state: RunState) -> String {
    let value = state.index.step(step)?.askedValue.map {
      " --value " + $0.type.rawValue.uppercased()
    }
    return approve(state.runID, state.commandName(of: TaskID(step))) + (value ?? "")
      + Self.seen(step, in: state)
  }

  package func deny(_ run: String, _ step: String) -> String {
    "reprise approve \(run) \(Self.quoted(step)) --deny" + stateFlags
  }

  package func purge(_ run: String) -> String {
    onServer { "reprise stash \(run) --purge --yes" + $0.stateFlags }
  }

  package func logs(_ run: String, _ task: String) -> String {
    "reprise logs \(run) \(Self.quoted(task))" + stateFlags
  }

  /// Nil for a reader who may not use it.
  func shell(_ run: String, _ task: String) -> String? {
    offersShell ? "reprise shell \(run) \(Self.quoted(task))" + stateFlags + hostFlags : nil
  }

  func diff(_ run: String) -> String { "reprise diff \(run)" + stateFlags + hostFlags }

  package func show(_ run: String) -> String { "reprise show \(run)" + stateFlags }
  package func history(_ run: String) -> String { "reprise history \(run)" + stateFlags }
  package func list(_ runbook: String) -> String {
    "reprise list \(Self.quoted(runbook))" + (isRemote ? stateFlags : "")
  }
  package func runs() -> String { "reprise runs" + stateFlags }
}

extension Value {
  /// The value as it is written after `--input`: a duration has its unit.
  package var inputText: String {
    if case .list(let items) = self { return ListText.input(for: items) }
    if case .duration(let milliseconds) = self { return DurationText.written(milliseconds) }
    return environmentText
  }
}
