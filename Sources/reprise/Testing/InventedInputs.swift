import RunbookApp
import RunbookCore
import RunbookLanguage

/// Values for the required inputs of a runbook that has no tests. No code reads them, so any that the plan accepts will do.
struct InventedInputs {
  /// Without the patterns of the made-up inputs.
  private(set) var loaded: RunbookDirectory.Loaded
  private(set) var values: [String: String]

  init(_ loaded: RunbookDirectory.Loaded, given: [String: String], inventory: String?) {
    (self.loaded, values) = (loaded, given)
    var texts: [String] = []
    for (position, input) in loaded.plan.inputs.enumerated()
    where input.defaultValue == nil && given[input.name] == nil {
      self.loaded.plan.inputs[position].constraint?.pattern = nil
      let constraint = input.constraint
      let usual: [ValueType: String] = [.int: "1", .bool: "true", .duration: "1s"]
      values[input.name] =
        constraint?.choices?.first ?? (constraint?.least ?? constraint?.most)?.inputText ?? usual[
          input.type] ?? "1"
      if usual[input.type] == nil { texts.append(input.name) }
    }
    guard !texts.isEmpty,
      let hosts = try? RunbookDirectory.inventory(
        of: loaded.plan, sources: loaded.sources, override: inventory, runsAnsible: true
      )
      .inventory
    else { return }

    // An input may select hosts, so the inventory's values are tried too.
    func errors(_ values: [String: String]) -> Int {
      Binder.bind(self.loaded.plan, inventory: hosts, inputs: values).diagnostics.count(
        where: \.isError)
    }
    let cells = hosts.rows.flatMap { [$0.host.name] + $0.host.columns.values.sorted() }
      .withoutRepeats.prefix(100)
    var fewest = errors(values)
    for name in texts {
      for cell in cells where fewest > 0 {
        let tried = values.merging([name: cell]) { $1 }
        if case let count = errors(tried), count < fewest { (values, fewest) = (tried, count) }
      }
    }
  }
}
