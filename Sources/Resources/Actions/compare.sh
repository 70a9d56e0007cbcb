# Finds the versions of a written file that no step of the run has left. Changes nothing. Needs files.sh, inode.sh,
# history.sh and write.sh before it, and undo.sh and merge.sh.
#
# In:  reprise_idle   the periods in which the step's `apply`, or other steps that are being undone, may have changed
#                     the file, each as FROM:TO in milliseconds ago; empty if there were none
#      reprise_staying   those in which steps with `no rollback` ran
#      reprise_foreign   for a retry: how many milliseconds ago the last attempt ended, if it ran as another user
#
# The entry points print which backups are gone and what someone else has changed, and then exit with 1.

# shellcheck disable=SC2154,SC2034 # variables are shared with the other files

# Sets _path, _name and _directory to the file that was written, even if a link on its path has changed.
reprise_written() {
  _path=$(cat -- "$_kept/path")
  reprise_walk "${_path%/*}/."
  _name=${_path##*/}
  _directory=$_real
  reprise_pin_target
}

# Follows the history from the record _kept to the present. Sets
#   _now     to the file's state
#   _void    if the record's change is not in the file: it was interrupted, or has been reverted
#   _later   to the keys of other tasks' line edits that followed
#   _passed  to those keys and, in order among them, the keys of later records whose change is not in the file
#   _cover   to the key of the first other task that has replaced the whole file since; the history ends there
#   _gaps    to the keys of the records that found a version which no step had left, and `now` if the present one is such
reprise_trace() {
  _void='' _later='' _passed='' _cover='' _gaps='' _last=$_key
  reprise_read_state "$_file"
  _now=$_state
  # A record of version 1.1 is older than any in the log.
  if [ "${_key%-*}" = "$reprise_key" ]; then reprise_read_history "$_key"; else reprise_read_history ''; fi
  for _next in $_history now; do
    _state=$_now
    if [ "$_next" != now ]; then IFS= read -r _state < "${_kept%/*}/$_next/before" || :; fi
    reprise_follow "${_kept%/*}/$_last"
    if [ -n "$_void$_cover" ]; then return 0; fi
    _last=$_next
  done
}

# Takes in that _next found the state _state after the change of the record $1.
reprise_follow() {
  _is_gap=
  reprise_has_line "$1/left" "$_state" || _is_gap=yes
  if { [ -n "$_is_gap" ] || [ -e "$1/void" ]; } && reprise_was_before "$1"; then
    # An interrupted rollback may have given that state to the next record, but not yet to the file.
    if [ "$1" = "$_kept" ] && { [ "$_next" = now ] || [ ! -e "$1/undoing" ]; }; then _void=yes; fi
    if [ "$1" != "$_kept" ]; then _passed="$_passed $_last"; fi
    return 0
  fi
  if [ "$1" != "$_kept" ] && [ -n "$_is_gap" ] && [ -e "$1/void" ]; then
    _passed="$_passed $_last"
  elif [ "$1" != "$_kept" ] && [ "${_last%-*}" != "$reprise_key" ]; then
    if [ ! -e "$1/edits" ]; then
      _cover=$_last
      return 0
    fi
    _later="$_later $_last" _passed="$_passed $_last"
  fi
  # A retry has replaced a whole file only after asking.
  if [ "${_next%-*}" = "$reprise_key" ] && [ ! -e "${_kept%/*}/$_next/edits" ]; then return 0; fi
  if [ -n "$_is_gap" ]; then _gaps="$_gaps $_next"; fi
}

# Whether _state is what the record $1 replaced.
reprise_was_before() {
  if [ "$_next" = now ] && [ "$_state" = 'no file' ] && reprise_any_exists "$_file"; then return 1; fi
  if [ -f "$1/void" ]; then
    while read -r _undoer _former; do
      if [ "$_former" = "$_state" ] && [ -e "${1%/*}/$_undoer/undoing" ]; then return 0; fi
    done < "$1/void"
  fi
  if [ -s "$1/before" ]; then
    reprise_has_line "$1/before" "$_state"
  else
    [ "$(reprise_read_state "$1/was/$_name" && echo "$_state")" = "$_state" ]
  fi
}

# Whether a step of this run has left the state _now, in any file.
reprise_is_left_by_run() {
  [ -n "$(find "${_kept%/*}" -mindepth 2 -maxdepth 2 -name left -exec grep -lxF -- "$_now" {} +)" ]
}

# Prints ` by run ID` if another run left the file in its current state.
reprise_who_left_it() {
  grep -lxF -- "$_path" "$_store"/*/*/path 2> /dev/null | while IFS= read -r _other; do
    _other=${_other%/path}
    if grep -qxF -- "$_now" "$_other/left" 2> /dev/null; then
      _other=${_other%/*}
      if [ "${_other##*/}" = "$reprise_run${reprise_tag-}" ]; then continue; fi
      _other=${_other##*/}
      echo " by run ${_other%-*}"
      break
    fi
  done
}

reprise_report_change() {
  if reprise_any_exists "$_file"; then echo "$_path was changed$(reprise_who_left_it)"; else echo "$_path was removed"; fi
  exit 1
}

# Exits with 1 if undoing the record _kept would take away someone else's work.
reprise_compare_record() {
  # The oldest backups do not record the state in which the step left the file.
  [ -s "$_kept/path" ] && [ -s "$_kept/left" ] || return 0
  # Another host may be undoing its edit of the same file.
  if [ -e "$_kept/place" ]; then reprise_lock_store; fi
  reprise_written
  reprise_trace
  # The step's version went elsewhere, as into a stash, and would come back from there.
  if [ -n "${_is_due-}" ] && [ -n "$_cover" ] && [ ! -e "${_kept%/*}/$_cover/had" ]; then
    echo "$_path was removed or moved, and then written again"
    exit 1
  fi
  if [ -n "$_void$_cover" ] || { [ -n "$_gaps" ] && reprise_is_mergeable; }; then return 0; fi
  for _gap in $_gaps; do
    _changed=${_kept%/*}/$_gap/was/$_name
    if [ "$_gap" = now ]; then _changed=$_path; fi
    if [ ! -e "$_changed" ]; then _changed=$_directory; fi
    if reprise_is_of_run Y "$_changed"; then continue; fi
    # A record that is in no log does not know the steps that followed it, which may yet be undone.
    if [ -z "${_is_due-}" ] && [ "${_key%-*}" != "$reprise_key" ] && reprise_is_left_by_run; then continue; fi
    reprise_report_change
  done
  if [ -n "${_is_due-}" ] && [ -n "$_later" ] && [ ! -e "$_kept/had" ] && [ ! -e "$_kept/edits" ]; then
    echo "$_path was created by this step, and has lines that other steps have set"
    exit 1
  fi
}

# Whether the record _kept is a line edit, and what others have changed since does not concern its lines.
reprise_is_mergeable() (
  trap 'rm -rf -- "$_kept/merge"' EXIT
  reprise_can_merge && reprise_has_own_lines
) 2> /dev/null

# Reports the backups that a rollback of the task would lack.
reprise_compare_backups() {
  _is_comparing=yes _number=1
  while reprise_find_record "$_number"; do
    if [ -s "$_kept/before" ] && [ -s "$_kept/left" ]; then reprise_is_backup_gone || :; fi
    _number=$((_number + 1))
  done
  reprise_find_kept "$reprise_path"
  if [ -f "$_kept/path" ]; then
    reprise_is_backup_gone || :
  elif [ "$_number" -eq 1 ] && [ -n "${reprise_done-}" ] && [ ! -e "$_kept/nothing" ]; then
    reprise_find_key "$reprise_key-0"
    if [ -e "$_kept/nothing" ] || (reprise_walk "$reprise_path" && reprise_pin_target && reprise_find_beside) 2> /dev/null; then return 0; fi
    reprise_report_no_record
  fi
}

reprise_compare_file() {
  reprise_compare_backups
  _number=1
  while reprise_find_record "$_number"; do
    reprise_compare_record
    _number=$((_number + 1))
  done
  if [ "$_number" -eq 1 ] && [ -n "${_is_due-}" ] && [ -n "${reprise_in_container-}" ]; then reprise_compare_spare; fi
  reprise_find_kept "$reprise_path"
  reprise_compare_record
}

# In a replaced container, only the content counts: its entrypoint may have changed the owner.
reprise_compare_spare() {
  reprise_target
  reprise_name_spare
  [ -f "$_parent/$_spare_name.left" ] && read -r _left _ < "$_parent/$_spare_name.left" || return 0
  reprise_read_state "$_parent/$_spare_name"
  _was=$_state
  reprise_read_state "$_file"
  case ${_state%% *} in "$_left" | "${_was%% *}") return 0 ;; esac
  if reprise_is_of_run Y "$_file"; then return 0; fi
  echo "$_path was changed"
  exit 1
}

# Before a rollback starts, while the later steps are not undone yet.
reprise_compare_write() {
  reprise_read_clock
  reprise_compare_file
  [ -z "${_has_loss-}" ] || exit 1
}

# Just before the task is undone.
reprise_recheck_write() {
  _is_due=yes
  reprise_guard reprise_compare_write
}

# Before a further attempt replaces the whole file.
reprise_recheck_retry() {
  if [ -n "${reprise_foreign-}" ]; then reprise_guard reprise_compare_age; else reprise_guard reprise_compare_retry; fi
}

# Without the other user's records, the file's time has to tell.
reprise_compare_age() {
  reprise_read_clock
  reprise_target
  [ -f "$_file" ] && reprise_read_time Y "$_file" && [ "$_at" -gt "$((_asked - reprise_foreign))" ] || return 0
  reprise_find_key "$reprise_key-0"
  reprise_read_state "$_file"
  _now=$_state
  reprise_is_left_by_run || reprise_is_of_run Y "$_file" || echo "$_path was changed"
}

reprise_compare_retry() {
  reprise_read_clock
  reprise_count_records
  reprise_find_key "$reprise_key-$_records"
  if [ ! -s "$_kept/left" ]; then reprise_find_kept "$reprise_path"; fi
  [ -s "$_kept/left" ] || return 0
  reprise_target
  if [ -s "$_kept/path" ] && [ "$(cat -- "$_kept/path")" != "$_path" ]; then return 0; fi
  reprise_read_state "$_file"
  _now=$_state _next=now
  if [ "$_now" = 'no file' ] || reprise_was_before "$_kept" || reprise_is_left_by_run; then return 0; fi
  if reprise_is_of_run Y "$_file"; then return 0; fi
  reprise_report_change
}
