import FoundationEssentials
import RunbookCore
import RunbookEngine
import RunbookSystem

/// Identifies what a preview was about: the compiled runbook, its inputs, its hosts and the files that it uploads.
package struct PreviewDigest: Hashable, Sendable, CustomStringConvertible {
  package let description: String

  /// The checksums of the files that the runbook uploads. One that is missing may be made by an earlier step.
  package static func uploads(of plan: Plan, _ binding: Binding) async -> [String: String] {
    let directory = Path.absolute(Path.directory(of: plan.origin.file))
    let paths = RunState(plan: plan, binding: binding).uploadedPaths(from: directory)
    return await LocalFileReading().checksums(of: paths).filter { !$1.isEmpty }
  }

  package init(of plan: Plan, _ binding: Binding) async throws(CommandError) {
    try self.init(of: plan, binding, uploads: await Self.uploads(of: plan, binding))
  }

  package init(of plan: Plan, _ binding: Binding, uploads: [String: String]) throws(CommandError) {
    let encoder = JSONEncoder()
    encoder.outputFormatting = .sortedKeys
    do {
      let parts = try [encoder.encode(plan), encoder.encode(binding), encoder.encode(uploads)]
      let bytes = [UInt8](parts.joined())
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
