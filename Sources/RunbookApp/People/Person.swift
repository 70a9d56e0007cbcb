import Glibc
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import Synchronization

/// The operator at the command line and their machine, as recorded in history.
package struct Person: CustomStringConvertible, Sendable {
  package let name: String
  package let machine: String
  /// Whether the name was verified by the secret of an invitation. Any other name can be faked.
  package private(set) var isKnown = false

  /// The invited guest if a valid secret was given, otherwise `SUDO_USER`, otherwise the process's user.
  package static var current: Person { invited.withLock(\.self) ?? user }

  private static let user = Person(
    name: isStandby
      ? "standby" : Terminal.environment("SUDO_USER") ?? userName ?? "uid \(getuid())",
    machine: RunOwner.thisMachine)
  private static let invited = Mutex<Person?>(nil)

  /// The environment variable with an invitation's secret, or with its whole address.
  package static let variable = "REPRISE_TOKEN"
  /// The guest for whom `reprise serve` has started this process, after checking their rights.
  static let servedVariable = "REPRISE_SERVED_FOR"
  package static let help =
    "identify yourself: set \(variable) to the link that `reprise invite` printed for you"

  /// Sets `current` to the invited guest, if `REPRISE_TOKEN` has the secret of one who may answer.
  @MainActor package static func identify(in location: StateLocation) async {
    if isServed, let name = Terminal.environment(servedVariable) {
      unsetenv(servedVariable)
      return invited.withLock { $0 = Person(name: name, machine: user.machine, isKnown: true) }
    }
    guard !isStandby, let given = Terminal.environment(variable),
      let secret = given.split(separator: "/").last
    else { return }
    let store = location.isDatabase ? try? await location.openStore() : nil
    let invitations = try? await InvitationStore(store, state: location.state).read()
    guard let guest = invitations?.guest(secret: String(secret)), !guest.rights.isReadOnly else { return }
    invited.withLock { $0 = Person(name: guest.name, machine: user.machine, isKnown: true) }
  }

  /// Whether `reprise serve` has started this process, for a guest or a schedule.
  package static let isServed: Bool = Terminal.environment(servedVariable) != nil

  /// The page, the API or a schedule has started this process, so nobody reads what it prints.
  package static var isServedWithoutCaller: Bool { isServed && Caller.current == nil }

  /// `reprise standby` started this process: no person is there.
  package static let isStandby = Terminal.environment(Reservation.variable) != nil

  /// An editor is not "another", which can be enforced only if the editor's name is known.
  ///
  /// - Parameter plan: the one that the run is to adopt.
  package func mayEdit(_ state: RunState, to plan: Plan? = nil) throws(CommandError) {
    guard !isKnown, state.plan.asksAnother || plan?.asksAnother == true,
      state.rollbacks[Instance("")] != .underway || !state.barrier().isEmpty
    else { return }
    throw .usage(
      "\(state.plan.name) must be approved by someone other than its editors, so you must identify yourself", help: Self.help)
  }

  /// `root@install-01`
  package var description: String { name + "@" + machine }

  /// The name recorded with an answer. A verified person signs with the name alone, as on the web page.
  package var signature: String { isKnown ? name : description }

  static var userName: String? {
    guard let entry = getpwuid(getuid()), let name = entry.pointee.pw_name else { return nil }
    return String(cString: name)
  }
}

extension RunState {
  /// Whether the person at the command line may answer what a step asks.
  package func mayAnswerHere(_ step: StepPath) -> Bool {
    Caller.has(.approve, on: self) && mayAnswer(step, Person.current.signature, isKnown: Person.current.isKnown)
  }
}

extension CommandError {
  /// The error for a person who is not allowed to answer this step.
  package static func mayNotAnswer(_ step: StepPath, _ state: RunState) -> CommandError {
    guard Caller.has(.approve, on: state) else { return .lacks(.approve, to: "answering `\(step)`") }
    return .usage(
      "you can't answer `\(step)` as \(Person.current.signature): "
        + (state.answerersText(step) ?? ""),
      help: Person.current.isKnown
        ? "ask an approver to answer on the run's page" : Person.help)
  }
}
