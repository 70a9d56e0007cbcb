import FoundationEssentials
import RunbookCore
import RunbookEngine
import RunbookSystem
import Synchronization

/// What was piped to `exec`. It may be a password, so it travels as a secret and is never stored: `resume` needs it again.
package struct PipedInput: Sendable {
  /// The generated runbook takes its secret from this variable, which is never set.
  package static let variable: String = "REPRISE_PIPED_INPUT"
  /// Precedes the base64 in the secret, so that no output of the command is masked by chance.
  package static let prefix: String = "piped:"
  private static let kept: Mutex<PipedInput?> = Mutex(nil)

  private let bytes: [UInt8]

  /// Reads standard input to its end, once. Nil if it is empty.
  package static func read() throws(CommandError) -> PipedInput? {
    if let input = kept.withLock({ $0 }) { return input }
    let bytes: [UInt8]? = StandardInput.bytes(limit: Limits.execInputBytes) {
      Output.error.write(
        "Waiting for the end of standard input; `exec --no-stdin` runs without it.\n")
    }
    guard let bytes else {
      throw .usage(
        "standard input has more than \(Limits.execInputBytes >> 10) KiB, or can't be read; nothing was run",
        help:
          "copy a large file with `upload` in a runbook; if the command needs no input, add --no-stdin"
      )
    }
    if bytes.isEmpty { return nil }
    let input: PipedInput = PipedInput(bytes: bytes)
    kept.withLock { $0 = input }
    return input
  }

  /// `SALT:CHECK`. Sixteen bits tell another input from this one, and are too few to find a password by.
  package func seal(salt: String = String(UInt64.random(in: .min ... .max), radix: 36)) -> String {
    salt + ":" + Array(SHA256.hash(Array(salt.utf8) + bytes).prefix(2)).hexadecimal
  }

  /// The value of the secret of a run whose input has this seal.
  static func secret(named name: String, sealed seal: String) throws(SecretProblem) -> [UInt8] {
    let remedy: String = "pipe the same input to this command, or redirect it from a file"
    let isGiven: Bool = kept.withLock { $0 != nil } || [.own, .unclear].contains(StandardInput.use)
    guard isGiven, let input = try? read() else {
      throw SecretProblem(
        name: name, reason: "what was piped to `exec` is not stored", remedy: remedy)
    }
    guard input.seal(salt: String(seal.prefix { $0 != ":" })) == seal else {
      throw SecretProblem(name: name, reason: "`exec` was given another input", remedy: remedy)
    }
    return Array((prefix + Data(input.bytes).base64EncodedString()).utf8)
  }
}
