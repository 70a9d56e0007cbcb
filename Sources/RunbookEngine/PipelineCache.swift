import RunbookCore
import Synchronization

/// Remembers what `StrictPipelines` made of recent code, which every host of a step gets again.
enum PipelineCache {
  private struct Key: Hashable {
    let text: String
    let interpreter: String?
  }

  private static let capacity: Int = 256
  private static let known: Mutex<[Key: String]> = Mutex([:])

  static func strict(_ text: String, _ interpreter: String?) -> String {
    guard text.hasByte({ $0 == UInt8(ascii: "|") }) else { return text }
    let key: Key = Key(text: text, interpreter: interpreter)
    if let result = known.withLock({ $0[key] }) { return result }
    let result: String = StrictPipelines.rewriting(text, interpreter: interpreter)
    known.withLock { known in
      if known.count >= capacity { known = [:] }
      known[key] = result
    }
    return result
  }
}
