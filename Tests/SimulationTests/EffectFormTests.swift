import GeneratedRuns
import Testing

@testable import RunbookCore

@Suite("The generator of effects draws all that the scheduler knows")
struct EffectFormTests {
  /// Fields of a plan that no form sets, because they do not change what is scheduled.
  private static let passive: Set<String> = [
    // Words for people.
    "Step.title", "Step.documentation", "Scope.title", "Scope.documentation",
    "GroupDeclaration.documentation",
    "Check.remedy", "Check.isVerdict", "Step.keepsNothing",
    // They become part of the action's script, or of a name's value.
    "Step.validate", "Step.parentsMode", "Step.userEnvironment", "OutputDeclaration.isNotSecret",
    "PointOfNoReturn.overrideFile", "Step.sourceMode",
    // It only refuses a group.
    "GroupDeclaration.isSingle",
  ]

  private static let scheduled: [Any.Type] = [
    Step.self, Check.self, OutputDeclaration.self, Retry.self, PointOfNoReturn.self, Scope.self,
    Parallel.Branch.self,
    Rolling.self, ForEach.self, GroupDeclaration.self, LockDeclaration.self,
  ]

  private func plans(of forms: Set<EffectForm>...) throws -> [Plan] {
    try forms.map { try EffectRunbook($0).compile().plan }
  }

  /// Calls `body` with the value and all that it contains.
  private func visit(_ value: Any, _ body: (Any) -> Void) {
    body(value)
    if value is Origin || value is NameTable { return }
    for child in Mirror(reflecting: value).children { visit(child.value, body) }
  }

  @Test func everyOptionalFieldOfAPlanIsSetBySomeForm() throws {
    var isSet: [String: Bool] = [:]
    let all =
      try EffectForm.allCases.flatMap { try plans(of: [$0]) }
      + plans(of: [.inPart, .atEnd], [.file, .rollbackCheck])
    visit(all) { value in
      guard Self.scheduled.contains(where: { $0 == type(of: value) }) else { return }
      for (label, field) in Mirror(reflecting: value).children {
        let mirror = Mirror(reflecting: field)
        let isUnset =
          [.optional, .collection].contains(mirror.displayStyle)
          ? mirror.children.isEmpty
          : field as? Bool == false || field as? String == "" || field as? FailurePolicy == .stop
        let name = "\(type(of: value)).\(label ?? "")"
        isSet[name] = isSet[name] == true || !isUnset
      }
    }
    #expect(Set(isSet.filter { !$0.value }.keys).symmetricDifference(Self.passive) == [])
    #expect(Set(isSet.keys.map { $0.prefix { $0 != "." } }).count == Self.scheduled.count)
  }

  /// The switches have no default, so a new case does not compile until it has a form here.
  private func form(of value: Any) -> EffectForm? {
    switch value {
    case let action as Action:
      switch action {
      case .run: .printedOutput
      // The scheduler treats all file actions alike. The driver transfers files, and FileModelTests draws them.
      case .write, .stash, .upload, .uploadDirectory, .setLine, .editLines: .file
      case .reconnect, .download: .reconnects
      case .reboot: .reboots
      case .confirm: .confirms
      case .ask: .asks
      }
    case let rollback as Rollback:
      switch rollback {
      case .notNeeded: .looks
      case .refused: .noRollback
      case .noReturn: .noReturn
      case .code: .cleansUp
      case .byAction: .file
      }
    case let statement as Statement:
      switch statement {
      case .step, .scope: .inPart
      case .parallel: .parallel
      case .rolling: .rolling
      case .forEach: .items
      case .firstOf: .firstOf
      case .group: .onLeader
      }
    case let selection as GroupDeclaration.Selection:
      switch selection {
      case .condition, .names: .onOneHost
      case .found: .onLeader
      case .filtered: .onFiltered
      }
    case let subject as Check.Subject:
      switch subject {
      case .code, .tcp, .http: .check
      case .expression: .expressionCheck
      }
    default: nil
    }
  }

  @Test(
    arguments: [
      .printedOutput, .file, .reconnects, .reboots, .confirms, .asks, .looks, .noRollback,
      .noReturn, .cleansUp, .inPart,
      .parallel, .rolling, .items, .firstOf, .onLeader, .onOneHost, .onFiltered, .check,
      .expressionCheck,
    ] as [EffectForm])
  func everyCaseOfAPlanComesFromItsForm(_ wanted: EffectForm) throws {
    var found: Set<EffectForm?> = []
    visit(try plans(of: [wanted])) { found.insert(form(of: $0)) }
    #expect(found.contains(wanted))
  }

  @Test func everyPairOfFormsThatCompilesIsDrawn() {
    let forms = EffectForm.allCases
    #expect(forms.filter { !$0.isLegal(with: $0) } == [])
    var missing = Set(forms.flatMap { one in forms.filter(one.isLegal).map { Set([one, $0]) } })
    for seed in UInt64(1)...100_000 where !missing.isEmpty {
      for step in EffectRunbook.draft(seed: seed).steps {
        let new = missing.filter { $0.isSubset(of: step.forms) }
        if !new.isEmpty, EffectRunbook(seed: seed).steps.contains(where: { $0.forms == step.forms })
        {
          missing.subtract(new)
        }
      }
    }
    #expect(missing == [])
  }
}
