# Lets the line edits of one file take turns, also among machines and users that share it. Needs files.sh, history.sh and write.sh
# before it.
#
# The lock is the symbolic link .reprise-lock.NAME beside the file, whose text names its holder: NFS creates a link atomically,
# while it keeps a `flock` of a directory to one machine. The caller has locked its store, so a link that names that store is from a
# killed action, and is taken over. Any other may be in use.

# shellcheck disable=SC2154,SC2030,SC2031 # variables are shared with the other files

# Runs the function $1 in a subshell, while no other action edits the file _path.
reprise_in_turn() (
  _turn=${_parent%/}/.reprise-lock
  if [ "${#_name}" -le 200 ]; then _turn=$_turn.$_name; fi
  # Cloned machines may have the same name, and a reboot changes the place.
  _turn_owner="${host-local} on $(uname -n) with $_store"
  _turn_place=$(_directory=$_store && reprise_find_place && echo "$_place")
  _turn_holder="$reprise_mark${reprise_tag-} of $_turn_owner ($_turn_place)"
  trap reprise_end_turn EXIT
  trap 'exit 143' HUP TERM
  reprise_await_turn
  ("$1")
  # Keeps the shell from replacing itself with the subshell.
  exit "$?"
)

reprise_await_turn() {
  _waited=0 _waited_for=''
  until _error=$(LC_ALL=C ln -sT -- "$_turn_holder" "$_turn" 2>&1); do
    # If the directory is missing or read-only, the edit reports that.
    case $_error in *'File exists'* | *'lready exists'*) ;; *) return 0 ;; esac
    _holder=$(readlink -- "$_turn") || _holder=
    case $_holder in
      "$reprise_mark${reprise_tag-} of "* | *" of $_turn_owner ("* | *" (${_turn_place#unknown})") rm -f -- "$_turn" && continue ;;
    esac
    if [ "$_holder" != "$_waited_for" ]; then _waited=0 _waited_for=$_holder; fi
    if [ "$_waited" -ge 600 ]; then
      echo "$_path has been locked for a minute by ${_holder:-an unknown holder}. If that action was killed, resume it or" \
        "remove the lock: rm $_directory/${_turn##*/}" >&2
      exit 1
    fi
    if sleep 0.1 2> /dev/null; then _waited=$((_waited + 1)); else sleep 1 && _waited=$((_waited + 10)); fi
  done
}

reprise_end_turn() {
  if [ "$(readlink -- "$_turn")" = "$_turn_holder" ]; then rm -f -- "$_turn"; fi
}
