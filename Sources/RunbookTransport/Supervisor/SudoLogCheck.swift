import RunbookCore
import RunbookEngine

/// Ends an exchange before its secrets reach a sudo that would log them.
///
/// The rules of sudoers are hard to read from outside, so this tries sudo itself. To log a command's input, sudo puts a
/// pipe in the place of the `/dev/null` that it is given. To log subcommands, it traces the command or preloads a library.
enum SudoLogCheck {
  private static let question: String = """
    [ ! -p /dev/stdin ]||exit 3;[ ! "${SUDO_INTERCEPT_FD-}" ]||exit 4;\
    ! grep -q "^TracerPid:.[1-9]" /proc/self/status||exit 4
    """

  /// Only the JSON format has the environment of a subcommand. A list that needs a password is not known.
  private static let hasHarmlessFormat: String = """
    _sl=$(sudo -n -l 2>/dev/null </dev/null)&&case $_sl in *log_subcmds*log_format=json*|*log_format=json*log_subcmds*)false;;esac
    """

  /// The start of the exchange's `&&` list. A wrapper remembers in `_ul` the users for whom it has found no log.
  static func items(for exchange: Exchange) -> [UInt8] {
    guard let user = exchange.user, exchange.scripts.contains(where: { !$0.secrets.isEmpty }) else {
      return []
    }
    let mark: String = String(decoding: ShellWord.quote("/\(user)/"), as: UTF8.self)
    return Array(
      """
      case ${_ul-} in *\(mark)*);;*)_su '\(question)';case $? in \
      0)_ul=${_ul-}\(mark);;\
      3)_u 'sudo: log_input would record the secrets of this step';;\
      4)\(hasHarmlessFormat)||_u 'sudo: log_subcmds may record the secrets of this step';;\
      esac;;esac&&
      """.utf8)
  }
}
