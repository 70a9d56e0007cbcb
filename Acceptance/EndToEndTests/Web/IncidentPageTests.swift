import Foundation
import Testing

@testable import Harness

/// A real browser behind Debian's nginx, with TLS, a port of its own and a sub-path.
@Suite("An incident on the page")
struct IncidentPageTests {
  @Test(.timeLimit(.minutes(5)), .inBrowser)
  func goesFromStartToRollbackWithoutAShell() async throws {
    let place = try Workplace()
    let proxy = try await ReverseProxy(in: place)
    func file(_ name: String) -> String? {
      try? String(contentsOfFile: "\(place.directory)/runbooks/\(name)", encoding: .utf8)
    }
    let browser = try await Browser()
    /// Every address on the page stays below the sub-path.
    func expectOwnAddresses() async throws {
      let foreign = try await browser.run(
        """
        return [...document.querySelectorAll('[href], [src], [action]')]
          .map(one => one.href ?? one.src ?? one.action)
          .filter(address => !address.startsWith('\(proxy.address)/'))
        """)
      #expect(foreign as? [String] == [])
    }
    let link = try await place.reprise("invite", "ada").text
    try await browser.open(link.trimmingCharacters(in: .whitespacesAndNewlines))
    try await expectOwnAddresses()

    try await browser.press("a[href$=start]")
    try await browser.press("a[href$=incident]")
    _ = try await browser.run("document.querySelector('[name=input-ticket]').value = 'OPS-7'")
    try await browser.press("[value=plan]")
    try await browser.see("would run")
    try await expectOwnAddresses()
    try await browser.press("[value=run]")

    try await browser.see("Restart the service for OPS-7?")
    try await browser.type("agreed with the team", into: "[name=comment]")
    try await browser.press(".yes")

    try await browser.see("the port is in use")
    try await browser.see("Retry and resume")
    try await browser.press("[data-decision=resume] button")

    try await browser.see("Accept as done")
    let doubt = try await browser.text(".card.doubt")
    #expect(doubt.contains("Migrate: unknown whether it completed"), "\(doubt)")
    #expect(doubt.contains("the process that watched it was killed"), "\(doubt)")
    try await expectOwnAddresses()
    try await browser.press("[data-decision=accept] button")

    try await browser.see("5 steps done")
    #expect(file("prepared") == "OPS-7\n" && file("migrated") == "once\n")
    try await browser.press("[data-decision=rollback] a")
    try await browser.see("Will be undone")
    #expect(try await browser.texts("#kept b") == ["Announce the work"])
    #expect(try await browser.texts("#undone b") == ["Migrate", "Restart", "Prepare"])
    #expect(file("prepared") != nil)
    try await browser.press(".confirmation button")

    try await browser.see("rolled back", in: ".sentence")
    #expect(file("prepared") == nil && file("migrated") == nil && file("tried") == nil)
    #expect(
      try await browser.decisions() == [
        "ada requested a rollback", "ada accepted as done migrate", "ada retried restart",
        "ada confirmed go: agreed with the team",
      ])
    try await browser.press(".tabs a[href$=history]")
    try await browser.see("run partly rolled back")
    try await expectOwnAddresses()
    #expect(try await browser.complaints() == [])
  }
}
