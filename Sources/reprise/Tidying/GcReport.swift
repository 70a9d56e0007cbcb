import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// What `gc` says of one host: a JSON object for each entry, or a line for each verdict.
struct GcReport {
  struct Verdict: Hashable {
    let text: String
    let shown: ShownState
    /// Lines are in this order.
    let rank: Int
  }

  private struct Sum {
    var names: [String] = []
    var count: Int = 0
    var bytes: Int = 0
  }

  let host: String?
  let isJSON: Bool
  let isDryRun: Bool
  private var sums: [Verdict: Sum] = [:]

  private static let mostNames: Int = 8

  init(host: String?, isJSON: Bool, isDryRun: Bool) {
    (self.host, self.isJSON, self.isDryRun) = (host, isJSON, isDryRun)
  }

  var count: Int { sums.values.reduce(0) { $0 + $1.count } }

  @MainActor mutating func add(_ entry: RemoteState.Entry, _ verdict: Verdict) {
    var sum = sums[verdict] ?? Sum()
    if sum.count < Self.mostNames { sum.names.append(entry.path) }
    (sum.count, sum.bytes) = (sum.count + 1, sum.bytes + entry.bytes)
    sums[verdict] = sum
    guard isJSON else { return }
    Output.standard.writeJSON {
      $0.fields(
        ("host", host), ("directory", entry.path), ("bytes", entry.bytes),
        ("removable", verdict.shown == .done), ("removed", verdict.shown == .done && !isDryRun))
    }
  }

  var lines: [Line] {
    if isJSON { return [] }
    return sums.sorted { ($0.key.rank, $0.key.text) < ($1.key.rank, $1.key.text) }.map {
      verdict, sum in
      let rest = sum.count > sum.names.count ? ["\(sum.count - sum.names.count) more"] : []
      var line = Line()
      line.append(verdict.shown.glyph)
      line.append(" " + Words.host(host), .strong)
      line.append(
        "  \(verdict.text) \(Words.list(sum.names + rest, most: Self.mostNames + 1)) (\(Words.size(sum.bytes)))"
      )
      return line
    }
  }
}
