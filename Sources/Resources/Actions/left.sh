# Lists and removes what runs left on a host: state directories, and backups of replaced files.
# Needs files.sh before it.
#
# In:  reprise_names   the entries to remove or to ask about, one per line
#      reprise_after   the entry after which a listing continues. An answer is limited to 64 KiB, so it is one page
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

reprise_find_directories() { find "$1/" -mindepth 1 -maxdepth 1 -type d 2> /dev/null || :; }

# Prints the first $1 lines that sort after $2 and could name something of ours.
reprise_next_page() {
  _after=$2 LC_ALL=C awk '/^[0-9A-Za-z_=.~\/-]+$/ && length($0) <= 200 && $0 "" > ENVIRON["_after"] ""' |
    LC_ALL=C sort -u | head -n "$1"
}

# NAME<tab>KIB of the next state directories, and then the last NAME alone.
reprise_list_left() {
  _page=$(reprise_each_base reprise_find_in_base | sed 's|.*/||; /^kept-files$/d' | reprise_next_page 1000 "${reprise_after-}" | head -c 40000 && echo .)
  _page=${_page%"$_newline"*}
  case $_page in . | '') return 0 ;; esac
  reprise_each_base reprise_list_base
  printf '%s\n' "${_page##*"$_newline"}"
}

reprise_find_in_base() { reprise_find_directories "$reprise_base"; }

reprise_list_base() {
  # shellcheck disable=SC2086 # a name is one word
  (cd -- "$reprise_base" && du -sk -- $_page) 2> /dev/null | awk '{ print $2 "\t" $1 }'
}

# The names of the state directories in which an action, or a process that outlived its timeout, is still running.
reprise_list_running() { reprise_each_base reprise_list_running_in_base; }

reprise_list_running_in_base() (
  cd -- "$reprise_base" 2> /dev/null || exit 0
  # shellcheck disable=SC2086 # a name is one word
  if [ -n "${reprise_names-}" ]; then set -- $reprise_names; else set -- *; fi
  for _run in "$@"; do
    if reprise_is_at_work "./$_run"; then printf '%s\t0\n' "$_run"; fi
  done
)

# Reads the claims in the run's directory $1, and the notes of survivors beside them (supervisor.sh).
reprise_is_at_work() {
  for _claim in "$1"/*/*.[cw]; do
    # Until there is a claim, the wrapper may be asking `require` or `unless`, and then starts the action.
    case $_claim in *.w) if [ -e "${_claim%w}c" ]; then continue; fi ;; esac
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
  set --
  for name in $reprise_names; do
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
    set -- "$@" "${reprise_base:?}/$name"
  done
  if [ "$#" -gt 0 ]; then rm -rf -- "$@"; fi
}

# Prints a tab-separated line for each of the next backups of this user: RUN/KEY, MARK, KIB, `old` or nothing, and PLACE.
# PLACE is empty for a step that created a new file and so has no backup. RUN/KEY alone says that the listing is
# complete up to there.
reprise_list_kept() {
  _after=${reprise_after-}
  _page=$(reprise_each_store reprise_find_in_store | sed 's|.*/||; s|$|/|' | reprise_next_page 300 "${_after%%/*}")
  # No key sorts after `~`.
  for _listed in $({
    for _run in $_page; do echo "$_run~"; done
    reprise_each_store reprise_find_keys
  } | reprise_next_page 1000 "$_after"); do
    case $_listed in *\~) ;; *) reprise_each_store reprise_list_store ;; esac
    printf '%s\n' "$_listed"
  done | head -c 60000
}

reprise_find_in_store() { if reprise_is_own "$_store"; then reprise_find_directories "$_store"; fi; }

reprise_find_keys() {
  reprise_is_own "$_store" || return 0
  for _run in $_page; do
    for _kept in "$_store/$_run"*; do printf '%s\n' "${_kept#"$_store/"}"; done
  done
}

reprise_list_store() {
  _kept=$_store/$_listed
  reprise_is_own "$_store" && [ -f "$_kept/mark" ] || return 0
  _old=old
  if [ "$reprise_days" -gt 0 ]; then
    _old=$(find "$_kept" -prune -mtime "+$((reprise_days - 1))" | sed 's/.*/old/')
  fi
  _mark=$(cat -- "$_kept/mark")
  set --
  # What a rollback has set aside comes first, since the listing of a large directory may be cut.
  for _place in "$_kept"/replaced*/* "$_kept"/replaced*/.[!.]* "$_kept/was"/* "$_kept/was"/.[!.]*; do
    if [ ! -e "$_place" ] && [ ! -L "$_place" ]; then continue; fi
    set -- listed
    reprise_word 1 "$(du -sk -- "$_place")"
    reprise_tell_kept "$_word" "$_place"
  done
  if [ "$#" -gt 0 ]; then return 0; fi
  if [ -f "$_kept/spare" ]; then reprise_tell_kept 0 "$(cat -- "$_kept/spare")"; else reprise_tell_kept 0 ''; fi
}

# Makes a record for each copy of a backup (history.sh) whose record has gone with an earlier container.
reprise_note_spares() {
  reprise_list_volumes
  printf '%s' "$_volumes" | while IFS= read -r _volume; do
    if reprise_is_own "$_volume/.reprise-kept-$reprise_uid" && reprise_is_sheltered "$_volume"; then continue; fi
    find "$_volume" -xdev -type f \( -name '.reprise-*.old' -o -name '.reprise-*.old.absent' \) 2> /dev/null || :
  done | while IFS= read -r _spare; do
    _run=${_spare##*/.reprise-}
    _run=${_run%%.*}
    _run=${_run%-t[0-9]*_*}
    case $_run in '' | *[!0-9a-z-]*) continue ;; esac
    reprise_find_store make
    if grep -qxF -- "$_spare" "$_store/$_run"/*/spare 2> /dev/null; then continue; fi
    reprise_digest_lines "$_run" "$_spare"
    _kept=$_store/$_run/spare-$_digest
    reprise_make_private "$_kept"
    printf '%s\n' "$_spare" > "$_kept/spare"
    echo spare > "$_kept/mark"
  done
}

reprise_tell_kept() {
  printf '%s\t%s\t%s\t%s\t%s\n' "$_listed" "$_mark" "$1" "$_old" "$2"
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
  reprise_drop_spare "$_kept"
  if [ -d "$_kept/was" ]; then : > "$_kept/purged"; fi
  rm -rf -- "$_kept/was" "$_kept/edited" "$_kept"/replaced*
}

# Deletes the whole backup directory, for a run that will never be rolled back.
reprise_drop_kept() {
  reprise_drop_spare "$_kept"
  rm -rf -- "$_kept"
}
