import RunbookPlan

/// Collects the declarations of all files into one plan.
final class PlanBuilder {
  private(set) var plan: Plan
  private(set) var hasDamagedInventory: Bool = false
  private var groupIDs: Set<GroupID> = []
  /// Inputs that are used as a count or duration, for example in `retry` or `timeout`.
  private var amounts: Set<String> = []
  private var statementCount: Int = 0

  init(_ main: LoadedFile) {
    plan = Plan(
      name: main.tree.name.text, documentation: main.tree.documentation,
      origin: main.file.origin(at: main.tree.name.range.start))
    plan.environments = [NameTable()]
  }

  func setInventory(_ inventory: InventoryDeclaration, isDamaged: Bool) {
    plan.inventory = inventory
    if isDamaged { hasDamagedInventory = true }
  }

  func add(_ input: InputDeclaration) {
    if !plan.inputs.contains(where: { $0.name == input.name }) { plan.inputs.append(input) }
  }

  func add(_ group: GroupDeclaration) {
    if groupIDs.insert(group.id).inserted { plan.groups.append(group) }
  }

  func add(_ secret: SecretDeclaration) { plan.secrets.append(secret) }

  func add(_ directory: CodeDirectory) {
    let known = plan.directories ?? []
    if !known.contains(directory) { plan.directories = known + [directory] }
  }

  func add(_ lock: LockDeclaration) { plan.locks.append(lock) }

  func add(_ report: ReportDeclaration) { plan.reports.append(report) }

  func add(_ receiver: ReceiverDeclaration) { plan.receivers = (plan.receivers ?? []) + [receiver] }

  /// Leaves a question for the binder, which knows the inventory and the inputs.
  func ask(_ question: InventoryQuestion) { plan.questions.append(question) }

  /// Has the binder check that an input is positive. Returns false if that was already requested.
  func requirePositive(input: String) -> Bool {
    guard amounts.insert(input).inserted else { return false }
    ask(.amount(input))
    return true
  }

  /// Adds an empty name table and returns its index.
  func addEnvironment() -> Int {
    plan.environments.append(NameTable())
    return plan.environments.count - 1
  }

  func setEnvironment(_ index: Int, to table: NameTable) { plan.environments[index] = table }

  /// Counts a statement; false once there are too many, which is reported once.
  func countStatement(at range: SourceRange, _ reporter: FileReporter) -> Bool {
    statementCount += 1
    if statementCount == Limits.statements + 1 {
      reporter.report(
        .tooLarge, "this runbook has more than \(Limits.statements) statements", range,
        help: "nested parts multiply the number of statements; use fewer")
    }
    return statementCount <= Limits.statements
  }

  /// The plan without unused groups, and without the site's unused inputs and secrets.
  func pruned(to usage: DeclarationUsage, siteName: String?) -> Plan {
    var plan = plan
    plan.inputs.removeAll {
      $0.origin.file == siteName && $0.defaultValue == nil && !usage.isUsed(input: $0.name)
    }
    let told = Set((plan.receivers ?? []).flatMap(\.address.names))
    plan.receivers = plan.receivers?.map { receiver in
      var receiver = receiver
      receiver.secrets = plan.secrets.filter { receiver.address.names.contains($0.id) }
      return receiver
    }
    // Secrets used only by `notify` are removed too: a run must start even if they can't be read.
    plan.secrets.removeAll {
      ($0.origin.file == siteName || told.contains($0.id)) && !usage.secrets.contains($0.id)
    }
    plan.groups.removeAll { !usage.groups.contains($0.id) }
    return plan
  }
}
