import RunbookCore
import RunbookSystem

extension SSHOptions {
  /// The keys from the command line, or else the one from the inventory. A shared inventory may
  /// name a key that this operator lacks; then the usual keys apply.
  func identities(for host: Host) -> [String] {
    guard identities.isEmpty, let key = host.identityFile.map(OpenSSHConfiguration.expandTilde),
      SmallFile.exists(key)
    else { return identities }
    return [key]
  }
}
