import Testing

@testable import RunbookCore
@testable import RunbookLanguage

/// The destination of a `download` may use every value that no host can choose.
@Suite struct DownloadPathTests {
  private func summaries(_ body: String) -> [String] {
    let download: String = #"step get on db { download "/dump" to "$host-$day" }"#
    let text: String = "runbook r {\n\(body.replacing("GET", with: download))\n}"
    let site: String = #"inventory "i.csv" hosts db where name != "" hosts one is "one""#
    return Compiler.compile(
      file: SourceFile(name: "r.runbook", text: text),
      site: SourceFile(name: "site.runbook", text: site),
      parts: { _ in SourceFile(name: "parts/p.runbook", text: "part p(day) { \(download) }") }
    ).diagnostics.map(\.summary)
  }

  @Test(arguments: [
    "step a { output day from `date +%F` } GET",
    "step a { run `date +%F` output day rollback `true` } GET",
    #"step a { ask day: string "Which day?" } GET"#,
    #"step a { output now from `date` } step b { output day from `echo "$now"` } GET"#,
    "step a { output days: list from `ls` } for day in days { GET }",
    #"step a { output now from `date` } use p(day: "on-$now")"#,
    #"use p(day: "of-$one")"#,
  ])
  func aLocalValueIsAccepted(_ body: String) {
    #expect(summaries(body) == [])
  }

  @Test(arguments: [
    "step a on one { output day from `date` } GET",
    #"step a on one { output now from `date` } step b { output day from `echo "$now"` } GET"#,
    #"step a on db { output now from `date` } step b { output day from `echo "$now_by_host"` } GET"#,
    #"""
    shell `said() { echo "$now"; }`
    step a on one { output now = "" from `date` } step b { output day from `said` } GET
    """#,
    "step a on one { output days: list from `ls` } for day in days { GET }",
    #"step a on one { output now from `date` } use p(day: "on-$now")"#,
  ])
  func aValueFromAHostIsRefused(_ body: String) {
    #expect(summaries(body) == ["`$day` could let a host choose a path on this machine"])
  }
}
