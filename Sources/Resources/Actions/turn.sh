# Lets the line edits of one file take turns, also among machines and users that share it. Needs files.sh, history.sh and write.sh
# before it.
#
# The lock is the symbolic link .reprise-lock.NAME beside the file, whose text names its holder: NFS creates a link atomically,
# while it keeps a `flock` of a directory to one machine. The caller has locked its store, so a link that names that store is from a
# killed action, and is taken over. So is one that names a process of this machine that has ended. Any other may be in use.

# shellcheck disable=SC2154,SC2030,SC2031 # variables are shared with the other files

# Runs the function $1 in a subshell, while no other action edits the file _path.
reprise_in_turn() (
  _turn=${_parent%/}/.reprise-lock
  if [ "${#_name}" -le 200 ]; then _turn=$_turn.$_name; fi
  # Cloned machines may have the same name, and a reboot changes the place.
  read -r _turn_machine < /proc/sys/kernel/hostname || _turn_machine=unknown
  _turn_owner="${host-local} on $_turn_machine with $_store"
  _turn_place=$(_directory=$_store && reprise_find_place && echo "$_place")
  # A process id has its meaning in one boot and one namespace.
  _turn_space=$(readlink /proc/self/ns/pid 2> /dev/null) && _turn_space="$_turn_space ${_turn_place%% *}" || _turn_space=unknown
  read -r _turn_process _ < /proc/self/stat || _turn_process=0 _turn_space=unknown
  _turn_holder="$reprise_mark${reprise_tag-} of $_turn_owner (process $_turn_process in $_turn_space) ($_turn_place)"
  trap reprise_end_turn EXIT
  trap 'exit 143' HUP TERM
  reprise_await_turn
  ("$1")
  # Keeps the shell from replacing itself with the subshell.
  exit "$?"
)

reprise_await_turn() {
  # An append-only directory would keep the link for good. The edit refuses it.
  _turn_flags=$(lsattr -d -- "$_parent/." 2> /dev/null) || :
  case ${_turn_flags%% *} in *a*) return 0 ;; esac
  _waited=0 _waited_for=''
  until _error=$(LC_ALL=C ln -sT -- "$_turn_holder" "$_turn" 2>&1); do
    # If the directory is missing or read-only, the edit reports that.
    case $_error in *'File exists'* | *'lready exists'*) ;; *) return 0 ;; esac
    _holder=$(readlink -- "$_turn") || _holder=
    case $_holder in
      "$reprise_mark${reprise_tag-} of "* | *" of $_turn_owner ("* | *" (${_turn_place#unknown})") rm -f -- "$_turn" && continue ;;
    esac
    if reprise_remove_dead_turn 2> /dev/null; then continue; fi
    if [ "$_holder" != "$_waited_for" ]; then _waited=0 _waited_for=$_holder; fi
    if [ "$_waited" -ge 600 ]; then
      echo "$_path has been locked for a minute by ${_holder:-an unknown holder}. If that action was killed, resume it or" \
        "remove the lock: rm $_directory/${_turn##*/}" >&2
      exit 1
    fi
    if sleep 0.1 2> /dev/null; then _waited=$((_waited + 1)); else sleep 1 && _waited=$((_waited + 10)); fi
  done
}

# Removes the link of _holder if its process has ended.
reprise_remove_dead_turn() {
  case $_turn_space in *unknown) return 1 ;; esac
  case $_holder in *" (process "*" in $_turn_space) ("*) _process=${_holder##*" (process "} ;; *) return 1 ;; esac
  case $(LC_ALL=C && kill -0 "${_process%% *}" 2>&1) in *'o such process'*) ;; *) return 1 ;; esac
  # Of two actions that have seen this, the second must not remove the link that the first has made since.
  (
    if command -v flock > /dev/null; then flock -n 6 || exit; fi
    [ "$(readlink -- "$_turn")" = "$_holder" ] && rm -f -- "$_turn"
  ) 6< "$_parent/."
}

reprise_end_turn() {
  if [ "$(readlink -- "$_turn")" = "$_turn_holder" ]; then rm -f -- "$_turn"; fi
}
