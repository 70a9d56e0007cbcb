# Lets the line edits of one file take turns, also among machines and users that share it. Needs files.sh, inode.sh, history.sh and
# write.sh before it.
#
# The lock is the symbolic link .reprise-lock.NAME beside the file, whose text names its holder: NFS creates a link atomically,
# while it keeps a `flock` of a directory to one machine. The caller has locked its store, so a link that names that store is from a
# killed action, and is taken over. So is one that names a process of this machine that has ended. Any other may be in use.
#
# It is taken on local disks too, since a host can't tell whether it serves the file to others. Where there are no such links, as
# on many SMB shares, the lock is a file with the same text. A link is safer: it never exists without its text.

# shellcheck disable=SC2154,SC2030,SC2031 # variables are shared with the other files

# Runs the function $1 in a subshell, while no other action edits the file _path.
reprise_in_turn() (
  _turn=${_parent%/}/.reprise-lock
  if [ "${#_name}" -le 200 ]; then _turn=$_turn.$_name; fi
  # Cloned machines may have the same name, and a reboot changes the place.
  read -r _turn_machine < /proc/sys/kernel/hostname || _turn_machine=unknown
  _turn_owner="${host-local} on $_turn_machine with $_store"
  reprise_find_turn_places
  read -r _turn_process _ < /proc/self/stat || _turn_process=0 _turn_space=unknown
  _turn_holder="$reprise_mark${reprise_tag-} of $_turn_owner (process $_turn_process in $_turn_space) ($_turn_place)"
  trap reprise_end_turn EXIT
  trap 'exit 143' HUP TERM
  reprise_await_turn
  ("$1")
  # Keeps the shell from replacing itself with the subshell.
  exit "$?"
)

# With one process, sets _turn_place and _edit_place to the places (history.sh) of the store and of the file's directory, and
# _turn_space to the namespace and boot in which our process id has its meaning.
reprise_find_turn_places() {
  _turn_place=unknown _edit_place='' _turn_space=unknown
  read -r _turn_boot 2> /dev/null < /proc/sys/kernel/random/boot_id || return 0
  # shellcheck disable=SC2046 # split on purpose
  set -- $(stat -L -c '%d %i' -- "$_store" "$_parent/." /proc/self/ns/pid 2> /dev/null)
  if [ "$#" -eq 6 ]; then _turn_place="$_turn_boot $1 $2" _edit_place="$_turn_boot $3 $4" _turn_space="pid:[$6] $_turn_boot"; fi
}

reprise_await_turn() {
  _waited=0 _waited_for=''
  # An append-only directory would keep the link for good. The edit refuses it.
  if [ -z "${_is_plain-}" ]; then
    reprise_read_attributes "$_parent/."
    case $_attributes in *a*) return 0 ;; esac
  fi
  until _error=$(LC_ALL=C ln -sT -- "$_turn_holder" "$_turn" 2>&1); do
    case $_error in
      *'File exists'* | *'lready exists'*) ;;
      *'not supported'* | *'not permitted'* | *'not implemented'*)
        if _error=$({ LC_ALL=C && set -C && printf '%s\n' "$_turn_holder" > "$_turn"; } 2>&1); then break; fi
        case $_error in *exist*) ;; *) return 0 ;; esac
        ;;
      # If the directory is missing or read-only, the edit reports that.
      *) return 0 ;;
    esac
    _holder=$(reprise_print_holder)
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
  _has_turn=yes
}

# Another user may swap the lock for a link to a private file, so only a holder's text is taken from a file.
reprise_print_holder() {
  readlink -- "$_turn" || { [ -f "$_turn" ] && grep -e ' of .* (process [0-9]* in ' -- "$_turn"; } || :
} 2> /dev/null

# Removes the link of _holder if its process has ended.
reprise_remove_dead_turn() {
  case $_turn_space in *unknown) return 1 ;; esac
  case $_holder in *" (process "*" in $_turn_space) ("*) _process=${_holder##*" (process "} ;; *) return 1 ;; esac
  case $(LC_ALL=C && kill -0 "${_process%% *}" 2>&1) in *'o such process'*) ;; *) return 1 ;; esac
  # Of two actions that have seen this, the second must not remove the link that the first has made since.
  (
    if command -v flock > /dev/null; then flock -n 6 || exit; fi
    [ "$(reprise_print_holder)" = "$_holder" ] && rm -f -- "$_turn"
  ) 6< "$_parent/."
}

reprise_end_turn() {
  if [ -n "${_has_turn-}" ] || [ "$(reprise_print_holder)" = "$_turn_holder" ]; then rm -f -- "$_turn"; fi
}
