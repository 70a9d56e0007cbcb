import RunbookCore

/// Reads a host's clock at the start of an attempt. File times then tell which of two steps has made a file, although
/// they ran milliseconds apart. Here a rollback moves what `start` has made out of its way, but asks about the key:
///
///     step clear { stash "/srv/app/*" }
///     step start { run `app-init`  rollback `app-stop` }
///     step rotate { run `new-key > /srv/app/key`  no rollback "the old key is revoked" }
enum ClockProbe {
  /// Empty unless a step with `no rollback` follows files that may be restored. After a `stash`, the next step is
  /// timed too, since its files are to be moved aside without asking.
  static func items(before step: Step, in index: PlanIndex) -> [Exchange.Item] {
    guard step.changesHost, let position = index.steps.firstIndex(where: { $0.path == step.path })
    else { return [] }
    let earlier = index.steps[..<position]
    let stays = step.reasonForNoRollback != nil
    guard stays || earlier.last(where: \.changesHost)?.reasonForNoRollback != nil else { return [] }
    let restorable = earlier.filter { $0.rollback == .byAction }.compactMap(
      \.action?.rollback?.ownChanges)
    let followsStash = restorable.contains(.whileRunIsActive)
    guard followsStash || stays && !step.changesFiles && !restorable.isEmpty else { return [] }
    let probe = Exchange.Probe(
      stage: .require, index: step.clockPosition,
      script: Exchange.Script(text: script(isPatient: followsStash)),
      limit: ExchangeBuilder.defaultLimit)
    return [.probe(probe)]
  }

  /// In milliseconds, by the host's clock. No file made before the attempt is newer, and all that it made are.
  static func start(of attempt: AttemptState, in index: PlanIndex) -> Int? {
    let position = index.step(attempt.task.step)?.clockPosition
    guard
      let answer = attempt.answers.first(where: { $0.stage == .require && $0.index == position }),
      let time = Int(String(decoding: answer.text.dropLast(), as: UTF8.self)),
      (1..<1 << 50).contains(time)
    else { return nil }
    return time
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
