/// Which of the code's background pipelines can be judged.
///
/// Only `wait` sees the status of a job. A judge takes the place of the job's last command in `$!`, where a signal would
/// not reach that command.
struct BackgroundJobs {
  private typealias Call = (offset: Int, arguments: String, rest: String)

  private let bytes: [UInt8]
  private let waits: [Call]
  /// Those that send a signal to a job or a computed process, also in the word after `trap`.
  private let kills: [Call]
  /// The arguments of `wait` and `kill -0`, which work with a judge.
  private let harmless: [Range<Int>]

  init(of code: ShellCode, in bytes: [UInt8]) {
    func call(at offset: Int) -> Call {
      let line: ArraySlice<UInt8> = bytes.dropFirst(offset + 4).prefix(200).prefix { $0 != 0x0A }
      let text: String = String(decoding: line, as: UTF8.self).replacing("2>&1", with: "    ")
      let arguments: Substring = text.prefix { !";&|#".contains($0) }
      return (offset, String(arguments), String(text[arguments.endIndex...]))
    }
    self.bytes = bytes
    waits = code.commands.filter { $0.name == "wait" }.map { call(at: $0.offset) }
    let all: [Call] = bytes.ranges(of: "kill ".utf8).map { call(at: $0.lowerBound) }
    kills = all.filter {
      !$0.arguments.hasPrefix(" -0 ") && $0.arguments.contains(where: "$%".contains)
    }
    harmless = (waits + all.filter { $0.arguments.hasPrefix(" -0 ") }).map {
      $0.offset..<($0.offset + 4 + $0.arguments.utf8.count)
    }
  }

  /// The start of the first pipeline that can't be judged, although the code relies on its status.
  ///
  /// - Parameter library: the `shell` declarations that the code runs with.
  static func misjudged(in text: String, library: String) -> Int? {
    let bytes: [UInt8] = Array((text + "\n" + library).utf8)
    let code: ShellCode = ShellCode(text + "\n" + library, wantsCommands: true)
    let jobs: BackgroundJobs = BackgroundJobs(of: code, in: bytes)
    let size: Int = text.utf8.count
    let calls: [ShellCode.Command] = code.commands.filter { $0.offset < size }
    return code.pipelines.lazy.filter { $0.isInBackground && jobs.mayBeKilled($0) }.compactMap {
      job in
      // A job of a function begins where the code calls that.
      let function: String? = code.functions.last { $0.range.contains(job.range.lowerBound) }?.name
      let start: Int? =
        job.range.upperBound <= size
        ? job.range.lowerBound : calls.first { $0.name == function }?.offset
      return start.flatMap { jobs.isAwaited(job, in: $0..<size) ? $0 : nil }
    }.first
  }

  func isJudged(_ job: Pipeline) -> Bool {
    waits.contains { $0.offset > job.range.upperBound } && !mayBeKilled(job)
  }

  private func mayBeKilled(_ job: Pipeline) -> Bool {
    if kills.isEmpty { return false }
    if kills.contains(where: { $0.arguments.contains("%") || $0.arguments.contains("jobs") }) {
      return true
    }
    guard let name = variable(of: job) else { return !isOnlyAwaited("!") }
    return !isOnlyAwaited(name) || kills.contains { $0.arguments.contains("$!") }
  }

  /// A `wait` right after a `kill`, or before `|| true`, only collects the process.
  private func isAwaited(_ job: Pipeline, in rest: Range<Int>) -> Bool {
    let name: String? = variable(of: job)
    func mayName(_ call: Call) -> Bool {
      name.map { SecretFlow.words(of: call.arguments).contains($0) } ?? true
    }
    return waits.contains { wait in
      rest.contains(wait.offset) && mayName(wait)
        && (wait.arguments.contains(where: "$%".contains) || wait.arguments.contains("-n"))
        && !["|| true", "|| :"].contains(where: wait.rest.hasPrefix)
        && !kills.contains { mayName($0) && isJustBefore($0, wait) }
    }
  }

  /// Not for a `kill` in a trap, under a condition or in a watchdog's subshell, which the `wait` need not follow.
  private func isJustBefore(_ kill: Call, _ wait: Call) -> Bool {
    guard kill.offset < wait.offset else { return false }
    let before: [UInt8] = bytes[..<kill.offset].reversed().prefix { $0 != 0x0A }.reversed()
    let between: ArraySlice<UInt8> = bytes[kill.offset..<wait.offset]
    return !["trap ", "&& ", "|| "].contains { before.contains($0.utf8) }
      && !between.contains(UInt8(ascii: ")"))
      && between.count { $0 == 0x0A || $0 == UInt8(ascii: ";") } <= 1
  }

  /// The `NAME` of a `NAME=$!` right after the job.
  private func variable(of job: Pipeline) -> String? {
    let next: ArraySlice<UInt8> = bytes[job.range.upperBound...].drop {
      $0 <= 0x20 || $0 == UInt8(ascii: "&")
    }
    let name: ArraySlice<UInt8> = next.prefix(while: isWordByte)
    let value: ArraySlice<UInt8> = next.dropFirst(name.count)
    guard !name.isEmpty, value.starts(with: "=$!".utf8) || value.starts(with: "=\"$!\"".utf8)
    else { return nil }
    return String(decoding: name, as: UTF8.self)
  }

  /// Whether the variable's value goes nowhere else, from where it could reach a `kill`.
  private func isOnlyAwaited(_ name: String) -> Bool {
    ["$" + name, "${" + name].flatMap { bytes.ranges(of: $0.utf8) }.allSatisfy { use in
      name != "!" && bytes.dropFirst(use.upperBound).first.map(isWordByte) == true
        || harmless.contains { $0.contains(use.lowerBound) }
    }
  }
}
