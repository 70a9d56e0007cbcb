import RunbookCore

/// Renders the document of a `report` declaration.
package protocol Reporter: Sendable {
  /// The text of the report. All events are journaled by now, except the final one if it is passed as `last`.
  func render(_ report: ReportDeclaration, of state: RunState, last: Fact?) async -> String?
}

/// Writes the runbook's reports whenever the run ends or stops, after any rollback. They are never rolled back.
final class ReportWriter {
  /// Total milliseconds to wait for silent hosts. Once these are used up, each further host gets one second.
  private static let patience: Int = 20_000
  /// The maximum size of a report in bytes: it must fit in one environment variable.
  private static let longest: Int = 90 << 10

  private let reporter: (any Reporter)?
  private let context: DriverContext
  private let run: RunRecorder
  private let secrets: SecretKeeper
  private let hosts: HostConnections
  private let inquiries: InquiryTracker

  init(
    _ context: DriverContext, _ run: RunRecorder, _ secrets: SecretKeeper, _ hosts: HostConnections,
    _ inquiries: InquiryTracker, reporter: (any Reporter)?
  ) {
    self.context = context
    self.run = run
    self.secrets = secrets
    self.hosts = hosts
    self.inquiries = inquiries
    self.reporter = reporter
  }

  nonisolated(nonsending) func write(after end: DriveEnd, last: Fact? = nil) async {
    guard let reporter, !run.state.plan.reports.isEmpty, run.state.description != nil else {
      return
    }
    switch end {
    // Another run holds the lock, or the journal failed: this run has nothing to report.
    case .stopped(.lockHeld), .journalFailed: return
    case .ended, .stopped: break
    }
    func targets(_ report: ReportDeclaration) -> [Target] {
      report.group.map { run.state.members(of: $0, at: nil).map(Target.host) } ?? [.local]
    }
    await hosts.connectOnce(to: Set(run.state.plan.reports.flatMap(targets)))
    var patience = Self.patience
    for report in run.state.plan.reports {
      guard let text = await reporter.render(report, of: run.state, last: last) else { continue }
      for host in targets(report) { await write(report, text, on: host, &patience) }
    }
  }

  /// - Parameter patience: milliseconds that are left for hosts that do not answer.
  private nonisolated(nonsending) func write(
    _ report: ReportDeclaration, _ text: String, on host: Target, _ patience: inout Int
  ) async {
    let path =
      run.state.plan.environments.isEmpty
      ? "" : run.state.text(report.path, for: TaskID("", on: host), environment: 0)
    let place = host.name ?? "this machine"
    guard let link = hosts[host] else {
      return context.observe(
        .notice("the report \(path) was not written: \(place) can't be reached"))
    }
    let inquiry = HostInquiry(
      link: link, clock: context.clock,
      reports: { [context] in
        await context.mailbox.takeAll().compactMap { input in
          if case .report(host, _, let report) = input { report } else { nil }
        }
      },
      wake: { [context] in context.requestTurn() })
    let exchange = Exchange(
      key: inquiries.nextKey("r"),
      items: [
        .probe(
          Exchange.Probe(
            stage: .require, index: 0, script: ActionScript.report, limit: Self.patience))
      ],
      environment: [
        "reprise_report_path": path, "reprise_report_section": report.section ?? "",
        "reprise_report": shortened(secrets.vault.redactor.redact(text)),
      ])
    let since = context.clock.now()
    let reply = try? await inquiry.ask(exchange, within: max(1000, patience))
    let verdict = reply?.end.verdict
    if verdict == nil {
      patience -= min(patience, context.clock.now().milliseconds - since.milliseconds)
    }
    // The script prints the absolute path; a relative path starts in the home directory.
    let said = reply?.answers.last.map { String(decoding: $0.text, as: UTF8.self) } ?? ""
    let whole = said.split(separator: "\n").first.map(String.init) ?? ""
    context.observe(
      .notice(
        verdict == .complete
          ? "the report is \(whole.hasPrefix("/") ? whole : path) on \(place)"
          : "the report \(path) was not written on \(place): "
            + reason(verdict, reply?.answers.last)))
  }

  private func reason(_ verdict: ExchangeEnd.Verdict?, _ answer: ProbeAnswer?) -> String {
    switch verdict {
    case nil: "no response"
    case .notStarted(let reason)?: reason
    case _?:
      answer?.errorText.split(separator: UInt8(ascii: "\n")).first
        .map { secrets.vault.redactor.redact(String(decoding: $0, as: UTF8.self)) }
        ?? "the location is not writable"
    }
  }

  private func shortened(_ text: String) -> String {
    guard text.utf8.count > Self.longest else { return text }
    // Cut at a line end. If that is inside a fenced block of host output, close the fence.
    let head = text.utf8.prefix(Self.longest)
    var lines = String(decoding: head, as: UTF8.self).split(
      separator: "\n", omittingEmptySubsequences: false
    ).dropLast()
    var open: Substring?
    for line in lines {
      let fence = line.drop { $0 == " " }
      guard fence.hasPrefix("```") else { continue }
      if open == nil {
        open = line.prefix { $0 == " " || $0 == "`" }
      } else if open == line {
        open = nil
      }
    }
    if let open { lines.append(open) }
    if lines.last(where: { $0.hasPrefix("<") })?.hasPrefix("<details>") ?? false {
      lines += ["", "</details>"]
    }
    return lines.joined(separator: "\n")
      + "\n\n[…] `reprise report \(run.state.description?.id ?? "")`\n"
  }
}
