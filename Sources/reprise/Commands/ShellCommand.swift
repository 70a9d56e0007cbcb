import ArgumentParser
import Glibc
import RunbookApp
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// `reprise shell RUN [TASK]`
struct ShellCommand: Command {
  static let configuration: CommandConfiguration = CommandConfiguration(
    commandName: "shell", abstract: "Reproduce a failure in a task's own surroundings.",
    discussion: """
      reprise shell 7f3c                           a shell where the run has failed
      reprise shell 7f3c healthy@web-2 --check 1   repeat that check, with a trace
      reprise shell 7f3c install@db-1 -- 'ls -l "$target"'

      It works on the task's host, with its user, directory, values, secrets and `shell` functions. \
      Without TASK, it takes the first task that has failed or is in doubt. After --, one word is \
      a script, and several are a program and its arguments.

      The history records who did it, the task, the command and its exit status. The run itself \
      does not change. Exits with the status of the command or shell; for a check, with 0 if it \
      holds and 1 otherwise.
      """)

  static let isOutputOnly: Bool = false

  @Argument(help: "A run id, id prefix or runbook name.") var run: String
  @Argument(help: ArgumentHelp("STEP, STEP@HOST or STEP@HOST#BATCH.", valueName: "task"))
  var task: String?
  @Option(help: ArgumentHelp("Repeat the step's check with this number, from 1.", valueName: "n"))
  var check: Int?
  @Option(help: ArgumentHelp("The same for a `require`.", valueName: "n")) var require: Int?
  @Argument(parsing: .postTerminator, help: "A command to run instead of an interactive shell.")
  var command: [String] = []
  @OptionGroup var hosts: HostOptions
  @OptionGroup var common: CommonOptions

  func validate() throws {
    if [check != nil, require != nil, !command.isEmpty].count(where: { $0 }) > 1 {
      throw ValidationError("give only one of --check, --require and a command")
    }
  }

  @MainActor func execute() async throws -> ExitStatus {
    let store: any RunStore = try await common.location.openStore()
    let state: RunState = try await store.state(of: store.findToChange(run).id)
    let id: TaskID = try chosenTask(in: state)
    guard let shell = TaskShell(id, in: state, SecretVault([], reader: nil)) else {
      throw CommandError.usage("a correction has removed \(id.step)", help: "name another task")
    }
    let work: ShellSession.Work = try work(in: shell)
    let host: String = Words.host(state.site(of: id))
    let user: String = shell.user.map { ", as \($0)" } ?? ""
    tell(Line("\(id) of run \(state.runID), on \(host)\(user)", .quiet))
    let hosts: HostOptions = hosts.completed(by: state.description?.connection ?? [])
    let session: ShellSession = ShellSession(id, in: state, store: store, access: hosts.access)
    do {
      switch try await session.perform(work, asksSudoPassword: hosts.askSudoPassword) {
      // As with ssh, the status is not one of ours.
      case .exited(let status): _exit(Int32(status))
      case .answered(let answer): return conclude(answer)
      case .notStarted(let reason):
        tell(Line("Nothing was started: \(reason)", .bad))
        return .failed
      }
    } catch let error as TransportError {
      tell(Line("\(host): \(error.reason)", .bad))
      if let remedy = error.remedy { tell(Detail.toDo.line(remedy)) }
      return .unreachable
    }
  }

  private func chosenTask(in state: RunState) throws(CommandError) -> TaskID {
    let failed: [TaskState] = state.troubledTasks.sorted {
      ($0.isUndoneBadly ? 0 : 1, $0.wasCancelled ? 1 : 0, $0.endOrder ?? 0)
        < ($1.isUndoneBadly ? 0 : 1, $1.wasCancelled ? 1 : 0, $1.endOrder ?? 0)
    }
    let troubled: [TaskID] = failed.map(\.id) + state.doubts.map(\.task)
    let all: [TaskID] = state.tasks.keys.sorted { $0.description < $1.description }
    let fitting: [TaskID] = task.map { TaskName($0).fitting(all) } ?? troubled
    if let id = troubled.first(where: fitting.contains) { return id }
    if fitting.count == 1 { return fitting[0] }
    let choices: [String] = (fitting.isEmpty ? all : fitting).map(\.description)
    let help: String =
      choices.isEmpty ? "it has not started any step" : "name one: " + Words.list(choices, most: 8)
    guard let task else { throw .usage("no task of run \(state.runID) has failed", help: help) }
    throw .usage(
      fitting.isEmpty
        ? "run \(state.runID) has not reached a task `\(task)`"
        : "several tasks of run \(state.runID) are called `\(task)`", help: help)
  }

  private func work(in shell: TaskShell) throws(CommandError) -> ShellSession.Work {
    if command.count == 1 { return .command(command[0]) }
    if command.count > 1 { return .command(command.map(ShellQuoting.word).joined(separator: " ")) }
    guard let number = check ?? require else {
      guard Terminal.isAttended else {
        throw .usage("an interactive shell needs a terminal", help: "give a command after --")
      }
      return .interactive
    }
    let stage: ProbeStage = check == nil ? .require : .check
    let checks: [Check] = shell.checks(stage)
    guard checks.indices.contains(max(number, 0) - 1) else {
      let listed: [String] = checks.enumerated().map { "\($0.offset + 1): \($0.element.text)" }
      throw .usage(
        "\(shell.step.path) has no \(stage.rawValue) \(number)",
        help: listed.isEmpty
          ? "give a command after --" : "it has " + listed.joined(separator: "; "))
    }
    guard checks[number - 1].isAskedOnHost else {
      throw .usage(
        "\(stage.rawValue) \(number) of \(shell.step.path) compares values, and runs no code",
        help: "to see the values, give the command `env` after --")
    }
    return .check(stage, position: number - 1)
  }

  private func conclude(_ answer: ProbeAnswer) -> ExitStatus {
    let verdict: String =
      switch answer.answer {
      case .holds: "holds"
      case .doesNotHold: "does not hold"
      case .cannotTell: "can't tell"
      }
    let ending: String = answer.timedOut ? "it timed out" : "exit status \(answer.status)"
    var line: Line = Line()
    line.append((answer.answer == .holds ? ShownState.done : ShownState.failed).glyph)
    line.append(" \(answer.stage.rawValue) \(answer.index + 1) \(verdict) (\(ending))")
    if answer.answer != .holds, case let said = Printable.firstLine(answer.errorText).text,
      !said.isEmpty
    {
      line.append(": " + said)
    }
    tell(line)
    return answer.answer == .holds ? .done : .failed
  }

  private func tell(_ line: Line) { Output.error.write([line].rendered(common.errorStyle)) }
}
