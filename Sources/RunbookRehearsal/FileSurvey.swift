import RunbookCore
import RunbookEngine
import RunbookReport

/// Finds the files of a test host that changed between two snapshots.
package struct FileSurvey: Sendable {
  package struct Change: Hashable, Sendable {
    /// `new`, `changed` or `gone`.
    package var what: String
    package var path: String
    /// When it was changed last, by the clock of the host.
    package var time: Timestamp
  }

  private let host: HostInquiry
  private let values: [String: String]
  private static let limit = 600_000

  /// - Parameters:
  ///   - name: names the file lists, which stay on the host until `forget`.
  ///   - places: the directories to scan.
  package init(_ host: HostInquiry, name: String, places: [String]) {
    self.host = host
    values = ["reprise_survey": name, "reprise_places": places.joined(separator: " ")]
  }

  /// Takes a snapshot of the files and stores it under `number`.
  ///
  /// - Returns: the time of the host.
  package func look(_ number: Int) async throws(TransportError) -> Timestamp {
    let said = try await ask("reprise_look", ["reprise_look": String(number)])
    return Timestamp(milliseconds: Int(said.last ?? "") ?? 0)
  }

  /// - Parameter timed: the snapshot that supplies the times of the changes.
  package func changes(
    from first: Int, to last: Int, timed: Int
  ) async throws(TransportError) -> [Change] {
    let looks = [
      "reprise_from": String(first), "reprise_to": String(last), "reprise_when": String(timed),
    ]
    return try await ask("reprise_compare", looks).compactMap { line in
      let words = line.split(separator: "\t", maxSplits: 2, omittingEmptySubsequences: false)
      guard words.count == 3 else { return nil }
      return Change(
        what: String(words[0]), path: String(words[2]),
        time: Timestamp(milliseconds: Int(words[1]) ?? 0))
    }
  }

  package func forget() async throws(TransportError) { _ = try await ask("reprise_forget", [:]) }

  private func ask(
    _ call: String, _ more: [String: String]
  ) async throws(TransportError) -> [Substring] {
    let text = String(decoding: HostScripts.survey, as: UTF8.self) + call
    let probe = Exchange.Probe(
      stage: .require, index: 0, script: Exchange.Script(text: text), limit: Self.limit)
    let key = call + more.sorted { $0.key < $1.key }.map { "-" + $0.value }.joined()
    let reply = try await host.ask(
      Exchange(key: key, items: [.probe(probe)], environment: values.merging(more) { $1 }))
    let answer = reply.answers.last
    guard reply.end.verdict == .complete, let answer else {
      let said = (answer?.text ?? []) + (answer?.errorText ?? [])
      throw .unsuitable(
        "its files can't be compared: "
          + Printable.text(String(decoding: said, as: UTF8.self).trimmed),
        remedy: "a test host needs GNU find and sha256sum")
    }
    return String(decoding: answer.text, as: UTF8.self).split(separator: "\n")
  }
}
