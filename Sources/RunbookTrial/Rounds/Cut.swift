import RunbookCore
import RunbookReport

/// A place at which a trial makes an action fail: before one of its commands, as that command itself might.
struct Cut: Hashable, Sendable {
  static let status: Int = 97

  let step: StepPath
  /// In the bytes of its code; 0 is before it has done anything.
  let offset: Int
  /// `line 3:  mv old new`
  let place: String

  /// Only the first attempt is cut, so that a resume gets through. It takes no line of its own.
  private static let code: String = "{ [ \"$reprise_attempt\" != 1 ] || exit \(status); } && "

  /// All places of a step's own code. A built-in action has none, since it is made to be cut anywhere.
  static func all(in step: Step) -> [Cut] {
    guard case .run(let code)? = step.action, step.isApply != true else { return [] }
    let start: Cut = Cut(step: step.path, offset: 0, place: "before it has done anything")
    guard code.isShell else { return [start] }
    let bytes: [UInt8] = Array(code.text.utf8)
    return [start]
      + FailurePoints(code.text).offsets.map { offset in
        let line: Int = 1 + bytes[..<offset].count { $0 == 10 }
        let text: String = String(decoding: bytes[offset...].prefix { $0 != 10 }, as: UTF8.self)
        let shown: String =
          code.isPrivate == true ? "" : ":  " + Printable.head(of: Printable.text(text), width: 100)
        return Cut(step: step.path, offset: offset, place: "at line \(line) of its code" + shown)
      }
  }

  /// The step loses its `retry`, so that the round decides what follows the failure.
  func applied(to plan: Plan) -> Plan {
    plan.mapSteps { original in
      guard original.path == step, case .run(var code)? = original.action else { return original }
      var bytes: [UInt8] = Array(code.text.utf8)
      if offset == 0 {
        code = Code(text: "exit \(Self.status)", origin: code.origin)
      } else {
        bytes.insert(contentsOf: Self.code.utf8, at: offset)
        code.text = String(decoding: bytes, as: UTF8.self)
      }
      var cut: Step = original
      (cut.action, cut.retry) = (.run(code), nil)
      return cut
    }
  }

  /// The failure, quoting the code as its author wrote it.
  func lines(of failure: RunFailure) -> [String] {
    ["then " + (failure.step.flatMap { $0 == step ? nil : $0 + ": " } ?? "") + failure.text]
      + failure.details.map { $0.replacing(Self.code, with: "") }
  }
}
