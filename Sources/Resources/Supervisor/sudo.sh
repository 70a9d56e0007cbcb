# shellcheck shell=sh
# shellcheck disable=SC2015,SC2030,SC2031,SC2034,SC2086,SC2154
# Runs scripts as another user. Part of supervisor.sh, whose rules apply here too.
#
# Frames set _pw, the password, and _no, which means that this host has rejected it.

# _with_password COMMAND…: runs COMMAND with _ask naming a pipe that holds the password, or empty if there is
# none. That name is sudo's prompt, which it passes to its askpass program (_install_askpass).
# The pipe can be read only once, which denies sudo its retries, and it is not the command's standard input.
_with_password() {
  _ask=''
  if [ ! "$_pw" ] || [ "$_no" ]; then
    "$@"
    return
  fi
  printf '%s\n' "$_pw" | {
    _on_signals "$_held"
    exec 8<&0 </dev/null 3>&- 5<&- 6>&- 7>&-
    _stat self
    _ask=/proc/$_pid/fd/8
    export SUDO_ASKPASS=/bin/cat
    [ ! -e "ask.$_link" ] || SUDO_ASKPASS=$PWD/ask.$_link
    "$@"
    # Keeps the shell from replacing itself with COMMAND.
    exit "$?"
  }
}

# sudo-rs puts words around the prompt, so this program finds the pipe's name among them. Where it can't be written
# or executed (noexec), `cat` takes its place, which is enough for the original sudo.
# shellcheck disable=SC2016
_install_askpass() {
  printf '%s\n' '#!/bin/sh' 'p=${1#*/proc/}' 'exec cat "/proc/${p%%/*}/fd/8"' >"ask.$_link" && chmod 700 "ask.$_link" &&
    [ "$(echo . | "./ask.$_link" /proc/self/ 8<&0)" = . ] || rm -f "ask.$_link"
} 2>/dev/null

# _sudo CODE: for _with_password. sudo must not read our frames.
_sudo() {
  set -- -u "$_user" -- /bin/sh -c "$1"
  if [ "$_ask" ]; then set -- -A -k -p "$_ask" "$@"; else set -- -n "$@"; fi
  (LC_ALL=C exec sudo "$@") </dev/null
}

# _su CODE: runs CODE through the same sudo as the action. Frames use it too.
_su() { _with_password _sudo "$1" >/dev/null 2>&1; }

# The loop tries the password before its first use for _user, so that parallel steps can't each fail a login.
_verify_password() {
  [ "$_user" ] && [ "$_pw" ] && [ ! "$_no" ] || return 0
  case $_verified in *"/$_user/"*) return 0 ;; esac
  [ "$_verified" ] || _install_askpass
  _verified=$_verified/$_user/
  _try_password
  [ ! "$_no" ] || echo _no=1 2>/dev/null >&3
}

_try_password() {
  case $(_with_password _log_in 2>&1) in
    *'incorrect password'* | *'uthentication failed'*) _reject_password ;;
    # These failures come after sudo has accepted the password.
    *'unable to change '* | *'unable to execute '* | *'No space left'*) ;;
    *' is not allowed to '* | *' not in the sudoers '* | *' may not run '* | *"m afraid I can"*) ;;
    # sudoers can reword the message for a wrong password.
    *"$_nonce") _reject_password ;;
  esac
}

# Prints the nonce if sudo took the password and then failed.
_log_in() { _sudo : || read -r _text <&8 || echo "$_nonce"; }

_reject_password() {
  _no=1
  printf '\n%s W\n' "$_nonce" >&2
}

# _run_as_user CLAIM STREAMS: for _with_password. The shell behind sudo reads two lines: `_yo`, which prepares
# the script, and, immediately before it runs the script, a second one. So if either is still in the pipe
# afterwards, the script never started, whatever the exit status. The file named by _unread records that.
# Long code travels between the two lines, at the end of `_yo`.
_run_as_user() {
  {
    exec 5<&- 6>&- 7>&- 8<&-
    printf ': %s;%s\n: %s\n' "$_nonce" "$_yo" "$_nonce"
    [ "$_input" = /dev/null ] || cat "$_input"
  } | {
    _on_signals "$_held"
    exec 5<&- 6>&- 7>&- 8<&-
    (
      _on_signals -
      exec $_setsid $_shell -eu "./$_prologue" "$1" "$_wrapper$_streams" "$_boot" \
        "$_umask" '' "$_user" '' "$_cd" "$_ask" >>"$2.o" 2>>"$2.e"
    )
    _take_code $?
    # If sudo was killed, its child may still be reading.
    [ "$_code" -gt 128 ] || ! _has_unread_line || _create "$_unread"
    exit "$_code"
  }
}

_has_unread_line() {
  if [ "$_input" = /dev/null ]; then
    read -r _text
  else
    [ "$(head -c $((${#_nonce} + 2)))" = ": $_nonce" ]
  fi
} 2>/dev/null

# Sets _reason to why sudo did not start the script. SudoAdvice has remedies for the common reasons.
_explain_sudo() {
  _reason='' _more=$(head -c 4096 "$_complained" 2>/dev/null)
  case $_more in
    *' is not allowed to '* | *' not in the sudoers '* | *' may not run '* | *"m afraid I can"*)
      _reason="sudo: not allowed to run /bin/sh as $_user"
      ;;
    *'incorrect password'*) _reject_password ;;
    *'[sudo: /proc/'*) _reason='sudo: the askpass program could not be executed' ;;
    # The password may have changed since it was verified, and sudo may not speak English.
    *) [ ! "$_pw" ] || [ "$_no" ] || _try_password ;;
  esac
  case $_no$_more in 1*password* | 1*uthentication*) _reason='sudo: incorrect password' ;; esac
  case $_more in *'unable to resolve host'*"$_n"*) _more=${_more#*"$_n"} ;; esac
  [ "$_reason" ] || _reason=$(printf %.200s "${_more%%"$_n"*}")
  [ "$_reason" ] || _reason="sudo exited with status $_code"
}
