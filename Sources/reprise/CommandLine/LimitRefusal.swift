import RunbookApp
import RunbookCore
import RunbookReport

/// The commands that lead past a `--limit` which leaves a step without hosts. Each is the command that was typed, with
/// one change.
struct LimitRefusal {
  let state: RunState
  let steps: [StepPath]
  /// The words of `--limit`.
  let limit: [String]
  let typed: [String]

  /// The way that keeps the steps comes first.
  var ways: [(lead: String, command: String)] {
    let them: String = steps.count == 1 ? "it" : "them"
    let hosts: [String] = HostlessSteps(state).hostsOutsideLimit(for: steps)
    let widened: [String] =
      typedWithoutLimit + ["--limit", (inside + hosts).joined(separator: ",")]
    let without: [String] =
      isNamingEnough ? ["--skip", steps.joined(separator: ",")] : ["--override", "skipped-guard"]
    return [
      ("To run on \(Words.list(hosts)) too", Commands.line(widened)),
      ("To do without \(them)", Commands.line(typed + without)),
    ]
  }

  /// An exclusion or an intersection would remove the added hosts again, so the hosts are then listed by name.
  private var inside: [String] {
    guard limit.contains(where: { $0.contains("!") || $0.contains("&") }) else { return limit }
    let members: Set<String> = Set(state.binding.groups.values.joined())
    return state.binding.hosts.map(\.name).filter(members.contains)
  }

  private var typedWithoutLimit: [String] {
    zip([""] + typed, typed).filter { previous, word in
      previous != "--limit" && word != "--limit" && !word.hasPrefix("--limit=")
    }.map(\.1)
  }

  /// `--skip` is refused for a guard, and for a step whose output is needed.
  private var isNamingEnough: Bool {
    var selection: StepSelection = state.binding.selection ?? StepSelection()
    selection.skip += steps
    guard let binding = try? state.binding.narrowed(to: selection, state.plan) else { return false }
    return OmittedGuards(RunState(plan: state.plan, binding: binding)).all == nil
  }
}
