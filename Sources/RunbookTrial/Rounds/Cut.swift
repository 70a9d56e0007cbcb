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
  private static let keywords: Set<String> = [
    "then", "do", "else", "elif", "fi", "done", "esac", "in", "}", ")",
  ]
  /// A cut after one of these is the same as a cut before it.
  private static let idle: Set<String> = ["cd", "set", "export", "umask", "sleep", "trap", "test", "["]

  /// All places of a step's own code. A built-in action has none, since it is made to be cut anywhere.
  static func all(in step: Step) -> [Cut] {
    guard case .run(let code)? = step.action, step.isApply != true else { return [] }
    let start: Cut = Cut(step: step.path, offset: 0, place: "before it has done anything")
    guard code.isShell else { return [start] }
    let (bytes, scanned): ([UInt8], ShellCode) = (
      Array(code.text.utf8), ShellCode(code.text, wantsCommands: true)
    )
    let commands: [ShellCode.Command] = scanned.commands.filter(\.isOutside)
    return [start]
      + zip(commands, commands.dropFirst()).compactMap { earlier, command in
        guard !keywords.contains(command.name), !idle.contains(earlier.name),
          beginsCommand(at: command.offset, in: bytes)
        else { return nil }
        let line: Int = 1 + bytes[..<command.offset].count { $0 == 10 }
        let text: String = String(decoding: bytes[command.offset...].prefix { $0 != 10 }, as: UTF8.self)
        let shown: String = code.isPrivate == true ? "" : ":  " + Printable.head(of: Printable.text(text), width: 100)
        return Cut(step: step.path, offset: command.offset, place: "at line \(line) of its code" + shown)
      }
  }

  /// Whether a line break, `;` or `&&` comes before it, and not a pipe or `||`.
  private static func beginsCommand(at offset: Int, in bytes: [UInt8]) -> Bool {
    let before: String = String(decoding: bytes[..<offset], as: UTF8.self)
    let text: String = before.replacing("\\\n", with: "").replacing(/[ \t]+$/, with: "")
    let last: String = text.trimmed
    return (text.hasSuffix("\n") || text.hasSuffix(";") || text.hasSuffix("&&"))
      && !last.hasSuffix("|") && !last.hasSuffix(";;")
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
}
