import Foundation
import GeneratedRuns
import RunbookCore

@testable import Harness

/// The hosts of an `EffectRunbook` as real files. Each site has some named `STEP-HOST-ITEM.KIND`, which every user may
/// write. A class, because it owns their directory.
final class LoopbackEffects: EffectVenue {
  let setting: EffectSetting
  private let engine: LoopbackEngine
  private let world: String
  private var said: [String] = []
  private var linesRead = 0

  init(_ runbook: EffectRunbook, on servers: [LoopbackSSHD]) throws {
    if runbook.steps.contains(where: { $0.has(.reboots) }) {
      throw TestFailure("that would reboot this machine")
    }
    engine = try LoopbackEngine(servers)
    world = try LoopbackSSHD.makeDirectory()
    chmod(world, 0o777)
    setting = EffectSetting(
      shell: Self.verbs(of: runbook, in: world), directory: world, ports: servers.map(\.port))
    try FileManager.default.createDirectory(
      atPath: engine.directory + "/parts", withIntermediateDirectories: false)
    try put("leader", "db1")
  }

  private static func verbs(of runbook: EffectRunbook, in world: String) -> String {
    let traits = runbook.steps.map { step in
      let forms = step.forms.map { "\($0)" }.sorted().joined(separator: " ")
      let applied = runbook.blocks.first { $0.contains { $0.id == step.id } }?
        .filter { $0.id == step.id || $0.has(.phaseApply) }
      return
        "\(step.id)) forms=' \(forms) ' fails=\(step.failure.action) sickens=\(step.failure.check) "
        + "loads='\((applied ?? []).map { "\($0.id)" }.joined(separator: " "))' ;;"
    }
    return """
      enter() {
        umask 0; cd '\(world)'; forms='' fails=0 sickens=0 loads=''
        case $2 in \(traits.joined(separator: " ")) esac
        where=$(printenv host || { is rolling && printenv g; } || echo local)
        site=$2-$where-$(printenv item || :)
        echo "$1 $2 on $where as $(id -un)" >> log
      }
      is() { case $forms in *" $1 "*) ;; *) return 1 ;; esac; }
      count() { echo >> "$1.count"; number=$(wc -l < "$1.count"); }
      now() { grep -hsvx start "$site.objects" "$site.value" "$site.file" || :; }
      leader() { cat '\(world)/leader'; }
      opened() { test -e '\(world)/open'; }
      ready() { enter ready "$1"; count "guard$1"; test "$number" != $((2 * sickens)); }
      make() {
        enter make "$1"; count "action$1"; name=$2
        if [ "$name" = new ]; then name=$(is secretOutput && echo secret || echo name)$number; fi
        echo "$name" >> "$site.attempted"
        if [ "$number" = "$fails" ] && is failsAtOnce; then return 1; fi
        if is catchesCancel; then trap 'exit 0' TERM; sleep 1 & wait; fi
        if is value; then echo "$name" > "$site.value"; else echo "$name $(id -u)" >> "$site.objects"; fi
        if is slow && ! is catchesCancel; then sleep 1; fi
        echo "$name"
        test "$number" != "$fails"
      }
      has() { enter has "$1"; now > "$site.seen"; grep -q "^${2#any}" "$site.seen"; }
      newest() { enter newest "$1"; awk 'END { if (!NR) exit 1; print $1 }' "$site.objects"; }
      get() { enter get "$1"; cat "$site.value" 2> /dev/null || echo start; }
      put() { enter put "$1"; echo "$2" > "$site.value"; }
      healthy() {
        enter healthy "$1"; count "check$1"
        if [ "$number" = "$sickens" ]; then return 1; fi
        now > "$site.checked"
        test -s "$site.checked" || is looks || is reconnects || is confirms
      }
      drop() {
        enter drop "$1"
        [ "$2" = none ] || grep -qx "$2" "$site.attempted" || : > "$site.wrong"
        left=$(now | grep -vx "$(echo "$2" | sed 's/none/.*/') $(id -u)" || :)
        printf '%s' "$left" | grep . > "$site.objects" || :
      }
      keep() { enter keep "$1"; exit "$3"; }
      tidy() { enter tidy "$1"; : > "$site.tidied"; }
      instead() { enter instead "$1"; : > "$site.replaced"; }
      reload() {
        enter reload "$1"
        for other in $loads; do
          enter load "$other"
          if is applyNeedsRoot && [ "$(id -u)" != 0 ] && [ ! -e rights ]; then return 1; fi
          now > "$site.loaded"
        done
      }
      """
  }

