import ArgumentParser
import RunbookApp
import RunbookCore
import RunbookSystem
import RunbookTransport

extension SSHImplementation: ExpressibleByArgument {}

/// How hosts are reached.
struct HostOptions: ParsableArguments {
  @Option(help: ArgumentHelp("A private key to log in with; may be repeated.", valueName: "key"))
  var identity: [String] = []

  @Option(help: ArgumentHelp("Use this file instead of ~/.ssh/known_hosts.", valueName: "file"))
  var knownHosts: String?

  @Option(help: ArgumentHelp("The SSH client: auto, libssh2 or openssh.", valueName: "t"))
  var transport: SSHImplementation = .auto

  @Flag(help: "Accept and record the keys of new hosts; changed keys are still rejected.")
  var acceptNewHostKeys = false

  @Flag(help: "Ask once for the password that sudo needs for steps with `as`.")
  var askSudoPassword: Bool = false

  @Flag(help: "Log each host's requests and responses to standard error, with timestamps.")
  var verbose = false

  var access: HostAccess { HostAccess(transport: transport, ssh: ssh, verbose: verbose) }

  var ssh: SSHOptions {
    var options = SSHOptions(
      identities: identity, knownHostsFile: knownHosts, acceptNewHostKeys: acceptNewHostKeys)
    if let logins = Self.logins { options.concurrentLogins = logins }
    options.readsConfigurationOnce = true
    return options
  }

  /// Nil if the variable is not valid.
  private static var logins: Int? {
    guard let text = Terminal.environment("REPRISE_LOGINS") else { return Limits.logins }
    return Int(text).flatMap { (1...Limits.logins).contains($0) ? $0 : nil }
  }

  func validate() throws {
    if Self.logins == nil { throw ValidationError("REPRISE_LOGINS must be a number from 1 to \(Limits.logins)") }
  }

  /// These options as command-line words, which a later `resume` needs too.
  var flags: [String] {
    var words = identity.flatMap { ["--identity", $0] }
    if let knownHosts { words += ["--known-hosts", knownHosts] }
    if transport != .auto { words += ["--transport", transport.rawValue] }
    if askSudoPassword { words.append(SudoLogin.flag) }
    return words
  }

  /// `flags` with absolute paths. The run stores them, so that they need not be given again.
  var kept: [String] {
    var options = self
    options.identity = identity.map(Path.whole)
    options.knownHosts = knownHosts.map(Path.whole)
    return options.flags
  }

  /// Fills in options that were not given from the `words` stored with a run.
  func completed(by words: [String]) -> HostOptions {
    // Ignore stored options that don't parse: a newer reprise may have written them.
    guard let kept = try? HostOptions.parse(words) else { return self }
    var options = self
    if options.identity.isEmpty { options.identity = kept.identity }
    options.knownHosts = options.knownHosts ?? kept.knownHosts
    if options.transport == .auto { options.transport = kept.transport }
    if kept.askSudoPassword { options.askSudoPassword = true }
    return options
  }
}
