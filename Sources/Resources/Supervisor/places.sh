# shellcheck shell=sh
# shellcheck disable=SC2015,SC2034,SC2046,SC2086,SC3067
# Decides where a run keeps its state on a host. Part of supervisor.sh, whose rules apply, and of bring.sh.
#
# The base directory is normally in the home. If that is full, read-only or missing, it is reprise-state-UID in
# one of the fallback directories. State never moves: a run must always find its own claims.

_null=/dev/null
_home_base=${XDG_STATE_HOME:-${HOME:+$HOME/.local/state}}
_home_base=${_home_base:+$_home_base/reprise}
_fallbacks=${REPRISE_STATE_FALLBACKS-/var/tmp /tmp /run /dev/shm}

# _is_private DIRECTORY: anyone can create a name in a fallback directory.
_is_private() {
  [ -O "$1" ] || return 1
  case $(ls -ld -- "$1" 2>/dev/null) in drwx--[-S]---*) ;; *) false ;; esac
}

# _find_base FILE: sets _base to the base directory that has this file. Forks only if a fallback has it.
_find_base() {
  _base=$_home_base
  [ "$_base" ] && [ -s "$_base/$1" ] && return
  for _place in $_fallbacks; do
    for _base in "$_place"/reprise-state-*; do
      [ -s "$_base/$1" ] && _is_private "$_base" && return
    done
  done
  false
}

# _survey DIRECTORY: sets _umask, and _free to the KiB that are free there or `-`, with one fork.
_survey() {
  set -- $(umask; LC_ALL=C df -Pk "$1" 2>/dev/null)
  _umask=$1 _free=${12:--}
  case $_free in -[0-9]*) _free=0 ;; *[!0-9]*) _free=- ;; esac
}

# _choose_base RUN/HOST: creates the state directory in the first place with ample space, or else with some.
# On failure, _problem says what is wrong with the home.
_choose_base() {
  _problem='HOME is not set' _account=''
  for _least in 32768 1024 0; do
    _base=$_home_base
    if [ "$_base" ]; then
      _try_base "$1" && return
      _problem=${_text##*: }
    fi
    for _place in $_fallbacks; do
      [ -d "$_place" ] && [ -w "$_place" ] || continue
      _base=$_place/reprise-state-${_account:=$(id -u)}
      _try_base "$1" && return
    done
  done
  false
}

# _try_base RUN/HOST: creates the state directory in _base, if that has _least KiB free and accepts data.
# _topmost is the topmost directory that had to be made for the base. On failure, _text says why.
_try_base() {
  _topmost='' _text=$_base
  until [ -d "$_text" ] || [ "$_text" = "$_topmost" ] || [ ! "$_text" ]; do
    _topmost=$_text
    _text=${_text%/*}
  done
  _survey "${_text:-/}"
  [ "$_free" = - ] || [ "$_free" -ge "$_least" ] || return 1
  if [ "$_base" != "$_home_base" ]; then
    mkdir -m 700 -- "$_base" 2>/dev/null
    _is_private "$_base" || return 1
  fi
  if _text=$(umask 077; LC_ALL=C mkdir -p -- "$_base/$1/epochs" 2>&1); then
    # Check again: another run's clean-up may have removed the base while it was empty.
    [ "$_base" = "$_home_base" ] || _is_private "$_base" || return 1
    # df knows nothing of quotas.
    umask 077
    echo 2>/dev/null >"$_base/$1/writable" && return
    umask "$_umask"
    _text='no space left'
    rm -f -- "$_base/$1/writable" 2>/dev/null
  fi
  rmdir -- "$_base/$1/epochs" "$_base/$1" "$_base/${1%/*}" 2>/dev/null
  false
}

# Succeeds if a reboot empties _base.
_is_volatile() {
  case $_base in /tmp/*) return 0 ;; esac
  case $(stat -f -c %T "$_base" 2>/dev/null) in tmpfs | ramfs) ;; *) false ;; esac
}
