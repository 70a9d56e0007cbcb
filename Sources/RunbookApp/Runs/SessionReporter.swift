import Glibc
import RunbookCore
import RunbookEngine
import RunbookReport

/// Renders the `report` declarations of a run from what its journal holds.
package struct SessionReporter: Reporter {
  package let store: any RunStore

  package init(store: any RunStore) { self.store = store }

  package func render(_ report: ReportDeclaration, of state: RunState, last: Fact?) async -> String?
  {
    do throws(JournalError) {
      let facts = try await store.facts(of: state.runID, after: 0, limit: .max).map(\.fact)
      // A summary has no room for the course of events.
      let source: RunSource? =
        report.summary == nil ? try? await store.source(of: state.runID) : nil
      let evidence: RunEvidence? =
        report.summary == nil ? await store.wholeEvidence(of: state) : nil
      return MarkdownReport.render(
        report, of: state, facts: facts + [last].compactMap(\.self),
        began: source.map { ($0.plan, $0.binding) }, evidence: evidence,
        time: SessionReporter.local)
    } catch {
      return nil
    }
  }

  /// Formats a timestamp as local time with its zone.
  package static func local(_ time: Timestamp) -> String {
    var seconds = time.milliseconds / 1000
    var parts = tm()
    localtime_r(&seconds, &parts)
    var buffer = [CChar](repeating: 0, count: 64)
    let length = strftime(&buffer, buffer.count, "%Y-%m-%d %H:%M:%S %Z", &parts)
    return String(decoding: buffer.prefix(length).map { UInt8(bitPattern: $0) }, as: UTF8.self)
  }
}
