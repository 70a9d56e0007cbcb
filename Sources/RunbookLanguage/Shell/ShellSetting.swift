/// The shell of code without a `#!` line, as `shell is` selects it.
///
/// It is lowered into each piece's interpreter and a preamble to the `shell` declarations.
enum ShellSetting: Sendable {
  case sh, bash, loginBash

  /// The runbook's choice, else the site's.
  init(_ files: [FileSyntax?]) {
    let declarations: [DeclarationSyntax] = files.compactMap(\.self).filter { $0.kind != .part }
      .flatMap(\.body.declarations)
    for case .shellSetting(let syntax) in declarations {
      self = syntax.name.literal == "sh" ? .sh : syntax.login == nil ? .bash : .loginBash
      return
    }
    self = .sh
  }

  var program: String { self == .sh ? "sh" : "bash" }

  var interpreter: String? {
    switch self {
    case .sh: nil
    case .bash: "bash -euo pipefail"
    case .loginBash: "env reprise_login=yes bash -euo pipefail"
    }
  }

  /// Code with its own `#!` line gets this too, so every shell must be able to parse and skip it.
  var preamble: String? {
    switch self {
    case .sh: nil
    case .bash: Self.strictSubstitutions
    case .loginBash: Self.profiles + "\n" + Self.strictSubstitutions
    }
  }

  /// Unlike `sh`, bash drops `-e` inside `$(…)`. The option that keeps it came with bash 4.4. An older one gets a trap before
  /// each command, which notes whether `-e` is on, and turns it on again in a new subshell.
  ///
  /// A subshell drops inherited traps when it sets one, so this one is set again first. Subshells inherit it only with `-T`,
  /// which would fire the author's own RETURN trap in every function.
  private static let strictSubstitutions: String = #"""
    case ${SHELLOPTS-} in *errexit*nounset*pipefail*) shopt -s inherit_errexit 2>/dev/null || { \#
    reprise_level=$BASH_SUBSHELL reprise_options=$- reprise_watch='{ reprise_last=$_; export -n reprise_last; \#
    case $BASH_SUBSHELL:$reprise_options in $reprise_level:*) ;; *e*) set -e ;; esac; \#
    reprise_level=$BASH_SUBSHELL reprise_options=$-; \#
    case $BASH_COMMAND in "set +o pipefail") ;; "set +"*e* | "set -"*" +e"*) reprise_options= ;; \#
    "set -e"*) reprise_options=e ;; "trap "*" RETURN"*) set +T ;; \#
    "trap "* | "command trap "*) trap "$reprise_watch" DEBUG ;; esac; \#
    : "$reprise_last"; } 2>/dev/null'; set -T; trap "$reprise_watch" DEBUG; } ;; esac
    """#

  /// Reads the files that `bash -l` reads. That option itself would let a profile print into outputs and
  /// files, overwrite inputs, or end the shell with status 0 before the code has run.
  private static let profiles: String = #"""
    if [ "${reprise_login-}" ]; then
      unset reprise_login
      _reprise_names=$(compgen -e)
      _reprise_restore=$(
        printf 'IFS=%q\n' "$IFS"
        printf '[ "$PWD" = %q ] || cd -- %q; set --' "$PWD" "$PWD"
        for _reprise_word in ${1+"$@"}; do printf ' %q' "$_reprise_word"; done
        echo
        for _reprise_word in $_reprise_names; do
          case $_reprise_word in ([[:lower:]]*) declare -p "$_reprise_word" ;; esac
        done
      )
      trap 'echo "a login profile ended the shell before the code ran" >&2; exit 126' EXIT
      enable -n exec
      set +eu +o pipefail
      {
        if [ -r /etc/profile ]; then . /etc/profile; fi
        if [ -r ~/.bash_profile ]; then . ~/.bash_profile
        elif [ -r ~/.bash_login ]; then . ~/.bash_login
        elif [ -r ~/.profile ]; then . ~/.profile
        fi
      } </dev/null >/dev/null
      trap - EXIT
      enable exec
      set -euo pipefail
      eval "$_reprise_restore"
    fi
    """#
}
