import RunbookCore
import RunbookEngine
import RunbookReport
import RunbookSystem

/// Gets a host's configuration from `ssh -G`, and caches it.
///
/// An exact answer costs a few processes per host. If no configuration file distinguishes hosts
/// (`UniformConfiguration`), one answer serves all. A class because connector threads share the cache.
final class OpenSSHConfigurationReader: Sendable {
  private typealias Answers = SharedAnswers<[String], OpenSSHConfiguration>

  private static let answersOfProcess: Answers = Answers()

  private let options: SSHOptions
  private let answers: Answers
  private let isUniform: Bool

  init(options: SSHOptions) {
    self.options = options
    answers = options.readsConfigurationOnce ? Self.answersOfProcess : Answers()
    isUniform = UniformConfiguration.isUniform(configurationFile: options.configurationFile)
  }

  /// Called on a connector thread.
  func configuration(
    for host: Host, by deadline: Deadline
  ) throws(TransportError) -> OpenSSHConfiguration {
    let defaults = try read(["-F", "none", "--", HostBlocks.anyHost], for: host, by: deadline)
    var configuration = try resolve(host, by: deadline)
    configuration.customized = configuration.differences(from: defaults)
    return configuration
  }

  private func resolve(_ host: Host, by deadline: Deadline) throws(TransportError)
    -> OpenSSHConfiguration
  {
    var common = options.configurationFile.map { ["-F", $0] } ?? []
    var own = (host.sshOptions ?? []).flatMap { ["-o", $0] }
    if isUniform, own.isEmpty {
      return try read(common + ["--", HostBlocks.anyHost], for: host, by: deadline)
    }
    // An open master for this address may have taken another route, to another machine.
    if host.proxy != nil { own += ["-o", "ControlPath=none"] }
    common += own
    // The inventory's user and port go on ssh's command line. There they override the configuration, and
    // `Match user` and the tokens in file names see them.
    if let user = host.user { common += ["-l", user] }
    if let port = host.port { common += ["-p", String(port)] }
    let blocks = HostBlocks(host: host, deadline: deadline) { destination throws(TransportError) in
      try self.read(common + destination, for: host, by: deadline)
    }
    var configuration = try blocks.configuration()
    if !own.isEmpty {
      configuration.destination = own + (configuration.destination ?? ["--", host.address])
    }
    return configuration
  }

  private func read(
    _ arguments: [String], for host: Host, by deadline: Deadline
  ) throws(TransportError) -> OpenSSHConfiguration {
    try answers.answer(arguments, by: deadline) { () throws(TransportError) in
      try run(["-G"] + arguments, for: host, by: deadline)
    }
  }

  private func run(
    _ arguments: [String], for host: Host, by deadline: Deadline
  ) throws(TransportError) -> OpenSSHConfiguration {
    let answer: Program
    do {
      answer = try Program.run("ssh", arguments, by: deadline)
    } catch {
      throw Self.failure(of: "ssh", error)
    }
    guard answer.exitStatus == 0 else {
      throw .refused(
        "the OpenSSH configuration can't be used for \(host.address): \(answer.errors.lastLine)",
        remedy: "fix the configuration until `ssh -G \(Commands.quoted(host.address))` prints it")
    }
    return OpenSSHConfiguration(lines: answer.lines)
  }

  static func failure(of program: String, _ failure: Program.Failure) -> TransportError {
    switch failure {
    case .notInstalled:
      .unsuitable(
        "\(program) is not installed on this machine",
        remedy: "install OpenSSH's client (Debian, Ubuntu: apt-get install openssh-client)")
    case .late: .unreachable("\(program) timed out")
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
