import RunbookCore

/// Reads a host's clock at the start of an attempt. File times then tell which of two steps has made a file, although
/// they ran milliseconds apart. Here a rollback moves what `start` has made out of its way, but asks about the key:
///
///     step clear { stash "/srv/app/*" }
///     step start { run `app-init`  rollback `app-stop` }
///     step rotate { run `new-key > /srv/app/key`  no rollback "the old key is revoked" }
enum ClockProbe {
  /// Only for a step with `no rollback`, in a plan with files that may be restored. With a `stash`, the host's next
  /// action is timed too, since its files are to be moved aside without asking.
  static func items(before id: TaskID, _ step: Step, in state: RunState) -> [Exchange.Item] {
    guard mayPrecede(step, in: state.index),
      step.reasonForNoRollback != nil || followsStayingAction(id, in: state)
    else { return [] }
    let hasStash = restorable(in: state.index).contains(.whileRunIsActive)
    let probe = Exchange.Probe(
      stage: .require, index: Survey.clock.rawValue,
      script: Exchange.Script(text: script(isPatient: hasStash)),
      limit: Limits.checkMilliseconds)
    return [.probe(probe)]
  }

  /// Whether any attempt of the step can have the probe.
  private static func mayPrecede(_ step: Step, in index: PlanIndex) -> Bool {
    guard step.changesHost else { return false }
    let files = restorable(in: index)
    if step.reasonForNoRollback != nil { return !files.isEmpty }
    return files.contains(.whileRunIsActive)
      && index.steps.contains { $0.reasonForNoRollback != nil }
  }

  /// In milliseconds, by the host's clock. No file made before the attempt is newer, and all that it made are.
  static func start(of attempt: AttemptState) -> Int? {
    guard
      let answer = attempt.answers.first(where: { $0.survey == .clock }),
      let time = Int(String(decoding: answer.text.dropLast(), as: UTF8.self)),
      (1..<1 << 50).contains(time)
    else { return nil }
    return time
  }

  private static func restorable(in index: PlanIndex) -> [BuiltInRollback.OwnChanges] {
    index.nodes.compactMap { node in
      guard case .step(let step) = node.kind, case .byAction = step.rollback else { return nil }
      return step.action?.rollback?.ownChanges
    }
  }

  private static func followsStayingAction(_ id: TaskID, in state: RunState) -> Bool {
    let previous = state.attempts.values.last {
      state.site(of: $0.task) == id.target && $0.end?.status != nil
    }
    return previous.flatMap { state.index.step($0.task.step) }?.reasonForNoRollback != nil
  }

  /// File times advance in ticks of up to 10 ms, so the script waits for the next one.
  ///
  /// - Parameter isPatient: it also waits where the tools know only whole seconds, as BusyBox's do.
  private static func script(isPatient: Bool) -> String {
    """
    _now=$(date +%s%N 2> /dev/null) || exit 0
    case ${#_now}/$(stat -c %.3Y / 2> /dev/null) in
    19/*[.,]???) echo "${_now%??????}"; sleep 0.012 || : ;;
    *) \(isPatient ? #"echo "$(date +%s)999"; sleep 1.012 || sleep 2 || :"# : ":") ;;
    esac
    """
  }
}
