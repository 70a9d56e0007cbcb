import RunbookCore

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
    for writing in writings {
      if !writing.hasSource, flow.takingActions.contains(writing.step) {
        report(
          "`\(writing.name)` would capture the output of code that uses a secret", writing.place,
          help: "read it separately: `output \(writing.name) from CODE`")
      } else if writing.isLasting, flow.contains(writing.step, writing.name) {
        report(
          "`\(writing.name)` is derived from a secret, so it can't be `lasting`", writing.place,
          help: "remove `lasting`; every resume reads a secret output again")
      } else if writing.isFresh, flow.contains(writing.step, writing.name) {
        report(
          "`\(writing.name)` is derived from a secret, so it can't be `fresh`", writing.place,
          help: "a fresh output is journaled; compute it in code that mentions no secret")
      } else if writing.isResult, flow.contains(writing.step, writing.name) {
        report(
          "`\(writing.name)` is derived from a secret, so it can't be a `result`", writing.place,
          help: "a result is journaled and shown; compute it in code that mentions no secret")
      } else if writing.hasSource, flow.contains(writing.step, writing.name),
        writing.type != .string
      {
        report(
          "`\(writing.name)` is derived from a secret, so it must be a string", writing.place,
          help: "remove the type; a secret value is never parsed")
      }
    }
    for reading in readings where flow.contains(reading.reference) {
      report(
        "`\(reading.name)` is derived from a secret and can be read only in code", reading.place,
        help: "strings and conditions are journaled and shown; use `$\(reading.name)` in code")
    }
  }

  private func report(_ summary: String, _ place: Place, help: String) {
    loader.report(Diagnostic(.secretOutput, summary, at: place, help: help))
  }
}
