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
  /// The host's turn waits for it, so it starts only two programs: `/proc/self` has the time at which `stat` ran.
  private static let freshness: String = """
    _own=$(id -G)
    _is_fresh() {
    _due=$(id -G "${LOGNAME:-$USER}") || return
    for _one in $_own; do case " $_due " in *" $_one "*) ;; *) return 1 ;; esac; done
    for _one in $_due; do case " $_own " in *" $_one "*) ;; *) return 1 ;; esac; done
    set -- "$1" $(stat -L -c %Z /proc/self /etc /etc/environment /etc/profile /etc/*shrc /etc/default/locale \
    /run/nologin /etc/profile.d /etc/profile.d/* /etc/zsh/* /etc/pam.d/* /etc/security/* /etc/security/*.d/* \
    /etc/ssh/* /etc/ssh/*.d/* ~/.*shrc ~/.*env* ~/.*profile ~/.ssh/authorized_keys* ~/.ssh/environment ~/.ssh/rc)
    [ $# -gt 2 ] && [ -e /proc/self ] || return
    _since=$(($2 - $1))
    shift 2
    for _one; do [ "$_one" -lt "$_since" ] || return; done
    } 2>/dev/null
    """
}
