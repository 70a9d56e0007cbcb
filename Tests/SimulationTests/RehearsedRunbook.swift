import Foundation
import RunbookSystem
import Testing

@testable import RunbookCore
@testable import RunbookLanguage
@testable import RunbookRehearsal

/// A runbook of this repository with its tests, as `reprise test` reads them.
struct RehearsedRunbook: CustomTestStringConvertible {
  let directory: String
  let name: String

  static let root = URL(filePath: #filePath).deletingLastPathComponent().appending(path: "../..")
    .standardized

  /// Every directory in or below `runbooks` that has a site file.
  private static let directories =
    (FileManager.default.subpaths(atPath: root.appending(path: "runbooks").path) ?? [])
    .map { "runbooks/" + $0 }.filter { $0.hasSuffix("/site.runbook") }
    .map { String($0.dropLast("/site.runbook".count)) }.sorted()

  private static let found = directories.flatMap { directory in
    let files = try? FileManager.default.contentsOfDirectory(
      atPath: root.appending(path: directory).path)
    return (files ?? []).filter { $0.hasSuffix(".runbook") && $0 != "site.runbook" }.sorted()
      .map { RehearsedRunbook(directory: directory, name: String($0.dropLast(".runbook".count))) }
  }

  /// Interrupting these at every event takes too long for `make test-all`.
  static let long = found.filter { $0.directory == "runbooks/patroni" }
  static let all = found.filter { runbook in !long.contains { $0.directory == runbook.directory } }

  /// The small ones, for what is planted into each of their steps; `make soak` takes all.
  static let isSoak = ProcessInfo.processInfo.environment["REPRISE_SOAK"] != nil
  static let some = all.filter {
    isSoak
      || [
        "hello", "precheck", "validate", "canary", "migrate", "offboard", "rolling-restart",
        "rotate-certificate", "playbook",
      ].contains($0.name)
  }

  var testDescription: String { "\(directory)/\(name)" }

  private func read(_ path: String) -> SourceFile? {
    let file = Self.root.appending(path: directory).appending(path: path).path
    return FileManager.default.contents(atPath: file).map {
      SourceFile(name: path, bytes: Array($0))
    }
  }

  func plan() throws -> Plan {
    guard let file = read(name + ".runbook") else { throw Missing(what: name) }
    let result = Compiler.compile(
      file: file, site: read("site.runbook"), parts: { read("parts/\($0).runbook") },
      texts: { read($0) },
      entries: {
        try? FileManager.default.contentsOfDirectory(atPath: "\(Self.root.path)/\(directory)/\($0)")
      }, outlines: Jinja.outline)
    guard let plan = result.plan else {
      throw Missing(what: DiagnosticRenderer.render(result.diagnostics))
    }
    return plan
  }

  /// Its tests, each bound to the hosts of the example inventory.
  func rehearsals(_ plan: Plan) throws -> [Rehearsal] {
    var inventory: Inventory?
    let own = read("tests/\(name).test").flatMap { TestCompiler.inventory(of: $0) }
    if !plan.groups.isEmpty, let declared = plan.inventory,
      // The first site's own inventory is not in the repository.
      let file = read(own.map { "tests/" + $0 } ?? declared.path) ?? read("servers.tsv")
    {
      inventory = Inventory.parse(file, declaration: declared).inventory
    }
    var tests = [TestCase(name: "as-it-stands", origin: plan.origin)]
    if let file = read("tests/\(name).test") {
      let hosts = inventory?.rows.map(\.host.name) ?? []
      let (found, mistakes) = TestCompiler.compile(file, for: plan, hosts: hosts)
      if !mistakes.isEmpty { throw Missing(what: DiagnosticRenderer.render(mistakes)) }
      tests = found
    }
    return try tests.map { test in
      let (binding, found) = Binder.bind(plan, inventory: inventory, inputs: test.inputs)
      guard let binding else { throw Missing(what: DiagnosticRenderer.render(found)) }
      return Rehearsal(test, plan, binding)
    }
  }

  struct Missing: Error, CustomStringConvertible {
    var what: String
    var description: String { what }
  }
}

extension Plan {
  /// The same plan with one step changed: a fault that somebody might make.
  func changing(_ path: StepPath, _ change: (inout Step) -> Void) -> Plan {
    mapSteps { step in
      var step = step
      if step.path == path { change(&step) }
      return step
    }
  }
}
