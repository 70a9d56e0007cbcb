import RunbookCore
import RunbookEngine

/// Ends an exchange before its secrets reach a sudo that would log them.
///
/// The rules of sudoers are hard to read from outside, so this tries sudo itself. To log a stream, sudo puts a pipe in the
/// place of the `/dev/null` that it is given. To see subcommands, it traces the command or preloads a library.
enum SudoLogCheck {
  private static let ofInput: String = "[ ! -p /dev/stdin ]||exit 3;"
  private static let ofOutput: String = "[ ! -p /dev/stdout ]||exit 5;"
  private static let ofSubcommands: String =
    #"[ ! "${SUDO_INTERCEPT_FD-}" ]&&! grep -q "^TracerPid:.[1-9]" /proc/self/status||exit 4"#

  /// Only the JSON format has the environment of a subcommand. A list that needs a password is not known.
  private static let hasHarmlessFormat: String =
    "_sl=$(sudo -n -l 2>/dev/null </dev/null)&&case $_sl in *log_format=json*)false;;esac"

  /// The start of the exchange's `&&` list. A wrapper remembers in `_ul` what it has found to be unlogged.
  static func items(for exchange: Exchange) -> [UInt8] {
    guard let user = exchange.user, exchange.scripts.contains(where: { !$0.secrets.isEmpty }) else {
      return []
    }
    let prints: Bool = printsSecret(exchange)
    let mark: String = String(
      decoding: ShellWord.quote("/\(user)\(prints ? ">" : "")/"), as: UTF8.self)
    return Array(
      """
      case ${_ul-} in *\(mark)*);;*)_su '\(ofInput + (prints ? ofOutput : "") + ofSubcommands)';case $? in \
      0)_ul=${_ul-}\(mark);;\
      3)_u 'sudo: log_input would record the secrets of this step';;\
      4)\(hasHarmlessFormat)||_u 'sudo: a log of subcommands may record the secrets of this step';;\
      5)_u 'sudo: log_output would record the secrets of this step';;\
      esac;;esac&&
      """.utf8)
  }

  /// A secret output is printed to be read, and a file with a secret to be previewed.
  private static func printsSecret(_ exchange: Exchange) -> Bool {
    exchange.environment["reprise_context"] != nil
      || exchange.items.contains { item in
        guard case .probe(let probe) = item else { return false }
        return probe.stage == .output && !probe.script.secrets.isEmpty
      }
  }
}
