import RunbookApp
import RunbookCore
import RunbookReport

/// A decision that the reader can make: a button beside its explanation.
struct DecisionOption {
  let decision: RunDecision
  /// The tasks that the decision is about.
  let tasks: [TaskID]
  let text: DecisionText
  private let view: RunView

  /// Nil if the decision is not available.
  init?(_ decision: RunDecision, _ view: RunView) {
    if case .rewind = decision {
      guard view.reader.mayMake(decision),
        decision.rewindOffer(for: view.summary, view.state) != nil
      else { return nil }
      tasks = []
    } else if let name = decision.task {
      let offered = view.available.filter { $0.name == decision.name }.compactMap(\.task)
      tasks = name.fitting(view.state.tasks.keys)
        .filter { id in offered.contains { $0.fits(id) && $0.step == id.step } }
        .sorted { $0.description < $1.description }
      if tasks.isEmpty { return nil }
    } else {
      guard view.available.contains(decision) else { return nil }
      tasks = []
    }
    self.decision = decision
    self.view = view
    text = DecisionText(decision, tasks: tasks, view)
  }

  /// Those of the decisions that are available.
  static func list(_ decisions: [RunDecision], _ view: RunView) -> Markup {
    let items = decisions.compactMap { DecisionOption($0, view)?.item }
    return items.isEmpty ? "" : "<ul class=\"options\">\(items)</ul>"
  }

  /// The form that makes the decision.
  func form(overriding further: [Safeguard] = []) -> Markup {
    let style = isDestructive ? "danger primary" : isRecommended ? "primary" : ""
    // "Resume anyway" overrides what its explanation names, and nothing else.
    let overrides = (decision == .resumeAnyway ? view.state.offeredOverrides : []) + further
    let fields =
      decision.fields.filter { $0.0 != RunDecision.Option.anyway.field }
      + (overrides.isEmpty ? [] : [("override", overrides.map(\.rawValue).joined(separator: ","))])
    let hidden = fields.map { Markup.hidden($0.0, $0.1) }
    // These decisions start a process that runs steps. A rollback reads only the secrets that it needs.
    let ids =
      Safeguard.overridable(by: decision.name).isEmpty ? [] : view.state.plan.promptedSecrets
    let secrets = SecretFields(ids: ids, isRequired: decision.name != "rollback", words: view.words)
    return view.form(
      decision.name, seen: view.revision.narrowed(to: decision, view.state),
      "\(hidden)\(secrets.markup)<button class=\"decide \(style)\">\(text.label)</button>")
  }

  private var item: Markup {
    let link: Markup = """
      <a class="button decide danger" href="\(Markup.address("run", view.run, decision.name, query: decision.fields))">\(text.label)…</a>
      """
    // The label is part of the key, so that a button whose meaning changes counts as a new one.
    return """
      <li data-key="\(text.label) \(decision.task?.description ?? "")" data-decision="\(decision.name)\(decision.hostsToLeave.isEmpty ? "" : "-without")">\
      \(isDestructive ? link : form())<p>\(text.explanation)</p></li>
      """
  }

  /// It may lose work or repeat a change, so it needs a confirmation.
  private var isDestructive: Bool {
    switch decision {
    case .stop, .accept, .resume, .resumeOnAllHosts: false
    case .resumeAnyway: true
    case .cancel, .rollback, .close, .rerun, .skipRollback, .without, .continueWithout, .rewind:
      true
    }
  }

  /// Resuming is the obvious next step, unless a question or a doubt has to be decided first.
  private var isRecommended: Bool {
    decision == .resume && view.state.question == nil
      && view.state.doubts.allSatisfy(\.doubt.mayBeRunning)
  }
}

extension RunDecision {
  /// The inverse of `fields`.
  init?(name: String, fields: [String: String]) {
    let hosts = fields["without"]?.split(separator: ",", omittingEmptySubsequences: false) ?? []
    self.init(
      name: name, task: fields["task"],
      options: Set(Option.allCases.filter { fields[$0.field] == "yes" }),
      without: hosts.map(String.init))
  }

  /// What a form or the address of a confirmation page needs besides the decision's name.
  var fields: [(String, String)] {
    var fields: [(String, String)] = []
    if let task { fields.append(("task", task.description)) }
    if let option { fields.append((option.field, "yes")) }
    if !hostsToLeave.isEmpty { fields.append(("without", hostsToLeave.joined(separator: ","))) }
    return fields
  }
}

extension RunDecision.Option {
  /// The name of the form field that asks for the option with the value `yes`.
  var field: String {
    switch self {
    case .anyway: "anyway"
    case .allHosts: "all_hosts"
    case .repeatIrreversible: "repeat_irreversible"
    case .pastPointOfNoReturn: "past_point_of_no_return"
    }
  }
}
