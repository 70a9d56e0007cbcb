import Foundation

extension LoopbackSSHD {
  /// Whether a server can get password files of its own, in a mount namespace.
  package static let canHavePasswords: Bool =
    getuid() == 0 && (try? SpawnedProcess.shell("unshare -m true"))?.status == 0

  /// Restarts the server with its own /etc/shadow and PAM stack. The caller ends the returned process.
  package func restart(withPassword password: String) async throws -> SpawnedProcess {
    stop()
    unlink(directory + "/pid")
    let script = """
      echo "root:$(openssl passwd -6 "$PASSWORD"):20000:0:99999:7:::" >shadow
      mkdir pam.d
      printf '%s\\n' 'auth required pam_unix.so nodelay' 'account required pam_permit.so' \
        'session required pam_permit.so' >pam.d/sshd
      mount --bind shadow /etc/shadow
      mount --bind pam.d /etc/pam.d
      exec /usr/sbin/sshd -D -e -f "$PWD/sshd_config"
      """
    let server = try SpawnedProcess(
      "/usr/bin/unshare", ["-m", "sh", "-ec", script], log: log, directory: directory,
      environment: ["PATH": "/usr/bin:/bin", "PASSWORD": password])
    guard await waitUntil(.seconds(30), { access(directory + "/pid", F_OK) == 0 }) else {
      server.end()
      throw TestFailure(try String(contentsOfFile: log, encoding: .utf8))
    }
    return server
  }
}
