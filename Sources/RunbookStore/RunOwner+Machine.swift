import Glibc
import RunbookCore

/// Facts about this machine and its processes.
extension RunOwner {
  package static let thisMachine: String = {
    var buffer = [CChar](repeating: 0, count: 256)
    guard gethostname(&buffer, buffer.count - 1) == 0 else { return "unknown" }
    return String(decoding: buffer.prefix { $0 != 0 }.map(UInt8.init(bitPattern:)), as: UTF8.self)
  }()

  /// By the state in `/proc/PID/stat`: the letter after the last `)`.
  static func isStopped(_ process: Int) -> Bool {
    guard let text = contents(of: "/proc/\(process)/stat"),
      let name = text.lastIndex(of: ")")
    else { return false }
    let state = text[text.index(after: name)...].drop { $0 == " " }.first
    return state == "T" || state == "t"
  }
}
