/// Translates identifiers to the step names of an adopted runbook.
package struct StepRenaming: Sendable {
  /// Old path to new path.
  let names: [StepPath: StepPath]

  package init(names: [StepPath: StepPath]) {
    self.names = names
  }

  func callAsFunction(_ step: StepPath) -> StepPath { names[step] ?? step }

  package func callAsFunction(_ id: TaskID) -> TaskID {
    TaskID(self(id.step), on: id.target, batch: id.batch)
  }

  func callAsFunction(_ slot: OutputSlot) -> OutputSlot {
    OutputSlot(
      step: self(slot.step), name: slot.name, host: slot.host, delegate: slot.delegate,
      batch: slot.batch)
  }
}
