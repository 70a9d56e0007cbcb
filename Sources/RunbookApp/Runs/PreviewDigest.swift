import FoundationEssentials
import Runbook
import RunbookSystem

/// Identifies what a preview was about: the compiled runbook, its inputs and its hosts.
package struct PreviewDigest: Hashable, Sendable, CustomStringConvertible {
  package let description: String

  package init(of plan: Plan, _ binding: Binding) throws(CommandError) {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .sortedKeys
    do {
      let bytes = try [UInt8](encoder.encode(plan)) + [UInt8](encoder.encode(binding))
      description = SHA256.hash(bytes).prefix(16).hexadecimal
    } catch {
      throw CommandError(error)
    }
  }

  /// Parses a `description`.
  package init?(argument: String) {
    guard argument.utf8.count == 32, argument.utf8.allSatisfy("0123456789abcdef".utf8.contains)
    else { return nil }
    description = argument
  }
}
