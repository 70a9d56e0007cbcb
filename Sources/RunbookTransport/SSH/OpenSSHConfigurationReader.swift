import Runbook
import RunbookSystem

/// Gets a host's configuration from `ssh -G`, and caches it.
///
/// An exact answer costs one process per host. If no configuration file distinguishes hosts
/// (`UniformConfiguration`), one answer serves all. A class because connector threads share the cache.
final class OpenSSHConfigurationReader: Sendable {
  private struct Question: Hashable, Sendable {
    var address: String
    var user: String?
    var port: Int?
  }

  private let options: SSHOptions
  private let answers = SharedAnswers<Question, OpenSSHConfiguration>()
  private let isUniform: Bool

  init(options: SSHOptions) {
    self.options = options
    isUniform = UniformConfiguration.isUniform(configurationFile: options.configurationFile)
  }

  /// Called on a connector thread.
  func configuration(
    for host: Host, by deadline: Deadline
  ) throws(TransportError) -> OpenSSHConfiguration {
    // The inventory's user and port go on ssh's command line. There they override the configuration, and
    // `Match user` and the tokens in file names see them.
    let asked = Question(address: host.address, user: host.user, port: host.port)
    let key = isUniform ? Question(address: "", user: nil, port: nil) : asked
    return try answers.answer(key, by: deadline) { () throws(TransportError) in
      try ask(host, by: deadline)
    }
  }

  private func ask(_ host: Host, by deadline: Deadline) throws(TransportError)
    -> OpenSSHConfiguration
  {
    var arguments = ["-G"]
    if let file = options.configurationFile { arguments += ["-F", file] }
    if !isUniform {
      if let user = host.user { arguments += ["-l", user] }
      if let port = host.port { arguments += ["-p", String(port)] }
    }
    arguments += ["--", host.address]
    let answer: Program
    do {
      answer = try Program.run("ssh", arguments, by: deadline)
    } catch {
      throw Self.failure(of: "ssh", error)
    }
    guard answer.exitStatus == 0 else {
      throw .refused(
        "the OpenSSH configuration can't be used for \(host.address): \(answer.errors.lastLine)",
        remedy: "mend the configuration until `ssh -G \(host.address)` prints it")
    }
    return OpenSSHConfiguration(lines: answer.lines)
  }

  static func failure(of program: String, _ failure: Program.Failure) -> TransportError {
    switch failure {
    case .notInstalled:
      .unsuitable(
        "\(program) is not installed on this machine",
        remedy: "install OpenSSH's client (Debian, Ubuntu: apt-get install openssh-client)")
    case .late: .unreachable("\(program) did not end in time")
    case .reason(let reason): .unreachable(reason)
    }
  }
}

extension String {
  /// The last non-blank line, for an error's reason.
  var lastLine: String {
    let lines = split(whereSeparator: \.isNewline).map { String($0) }
    return lines.last { $0.contains { !$0.isWhitespace } } ?? "no reason given"
  }
}
