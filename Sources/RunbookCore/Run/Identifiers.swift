/// Milliseconds since 1970-01-01T00:00:00Z, by the clock of the engine's machine.
package struct Timestamp: Codable, Hashable, Comparable, Sendable {
  package var milliseconds: Int

  package init(milliseconds: Int) { self.milliseconds = milliseconds }
  package static func < (a: Self, b: Self) -> Bool { a.milliseconds < b.milliseconds }
  package static func + (a: Self, milliseconds: Int) -> Self {
    Self(milliseconds: a.milliseconds + milliseconds)
  }

  package init(from decoder: any Decoder) throws {
    milliseconds = try decoder.singleValueContainer().decode(Int.self)
  }
  package func encode(to encoder: any Encoder) throws {
    var container = encoder.singleValueContainer()
    try container.encode(milliseconds)
  }
}

/// One occurrence of a step, scope or block in a run: its path and, inside `rolling`, its batch.
package struct Instance: Codable, Hashable, Sendable {
  package var path: String
  /// Numbers of the enclosing batches from 1, outermost first; empty outside `rolling`.
  package var batch: [Int]

  package init(_ path: String, batch: [Int] = []) {
    self.path = path
    self.batch = batch
  }
}

/// A step on a host: the unit of checkpointing. Shown as `STEP@HOST#BATCH`.
package struct TaskID: Codable, Hashable, Sendable, CustomStringConvertible {
  package var step: StepPath
  package var target: Target
  package var batch: [Int]

  package init(_ step: StepPath, on target: Target = .local, batch: [Int] = []) {
    self.step = step
    self.target = target
    self.batch = batch
  }

  package init(_ step: StepPath, host: String, batch: [Int] = []) {
    self.init(step, on: .host(host), batch: batch)
  }

  /// The host's name; nil for a local task.
  package var host: String? { target.name }

  package var instance: Instance { Instance(step, batch: batch) }

  /// As people name it in commands: `STEP@HOST`, or `STEP@HOST@DELEGATE` for one of several delegates.
  package var name: String { step + (target.label.map { "@" + $0 } ?? "") }

  package var description: String {
    name + (batch.isEmpty ? "" : "#" + batch.map(String.init).joined(separator: "."))
  }
}

/// The name of an attempt's claim on its host; unique in the run.
package typealias AttemptKey = String
