# shellcheck shell=sh
# Puts the copy of a `shell NAME from directory` on a host. The supervisor's loop runs this in a subshell, in the state
# directory, with a function _write_files that fills the working directory.
#
# Other users can't enter the state directory, so the copies of a run are in a holder outside it, which they can pass
# through but not list. The file `code` names the holder.

# _install MARK: afterwards HOLDER/MARK has the files, or does not exist.
_install() {
  # After a reboot or a cleaner has removed the holder, anyone may have taken its name.
  if read -r _holder <code && [ -d "$_holder" ] && [ -O "$_holder" ] && [ ! -L "$_holder" ]; then
    _copy_to "$_holder/$1"
    return
  fi
  for _parent in ${REPRISE_STATE_FALLBACKS-/var/tmp /tmp /run /dev/shm}; do
    # The path goes unquoted to the shell behind sudo.
    case $_parent in [!/]* | *[!0-9A-Za-z/._-]*) continue ;; esac
    _holder=$(mktemp -d "$_parent/reprise-code.XXXXXXXXXX") || continue
    printf '%s\n' "$_holder" >code && chmod 711 "$_holder" && _copy_to "$_holder/$1" && return
    rm -rf "$_holder" code
  done
}

# A copy that is intact stays, since actions of an earlier link may be using it.
_copy_to() {
  _new=$1.$$
  rm -rf "$_new"
  if ! (umask 022 && mkdir "$_new" && cd "$_new" && _write_files); then
    rm -rf "$_new"
    [ -d "$1" ]
  elif [ -d "$1" ] && [ "$(_checksums "$1")" = "$(_checksums "$_new")" ]; then
    rm -rf "$_new"
  else
    [ ! -e "$1" ] || mv "$1" "$_new.old" || return
    mv "$_new" "$1" || return
    rm -rf "$_new.old" || :
  fi
}

_checksums() {
  cd "$1" && find . -name __pycache__ -prune -o -type f -exec cksum {} + | sort
}
