import ArgumentParser
import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem
import Synchronization

/// `--pause`
struct PauseOption: ParsableArguments {
  @Flag(
    name: .customLong("pause"), help: "Before each step that changes something, show it and ask.")
  var isGiven: Bool = false

  func validate() throws {
    if isGiven, !HiddenInput.isAvailable { throw ValidationError("--pause needs a terminal") }
  }

  static func ask(about step: Instance, in state: RunState) async -> PauseAnswer {
    // The screen gets time to show how the last step has ended.
    guard (try? await Task.sleep(for: .milliseconds(250))) != nil else { return .stop }
    let shown: String = ComingChange(step, in: state).lines.map {
      $0.spans.map(\.text).joined() + "\n"
    }.joined()
    let isCancelled: Mutex<Bool> = Mutex(false)
    return await withTaskCancellationHandler {
      await blocking { answer(after: shown) { isCancelled.withLock { $0 } } }
    } onCancel: {
      isCancelled.withLock { $0 = true }
    }
  }

  private static func answer(after shown: String, isCancelled: () -> Bool) -> PauseAnswer {
    let question: String = "Run it? y: yes, a: yes to all further steps, n: stop here "
    var prompt: String = shown + question
    while let line = HiddenInput.line(after: prompt, isEchoed: true, isCancelled: isCancelled) {
      switch String(decoding: line, as: UTF8.self).lowercased().filter({ !$0.isWhitespace }) {
      case "y", "yes": return .thisStep
      case "a", "all": return .allSteps
      case "n", "no": return .stop
      default: prompt = question
      }
    }
    return .stop
  }
}
