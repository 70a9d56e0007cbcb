import Foundation

@testable import Harness

/// One host behind a real sshd, where the login is an ordinary user with real sudo (Fixtures/sudo/host).
extension Site {
  static let sudoPassword = #"it's a $ecret \ %s"#
  static let canIsolateSudo = getuid() == 0 && system("unshare --mount true 2>/dev/null") == 0
  static let hasSudoRS = system("sudo -V 2>&1 | grep -q sudo-rs") == 0

  /// sudo-rs has none of the settings that the tests vary.
  static func isUnderstood(_ sudoers: String) -> Bool {
    !hasSudoRS || !sudoers.contains("Defaults")
  }

  /// - Parameters:
  ///   - setUp: shell code, run in the host's directory.
  ///   - body: gets the site and the host's directory.
  static func withSudo(
    _ sudoers: String = "ada ALL=(ALL) ALL", setUp: String = ":",
    _ body: (Site, String) async throws -> Void
  ) async throws {
    let script = Repository.endToEndTests + "/Fixtures/sudo/host"
    let host = try LoopbackSSHD.makeDirectory()
    defer {
      _ = try? SpawnedProcess.shell("umount -l home var-tmp shm", in: host)
      try? FileManager.default.removeItem(atPath: host)
    }
    try await SpawnedProcess.run(script, ["create", host, sudoPassword], log: "/dev/null")
    let logging = hasSudoRS ? "" : "Defaults !syslog,iolog_dir=\(host)/io,!compress_io\n"
    try "\(logging)Defaults use_pty\n\(sudoers)\n"
      .write(toFile: host + "/sudoers", atomically: true, encoding: .utf8)
    try await run(hosts: 1, configuration: ["ForceCommand \(script) login \(host)"]) { site in
      try site.shell("cd \(host); \(setUp)")
      try await body(site, host)
    }
  }

  /// Writes the runbook `work`, with the group `all`.
  func writeWork(_ body: String) throws {
    try write(
      "runbooks/work.runbook",
      "runbook work {\ninventory \"servers.tsv\"\nhosts all is \"h1\"\n\(body)\n}\n")
  }
}

extension RepriseProcess {
  func kill(onceExists path: String) async throws {
    await waitUntil(.seconds(60)) { access(path, F_OK) == 0 || !isRunning }
    if isRunning { kill() }
    let result = try await wait()
    guard access(path, F_OK) == 0 else { throw TestFailure("no \(path): \(result.bothStreams)") }
  }
}

extension RepriseProcess.Result {
  var bothStreams: String { text + errorText }
}
