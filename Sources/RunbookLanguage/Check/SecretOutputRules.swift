import RunbookPlan

/// Collects the reads and writes of outputs that may derive from a secret. Which ones do is known only after
/// all files are lowered, since parts pass values on.
final class SecretOutputRules {
  struct Reading {
    var name: String
    var reference: OutputReference
    var place: Place
  }
  struct Writing {
    var step: StepPath
    var name: String
    var hasSource: Bool
    var type: ValueType
    var place: Place
    var isLasting: Bool = false
    var isFresh: Bool = false
    var isResult: Bool = false
    var isAgreed: Bool = false
    var isNotSecret: Bool = false
  }
  /// Outputs that are read where their values would be journaled or shown.
  private var readings: [Reading] = []
  private var writings: [Writing] = []
  /// Whether any code that can produce an output mentions a secret. If not, no output is a secret.
  private var mentionsSecret: Bool = false
  private let loader: FileLoader

  init(_ loader: FileLoader) { self.loader = loader }

  func add(reading: Reading) { readings.append(reading) }

  func add(writing: Writing) { writings.append(writing) }

  func noteSecret() { mentionsSecret = true }

  func check(_ plan: Plan) {
    guard mentionsSecret else { return }
    let flow = SecretFlow(plan)
    for writing in writings where !writing.isNotSecret {
      if !writing.hasSource, flow.takingActions.contains(writing.step) {
        report(
          "`\(writing.name)` would capture the output of code that uses a secret", writing.place,
          help: Self.advice
            + (writing.type == .string
              ? "; otherwise read it separately: `output \(writing.name) from CODE`" : ""))
      } else if flow.contains(writing.step, writing.name), let conflict = Self.conflict(of: writing)
      {
        report(
          "`\(writing.name)` is derived from a secret, so " + conflict, writing.place,
          help: Self.advice)
      }
    }
    for reading in readings where flow.contains(reading.reference) {
      report(
        "`\(reading.name)` is derived from a secret and can be read only in code", reading.place,
        help:
          "strings and conditions are journaled and shown; use `$\(reading.name)` in code or, if the value "
          + "holds no secret, add `not secret` to its `output`")
    }
    warnAboutSavedValues(plan, flow)
  }

  private static let advice: String =
    "if the value itself holds no secret, add `not secret` to the output"

  private static func conflict(of writing: Writing) -> String? {
    if writing.isLasting { return "it can't be `lasting`" }
    if writing.isFresh { return "it can't be `fresh`" }
    if writing.isResult { return "it can't be a `result`" }
    if writing.isAgreed { return "it can't be `agreed`" }
    return writing.type == .string ? nil : "it must be a string"
  }

  /// An output that a rollback reads, and its action does not, is an old value to restore. If it is a secret, it is
  /// not stored, and a resume finds the new value in its place.
  private func warnAboutSavedValues(_ plan: Plan, _ flow: SecretFlow) {
    var restorers: [OutputSlot: StepPath] = [:]
    plan.forEachStep { step in
      let table: NameTable = plan.environments[step.environment]
      for reading in flow.readings(of: step.path) {
        func reads(_ code: Code) -> Bool { Mentions(in: code, table).contains(reading.name) }
        guard case .code(let undo, _) = step.rollback, reads(undo),
          step.action?.code.map(reads) != true
        else { continue }
        for writer in reading.reference.writers where writer != step.path {
          restorers[OutputSlot(step: writer, name: reading.reference.name)] = step.path
        }
      }
    }
    for writing in writings {
      guard let step = restorers[OutputSlot(step: writing.step, name: writing.name)] else {
        continue
      }
      loader.report(
        Diagnostic(
          .secretOutput,
          "`\(writing.name)` is derived from a secret and is not stored, so after a resume the rollback of "
            + "`\(step)` may not get the old value", at: writing.place,
          help: Self.advice + "; otherwise keep the old value in a file on the host",
          severity: .warning))
    }
  }

  private func report(_ summary: String, _ place: Place, help: String) {
    loader.report(Diagnostic(.secretOutput, summary, at: place, help: help))
  }
}
