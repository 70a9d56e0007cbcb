/// The key under which an output's value is kept. `host` is nil for a single-valued output, and when the slot
/// identifies the output's declaration.
package struct OutputSlot: Codable, Hashable, Sendable {
  package var step: StepPath
  package var name: String
  package var host: String?
  /// Where the value was read, if its step runs on several delegates.
  package var delegate: String?
  /// The slot holds the latest value written within this batch (numbers outermost first).
  package var batch: [Int] = []

  package init(step: StepPath, name: String, host: String? = nil, delegate: String? = nil, batch: [Int] = []) {
    self.delegate = delegate
    self.step = step
    self.name = name
    self.host = host
    self.batch = batch
  }
}
