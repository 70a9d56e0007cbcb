# Lists and removes what runs left on a host: state directories, and backups of replaced files.
# Needs files.sh before it.
#
# In:  reprise_names   the entries to remove, one per line
#      reprise_days    the age in days from which a backup counts as old

# Runs the command for each directory that holds state (places.sh), named in reprise_base.
reprise_each_base() {
  reprise_base=${XDG_STATE_HOME:-${HOME-}/.local/state}/reprise
  if [ -d "$reprise_base" ]; then "$@"; fi
  for _fallback in ${REPRISE_STATE_FALLBACKS-/var/tmp /tmp /run /dev/shm}; do
    reprise_base=$_fallback/reprise-state-$reprise_uid
    if reprise_is_own "$reprise_base"; then "$@"; fi
  done
}

# NAME<tab>KIB of each state directory.
reprise_list_left() { reprise_each_base reprise_list_base; }

reprise_list_base() {
  # One process for all of them: there may be thousands.
  find "$reprise_base/" -mindepth 1 -maxdepth 1 -type d ! -name kept-files -exec du -sk {} + 2> /dev/null |
    awk '{ size = $1; sub(/.*\//, ""); print $0 "\t" size }'
}

# The names of the state directories in which an action, or a process that outlived its timeout, is still running.
reprise_list_running() { reprise_each_base reprise_list_running_in_base; }

reprise_list_running_in_base() {
  for _run in "$reprise_base"/*/; do
    _run=${_run%/}
    if reprise_is_at_work "$_run"; then printf '%s\t0\n' "${_run##*/}"; fi
  done
}

# Reads the claims in the run's directory $1, and the notes of survivors beside them (supervisor.sh).
reprise_is_at_work() {
  for _claim in "$1"/*/*.c; do
    { read -r _status && read -r _pid _start _ _ _wrapper _; } 2> /dev/null < "$_claim" || continue
    [ -z "$_status" ] || continue
    if reprise_is_alive "$_pid.$_start" || reprise_is_alive "$_wrapper"; then return 0; fi
  done
  for _claim in "$1"/*/*.c+*; do
    if reprise_is_alive "${_claim##*+}"; then return 0; fi
  done
  return 1
}

# Whether the process PID.START exists and is no zombie. Without /proc, only its id can be checked.
reprise_is_alive() {
  case ${1%%.*} in '' | 1 | *[!0-9]*) return 1 ;; esac
  if [ ! -r /proc/self/stat ]; then
    ps -p "${1%%.*}" > /dev/null 2>&1
    return
  fi
  IFS= read -r _stat 2> /dev/null < "/proc/${1%%.*}/stat" || return 1
  case ${_stat##*") "} in [ZX]*) return 1 ;; esac
  reprise_word 20 "${_stat##*") "}"
  [ "$_word" = "${1#*.}" ]
}

reprise_remove_left() { reprise_each_base reprise_remove_from_base; }

reprise_remove_from_base() {
  printf '%s\n' "$reprise_names" | while IFS= read -r name; do
    case $name in
      '' | kept-files | *[!0-9A-Za-z_=-]*) continue ;;
    esac
    if reprise_is_at_work "$reprise_base/$name"; then continue; fi
    # The copies of directories are elsewhere (directory.sh).
    for _note in "$reprise_base/$name"/*/code; do
      if [ -f "$_note" ] && read -r _holder < "$_note"; then
        case $_holder in /*/reprise-code.*) rm -rf -- "$_holder" || : ;; esac
      fi
    done
    rm -rf -- "${reprise_base:?}/$name"
  done
}

# Prints a tab-separated line for each backup of this user: RUN/KEY, MARK, KIB, `old` or nothing, and PLACE.
# PLACE is empty for a step that created a new file and so has no backup.
reprise_list_kept() { reprise_each_store reprise_list_store; }

reprise_list_store() {
  reprise_is_own "$_store" || return 0
  for _kept in "$_store"/*/*/; do
    _kept=${_kept%/}
    if [ ! -f "$_kept/mark" ]; then continue; fi
    _old=old
    if [ "$reprise_days" -gt 0 ]; then
      _old=$(find "$_kept" -prune -mtime "+$((reprise_days - 1))" | sed 's/.*/old/')
    fi
    _count=0
    for _place in "$_kept/was"/* "$_kept/was"/.[!.]* "$_kept"/replaced*/* "$_kept"/replaced*/.[!.]*; do
      if [ ! -e "$_place" ] && [ ! -L "$_place" ]; then continue; fi
      _count=1
      reprise_tell_kept "$(du -sk -- "$_place" | awk '{ print $1 }')" "$_place"
    done
    if [ "$_count" -eq 0 ]; then reprise_tell_kept 0 ''; fi
  done
}

reprise_tell_kept() {
  printf '%s\t%s\t%s\t%s\t%s\n' "${_kept#"$_store/"}" "$(cat -- "$_kept/mark")" "$1" "$_old" "$2"
}

# reprise_each_kept DO: for each RUN/KEY in reprise_names, with its directory in _kept.
reprise_each_kept() { reprise_each_store reprise_each_in_store "$1"; }

reprise_each_in_store() {
  reprise_is_own "$_store" || return 0
  for _name in $reprise_names; do
    case $_name in
      *[!0-9A-Za-z_=/-]* | /* | */ | */*/*) continue ;;
    esac
    _kept=$_store/$_name
    "$1"
    reprise_tidy_kept
  done
}

# Deletes the backup files and leaves a marker, so that a later rollback can't claim to have restored them.
reprise_purge_kept() {
  if [ -d "$_kept/was" ]; then : > "$_kept/purged"; fi
  rm -rf -- "$_kept/was" "$_kept"/replaced*
}

# Deletes the whole backup directory, for a run that will never be rolled back.
reprise_drop_kept() { rm -rf -- "$_kept"; }
