/// Translates identifiers to the step names of an adopted runbook.
struct StepRenaming {
  /// Old path to new path.
  let names: [StepPath: StepPath]

  func callAsFunction(_ step: StepPath) -> StepPath { names[step] ?? step }

  func callAsFunction(_ id: TaskID) -> TaskID {
    TaskID(self(id.step), on: id.target, batch: id.batch)
  }

  func callAsFunction(_ slot: OutputSlot) -> OutputSlot {
    OutputSlot(step: self(slot.step), name: slot.name, host: slot.host, batch: slot.batch)
  }
}