  func restore() async throws {
    try await engine.waitForScripts()
    for name in try FileManager.default.contentsOfDirectory(atPath: "/var/tmp")
    where name.hasPrefix("reprise-lock-") {
      let text = try? String(contentsOfFile: "/var/tmp/\(name)", encoding: .utf8)
      if text?.contains(world) == true {
        try FileManager.default.removeItem(atPath: "/var/tmp/\(name)")
      }
    }
    try await engine.restore()
    try FileManager.default.removeItem(atPath: world)
  }

  func state() async throws -> RunState? { engine.hasState ? try await engine.state() : nil }

  func perform(_ command: EffectCommand) async throws -> Bool {
    for (name, text) in command.runbook?.files(setting) ?? [:] { try engine.write(name, text) }
    guard let state = try await state() ?? command.runbook?.compile(setting),
      let opening = command.opening(in: state, at: Timestamp(milliseconds: 0))
    else { return false }
    // The program refuses an answer that it has already.
    let open = opening.state.index.steps.filter {
      opening.state.tasks[TaskID($0.path)]?.confirmedBy == nil
    }
    let arguments =
      command.arguments(answering: open.compactMap { $0.askedValue?.name })
      + (command.verb == .run ? ["--runbooks", engine.directory] : [])
    let events = try await engine.eventCount()
    let reply = try await engine.drive(
      arguments, crashAfter: command.killedAfter.map { events + opening.facts.count + $0 })
    if reply.isRefused { throw TestFailure("reprise \(command): \(reply.text)") }
    said = reply.text.split(separator: "\n").suffix(4).map { "| \($0)" }
    return true
  }

  func lose(_ host: String) { engine.lose(server: host == "db1" ? 0 : 1) }
  func elect(_ host: String) throws { try put("leader", host) }

  func calm() throws { try put("open", "") }

  func grantRights() throws { try put("rights", "") }

  func takeLog() -> [String] {
    let lines = text(of: "log").split(separator: "\n").map(String.init)
    defer { linesRead = lines.count }
    return lines.dropFirst(linesRead) + said
  }

  func aftermath() throws -> Aftermath {
    var aftermath = Aftermath()
    for name in try FileManager.default.contentsOfDirectory(atPath: world) {
      guard
        let (_, stem, step, host, item, kind) = name.wholeMatch(of: /((\d+)-(\w+)-(\w*))\.(\w+)/)?
          .output
      else { continue }
      let site = Site(
        step: Int(step) ?? 0, host: String(host), item: item.isEmpty ? nil : String(item))
      func lines(_ kinds: String...) -> [Substring] {
        kinds.flatMap { text(of: "\(stem).\($0)").split(separator: "\n") }.filter { $0 != "start" }
      }
      let now = lines("objects", "value", "file")
      if !now.isEmpty { aftermath.changed.insert(site) }
      // A rollback may have removed some objects since the check.
      if !Set(now).isSubset(of: lines("checked")) { aftermath.unchecked.insert(site) }
      if lines("file") != lines("loaded") { aftermath.unapplied.insert(site) }
      if kind == "replaced" { aftermath.replaced.insert(site) }
      if kind == "wrong" { aftermath.wrongUndos.insert(site) }
      if kind == "tidied" { aftermath.tidied.insert(site) }
    }
    return aftermath
  }

  private func text(of name: String) -> String {
    (try? String(contentsOfFile: "\(world)/\(name)", encoding: .utf8)) ?? ""
  }

  private func put(_ name: String, _ text: String) throws {
    try text.write(toFile: "\(world)/\(name)", atomically: true, encoding: .utf8)
  }
}
