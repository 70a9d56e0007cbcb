import Runbook
import RunbookSystem

/// Gets a host's configuration from `ssh -G`, and caches it.
///
/// An exact answer costs up to four processes per host. If no configuration file distinguishes hosts
/// (`UniformConfiguration`), one answer serves all. A class because connector threads share the cache.
final class OpenSSHConfigurationReader: Sendable {
  private let options: SSHOptions
  private let answers = SharedAnswers<[String], OpenSSHConfiguration>()
  private let isUniform: Bool

  init(options: SSHOptions) {
    self.options = options
    isUniform = UniformConfiguration.isUniform(configurationFile: options.configurationFile)
  }

  /// Called on a connector thread.
  func configuration(
    for host: Host, by deadline: Deadline
  ) throws(TransportError) -> OpenSSHConfiguration {
    let defaults = try read(["-F", "none", "--", Self.anyHost], for: host, by: deadline)
    var configuration = try resolve(host, by: deadline)
    configuration.customized = configuration.differences(from: defaults)
    return configuration
  }

  /// A name that no `Host` block is written for.
  private static let anyHost: String = "_"

  /// Applies the blocks for the host's name, and then those for its address.
  private func resolve(_ host: Host, by deadline: Deadline) throws(TransportError)
    -> OpenSSHConfiguration
  {
    var common = options.configurationFile.map { ["-F", $0] } ?? []
    func ask(_ destination: [String]) throws(TransportError) -> OpenSSHConfiguration {
      try read(common + destination, for: host, by: deadline)
    }
    if isUniform { return try ask(["--", Self.anyHost]) }
    // The inventory's user and port go on ssh's command line. There they override the configuration, and
    // `Match user` and the tokens in file names see them.
    if let user = host.user { common += ["-l", user] }
    if let port = host.port { common += ["-p", String(port)] }
    let byAddress = try ask(["--", host.address])
    guard host.name != host.address, Self.isHostName(host.name) else { return byAddress }

    let address = (byAddress["hostname"] ?? host.address).replacing("%", with: "%%")
    let pinned = ["-o", "HostName=\(address)"]
    let byName = try ask(pinned + ["--", host.name])
    if byName.differences(from: byAddress).isEmpty { return byAddress }
    let general = try ask(pinned + ["--", Self.anyHost])
    var ofName = byName.differences(from: general)
    if ofName.isEmpty { return byAddress }

    // These accumulate over blocks, and the two kinds of proxy exclude each other.
    ofName.subtract(["identityfile", "certificatefile", "sendenv"])
    let proxies: Set<String> = ["proxyjump", "proxycommand"]
    if !ofName.isDisjoint(with: proxies) { ofName.formUnion(proxies) }
    let ofAddress = byAddress.differences(from: general).subtracting(ofName)
    let isExempt =
      !ofAddress.isDisjoint(with: proxies) && proxies.allSatisfy { byAddress[$0] == nil }
    var destination = pinned + ofAddress.sorted().flatMap(byAddress.arguments)
    if isExempt { destination += ["-o", "ProxyCommand=none"] }
    destination += ["--", host.name]
    var merged = try ask(destination)
    merged.destination = destination
    return merged
  }

  /// `ssh` rejects other names, or finds a user in them, or passes them to a ProxyCommand's shell.
  private static func isHostName(_ name: String) -> Bool {
    !name.hasPrefix("-") && name.allSatisfy { $0.isLetter || $0.isNumber || "-._".contains($0) }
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
        remedy: "fix the configuration until `ssh -G \(host.address)` prints it")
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
