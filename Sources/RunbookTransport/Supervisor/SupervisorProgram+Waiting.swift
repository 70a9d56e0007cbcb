import RunbookEngine

/// An early login gets the program at once, and the call of `_hello` only at its host's turn.
extension SupervisorProgram {
  /// Ends with the line `NONCE W`, after which the shell waits for the line of `resuming`.
  static func waiting(nonce: String) -> [UInt8] {
    sent(text + "\(freshness)\nprintf '%s W\\n' \(nonce);IFS= read -r p;eval \"$p\"\n".utf8, nonce)
  }

  /// The shell exits instead of calling `hello` if a new login could differ from its own.
  static func resuming(with hello: [UInt8], ageInSeconds: Int) -> [UInt8] {
    "_is_fresh \(ageInSeconds)||exit;".utf8 + hello
  }

  /// `_is_fresh SECONDS`: the shell has exactly the groups that its account has now, and none of the files that admit a
  /// login or set it up has changed for that long. The directories stand for files that are replaced or removed.
  private static let freshness: String = """
    _is_fresh() (
    exec 2>/dev/null
    _own=$(id -G) && _due=$(id -G "${LOGNAME:-$USER}") && _now=$(date +%s) || exit
    for _one in $_own; do case " $_due " in *" $_one "*) ;; *) exit 1 ;; esac; done
    for _one in $_due; do case " $_own " in *" $_one "*) ;; *) exit 1 ;; esac; done
    _times=$(stat -L -c %Z /etc /etc/environment /etc/profile /etc/*shrc /etc/default/locale /run/nologin \
    /etc/profile.d /etc/profile.d/* /etc/zsh/* /etc/pam.d/* /etc/security/* /etc/security/*.d/* /etc/ssh/* /etc/ssh/*.d/* \
    ~/.*shrc ~/.*env* ~/.*profile ~/.ssh/authorized_keys* ~/.ssh/environment ~/.ssh/rc)
    [ "$_times" ] || exit
    for _one in $_times; do [ "$_one" -lt "$((_now - $1))" ] || exit; done
    )
    """
}
