import RunbookCore
import RunbookEngine
import RunbookReport

extension TestCase {
  /// The answer to each `ask`: the test's value, or else the default.
  package func presetAnswers(for plan: Plan) -> [PresetAnswer] {
    var presets: [PresetAnswer] = []
    plan.forEachStep { step in
      guard let asked = step.askedValue else { return }
      let given = answers.filter { $0.step == step.path }.compactMap { $0.outputs[asked.name] }
      guard let value = given.last ?? asked.defaultValue else { return }
      presets.append(PresetAnswer(.every(step.path), text: value.inputText, by: "somebody"))
    }
    return presets
  }
}

extension RunState {
  /// The values for which an `ask` is waiting.
  var missingAnswers: [MissingOutput] {
    guard owner.stopReason == .waitingForPerson else { return [] }
    return questions.compactMap { id in
      index.step(id.step)?.askedValue.map {
        MissingOutput(step: id.step, host: nil, name: $0.name, type: $0.type)
      }
    }
  }
}
