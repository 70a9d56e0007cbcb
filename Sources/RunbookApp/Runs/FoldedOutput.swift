import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// What the hosts of an `exec` have printed. Hosts with the same exit status and the same bytes are shown once.
///
///     ── web-1, web-3 (2 hosts)
///     nginx 1.22.1
///     ── web-2: exit status 127
///     sh: nginx: not found
@MainActor package struct FoldedOutput {
  private struct Printed: Hashable {
    var head: [UInt8] = []
    /// Of all that follows the head, block by block.
    var digest: [UInt8] = []
    var isCut: Bool = false
  }

  private struct Result: Hashable {
    let streams: [Printed]
    /// Empty after a success.
    let ending: String
    /// Set if the journal lacks a part, so that nobody can tell whether another host printed the same.
    let incompleteHost: String?
  }

  private var results: [Result] = []
  private var hosts: [Result: [String]] = [:]
  private let run: String

  package init(_ state: RunState, in store: any RunStore) async throws(JournalError) {
    run = state.runID
    let tasks = Dictionary(grouping: state.tasks.values, by: \.id.host)
    for host in state.binding.hosts.map(\.name) {
      guard let task = tasks[host]?.first, let attempt = state.lastForwardAttempt(of: task),
        let end = attempt.end, let status = end.status
      else { continue }
      var streams: [Printed] = []
      for stream in OutputStream.allCases {
        streams.append(try await read(attempt.id, stream, store))
      }
      let ending =
        end.timedOut
        ? "timed out" : end.cancelled ? "cancelled" : status == 0 ? "" : "exit status \(status)"
      let result = Result(
        streams: streams, ending: ending,
        incompleteHost: streams.contains(where: \.isCut) ? host : nil)
      if hosts[result] == nil { results.append(result) }
      hosts[result, default: []].append(host)
    }
  }

  /// Failures come last, next to the closing lines.
  package func lines(_ commands: Commands) -> [Line] {
    (results.filter(\.ending.isEmpty) + results.filter { !$0.ending.isEmpty }).flatMap {
      result -> [Line] in
      let names = hosts[result] ?? []
      var heading = Line("── " + names.joined(separator: ", "), .strong)
      if names.count > 1 { heading.append(" (\(names.count) hosts)") }
      if !result.ending.isEmpty { heading.append(": " + result.ending, .bad) }
      let body = result.streams.filter { !$0.head.isEmpty }.flatMap {
        $0.head.dropLast($0.head.last == 0x0A ? 1 : 0).split(
          separator: 0x0A, omittingEmptySubsequences: false)
      }.map { Line("   " + Self.withTabStops($0)) }
      guard result.streams.contains(where: { $0.isCut || !$0.digest.isEmpty }) else {
        return [heading] + (body.isEmpty ? [Line("   (no output)", .quiet)] : body)
      }
      return [heading] + body
        + Line("   … incomplete:  ", .quiet).ending(with: commands.logs(run, "command@" + names[0]))
    }
  }

  private static func withTabStops(_ bytes: ArraySlice<UInt8>) -> String {
    let cells = bytes.split(separator: 0x09, omittingEmptySubsequences: false).map {
      Printable.line($0)
    }
    return cells.dropLast().map { $0 + String(repeating: " ", count: 8 - Printable.width($0) % 8) }
      .joined() + (cells.last ?? "")
  }

  private func read(_ key: AttemptKey, _ stream: OutputStream, _ store: any RunStore)
    async throws(JournalError) -> Printed
  {
    var (printed, position, pending) = (Printed(), OutputPosition(), [UInt8]()[...])
    var isOver = false
    while !isOver {
      let pieces = try await store.output(
        of: run, key: key, stream, from: position, limit: 256 << 10)
      for piece in pieces {
        if case .bytes(let bytes, _) = piece { pending += bytes } else { printed.isCut = true }
      }
      (position, isOver) = (pieces.last?.end ?? position, pieces.isEmpty)
      while pending.count >= (isOver ? 1 : Limits.execStreamBytes) {
        let block = Array(pending.prefix(Limits.execStreamBytes))
        pending = pending.dropFirst(block.count)
        if printed.head.isEmpty {
          printed.head = block
        } else {
          printed.digest = SHA256.hash(printed.digest + block)
        }
      }
    }
    return printed
  }
}
