# Takes a task's changes out of a file, and leaves those of other tasks in it. Needs files.sh, inode.sh, history.sh,
# write.sh, edit.sh, turn.sh, merge.sh and compare.sh before it.
#
# In:  reprise_done   not empty if the step succeeded, so a record or a note must exist
#      reprise_leave  not empty if the operator has decided to leave the files whose backups are gone
#
# The file's history continues as if the task had not run: later line edits are repeated on the version that the task
# replaced, and their records get the versions that they would have found. The task's own record goes last, so an
# interrupted rollback can be repeated. Where somebody else has changed the file, a line edit continues from their version
# (merge.sh).
#
# If the step has created the file and others have lines in it, the empty file .reprise-RUN.created.NAME beside it tells the
# rollback that takes out the last line to remove both. Likewise, the note .reprise-RUN.NAME.note tells the rollbacks of other
# hosts where their lines belong, and which headings go with their last line. It is removed once it has nothing to wait for.

# shellcheck disable=SC2154,SC2034 # variables are shared with the other files

# Removes what an interrupted attempt left beside the file. A read-only directory must not fail the rollback.
reprise_clear_leftovers() {
  reprise_remove "$_file.$reprise_mark.part" "$_file.$reprise_mark.new" "$_parent/.reprise-$reprise_run${reprise_tag-}-$reprise_key.new" 2> /dev/null || :
  for _leftover in ".reprise-$_key" ".reprise-$reprise_run${reprise_tag-}-$reprise_key"; do
    if [ -d "$_parent/$_leftover" ]; then (cd -P -- "$_parent" && reprise_clear_closed "$_leftover") || :; fi
  done
}

# Sets _replaced to a new directory in _kept, for versions that no step wrote.
reprise_make_replaced() {
  _replaced=$_kept/replaced
  while [ -e "$_replaced" ]; do _replaced=$_replaced.again; done
  reprise_make_private "$_replaced"
}

reprise_keep_gaps() {
  for _gap in $_gaps; do
    _copy=${_kept%/*}/$_gap/was/$_name
    if [ "$_gap" = now ]; then _copy=$_file; fi
    reprise_keep_version "$_copy" replaced
  done
}

# Keeps the file $1, if it exists, and calls it the $2 version.
reprise_keep_version() {
  reprise_any_exists "$1" || return 0
  reprise_make_replaced
  cp -a -- "$1" "$_replaced/"
  reprise_sync -f "$_replaced"
  echo "the $2 version of $_path is kept: $_replaced/$_name"
}

# Rebuilds the old file from its backup, in the private directory.
reprise_rebuild() {
  reprise_inherit_nothing
  reprise_create "./$_name" "$(cat -- "$_kept/flags" 2> /dev/null)"
  # Not cp: Alpine's would create the file anew, without its flags.
  cat -- "$_kept/was/$_name" > "./$_name"
  touch -m -r "$_kept/was/$_name" "./$_name"
  touch -a "./$_name"
  # The backup itself lacks a group that the file only inherited from its directory.
  reprise_copy_metadata "$_kept/was/$_name" "./$_name" "$(awk '{ print $3 ":" $4 }' "$_kept/before" 2> /dev/null)"
  reprise_require_no_obstacle "$_path"
}

# Makes ./$_name, or its absence, the version that the record $1 has replaced.
reprise_set_before() {
  reprise_drop_spare "$1"
  rm -f -- "$1/edited"
  reprise_read_state "./$_name"
  if [ -e "./$_name" ]; then
    reprise_make_private "$1/was"
    cp -a -- "./$_name" "$1/was.part"
    reprise_copy_permissions "./$_name" "$1/was.part"
    reprise_sync "$1/was.part"
    mv -f -- "$1/was.part" "$1/was/$_name"
    cat -- "$_kept/flags" > "$1/flags" 2> /dev/null || :
    : > "$1/had"
    echo "$_state" > "$1/before.part"
  else
    echo "$_state" > "$1/before.part"
    rm -rf -- "$1/had" "$1/was"
  fi
  reprise_sync "$1/before.part"
  mv -f -- "$1/before.part" "$1/before"
  reprise_sync "$1"
}

# The later edits of a file that `line … create` has made begin with an empty one.
reprise_begin_empty() {
  reprise_inherit_nothing
  reprise_create "./$_name" ''
  if [ -f "../$_name" ] && [ ! -L "../$_name" ]; then reprise_copy_metadata "../$_name" "./$_name"; fi
}

# Sets reprise_edits to the line edits of the record $1.
reprise_read_edits() {
  reprise_edits=$(cat -- "$1/edits" && echo .)
  reprise_edits=${reprise_edits%?.}
}

# Repeats the line edits of the record $1 on ./$_name.
reprise_repeat_edits() {
  reprise_read_edits "$1"
  _is_repeat=yes
  reprise_create ./.reprise-next "$(cat -- "$_kept/flags" 2> /dev/null)"
  reprise_edit "./$_name" > ./.reprise-next
  reprise_copy_metadata "./$_name" ./.reprise-next
  mv -f -- ./.reprise-next "./$_name"
  reprise_repeat_rights "$1"
}

# Gives ./$_name the mode and owner that the line edits of the record $1 have named.
reprise_repeat_rights() {
  { IFS= read -r _new_mode && IFS= read -r _new_owner; } < "$1/rights"
  if [ -n "$_new_owner" ]; then reprise_change_owner "./$_name" "$_new_owner" "$_new_mode"; fi
  if [ -n "$_new_mode" ]; then chmod -- "$_new_mode" "./$_name"; fi
  reprise_require_no_obstacle "$_path"
}

# Notes that the change of the record $1 leads to ./$_name.
reprise_add_left() {
  reprise_read_state "./$_name"
  echo "$_state" >> "$1/left"
  reprise_sync "$1/left"
  reprise_keep_edited "./$_name" "$1"
}

# Moves the record $1, whose change is not in the file, onto ./$_name. Until this rollback ends, the next record may
# still have the former version.
reprise_move_void() {
  echo "${_kept##*/} $(cat -- "$1/before" 2> /dev/null)" >> "$1/void"
  reprise_sync "$1/void" "$1"
  reprise_set_before "$1"
}

# The same for a record whose change is in the file, perhaps because somebody has made it by hand.
reprise_move_change() {
  if [ -e "$1/void" ]; then rm -f -- "$1/void"; fi
  reprise_set_before "$1"
}

# Enters the private directory, and builds there what the file would be without the record _kept.
reprise_rewind() {
  reprise_directory
  reprise_begin
  if [ -d "$_kept/was" ]; then reprise_rebuild; fi
  _redone=
  if [ -n "$_passed$_cover" ]; then reprise_rewind_later; fi
  if [ -z "$_cover" ]; then reprise_cross_gap now "../$_name"; fi
}

# If a line edit is undone, and the record $1 has found changes of others in its version $2, continues from that.
reprise_cross_gap() {
  case $_is_merging:"$_gaps " in yes:*" $1 "*) reprise_resume_from "$2" "$_redone" ;; esac
}

reprise_rewind_later() {
  : > "$_kept/undoing"
  reprise_sync "$_kept"
  for _edit in $_passed; do
    reprise_cross_gap "$_edit" "${_kept%/*}/$_edit/was/$_name"
    case "$_later " in
      *" $_edit "*)
        reprise_move_change "${_kept%/*}/$_edit"
        if [ ! -e "./$_name" ] && [ -e "$_kept/edits" ]; then reprise_begin_empty; fi
        if [ -e "./$_name" ]; then
          reprise_repeat_edits "${_kept%/*}/$_edit"
          reprise_add_left "${_kept%/*}/$_edit"
        fi
        _redone="$_redone $_edit"
        ;;
      *) reprise_move_void "${_kept%/*}/$_edit" ;;
    esac
  done
  [ -n "$_cover" ] || return 0
  reprise_cross_gap "$_cover" "${_kept%/*}/$_cover/was/$_name"
  reprise_move_change "${_kept%/*}/$_cover"
}

# In the private directory: puts ./$_name in place and prints $1. If line edits of the run have created the file, and no line is
# left, removes it instead.
reprise_finish_undo() {
  _created=.reprise-$reprise_run${reprise_tag-}.created
  if [ "${#_name}" -le 200 ]; then _created=$_created.$_name; fi
  _is_creator='' _spent=''
  if [ -n "$_is_merging" ] && [ ! -e "$_kept/had" ]; then _is_creator=yes; fi
  reprise_pass_note
  if [ ! -s "./$_name" ] && { [ -n "$_is_creator" ] || [ -e "../$_created" ]; }; then
    rm -f -- "../$_name" "../$_created" ${_spent:+"../$_spent"}
    reprise_leave_closed
    reprise_sync .
    echo "removed $_path: it did not exist before"
    return
  fi
  if [ -n "$_is_creator" ]; then : > "./$_created" && mv -f -- "./$_created" ..; fi
  reprise_finish
  if [ -n "$_spent" ]; then rm -f -- "./$_spent"; fi
  echo "$1"
}

# In the private directory: adds to the note. If that is no longer needed, sets _spent to its name: it must stay until the file is
# replaced, in case this rollback is repeated.
reprise_pass_note() {
  reprise_name_note
  if [ -n "$_is_merging" ] && [ -s "$_merge/told" ]; then
    cat -- "$_merge/heard" "$_merge/told" > "./$_note_name"
    (reprise_copy_metadata "./$_name" "./$_note_name" && chmod -- a-x,ug-s "./$_note_name")
    reprise_sync "./$_note_name"
    mv -f -- "./$_note_name" ..
  fi
  if [ -f "../$_note_name" ] && ! reprise_is_note_waiting; then _spent=$_note_name; fi
}

reprise_name_note() {
  _note_name=.reprise-$reprise_run${reprise_tag-}
  if [ "${#_name}" -le 200 ]; then _note_name=$_note_name.$_name; fi
  _note_name=$_note_name.note
}

# Whether ./$_name lacks a line of the note, or has one of its headings.
reprise_is_note_waiting() {
  [ -s "./$_name" ] && LC_ALL=C awk '
    FILENAME == ARGV[1] { if (FNR == 1) sub("^\357\273\277", ""); sub(/\r$/, ""); has[$0] = 1; next }
    FNR % 2 && (substr($0, 2) in has) == (substr($0, 1, 1) == "+") { isWaiting = 1 }
    END { exit !isWaiting }' "./$_name" "../$_note_name"
}

# Whether undoing the record _kept needs an old version that is gone. If so, reports that.
reprise_is_backup_gone() {
  [ -e "$_kept/purged" ] || [ -e "$_kept/had" ] || return 1
  _path=$(cat -- "$_kept/path")
  if reprise_any_exists "$_kept/was/${_path##*/}"; then return 1; fi
  # Somebody may have put the old version back by hand.
  if (reprise_written && reprise_trace && [ -z "$_later$_cover" ] && reprise_has_line "$_kept/before" "$_now") 2> /dev/null; then
    return 1
  fi
  reprise_report_missing "$_path"
}

# Reports that the record _kept lacks the old version of $1.
reprise_report_missing() {
  if [ -e "$_kept/purged" ]; then
    reprise_report_loss "$1" "the old file was removed for good (stash --purge, gc)"
  else
    reprise_report_loss "$1" "somebody has removed the old file from $_kept"
  fi
}

# Reports that the task has no record on this host, if it must have one.
reprise_report_no_record() {
  if [ -z "${reprise_done-}" ] || reprise_is_undone; then return 0; fi
  reprise_report_loss "$reprise_path" "this host has nothing any more of what stood there"
}

# Whether the comparison may have let a change pass as the run's own. It has no periods after a decision, and a decision about
# another host may have changed a shared file since.
reprise_is_excused() { [ -n "${reprise_idle-}" ] && [ -z "${reprise_siblings-}" ]; }

reprise_undo_record() {
  if reprise_is_backup_gone; then
    reprise_forget
    return 0
  fi
  reprise_written
  reprise_require_same_directory "$_parent" "$_directory"
  reprise_no_directory
  reprise_trace
  # Edits can't be repeated without a file, unless it was an edit that created it.
  if [ -z "$_cover" ] && [ -n "$_later" ] && [ ! -d "$_kept/was" ] && [ ! -e "$_kept/edits" ]; then _gaps="${_gaps% now} now"; fi
  reprise_keep_gaps
  _is_merging=
  # If the run itself has rewritten the step's lines, nobody was asked, and only the whole old file is sure to be without them.
  if [ -z "$_void" ] && [ -n "$_gaps" ] && reprise_can_merge && { ! reprise_is_excused || reprise_has_own_lines; }; then
    _is_merging=yes
    # The file will not have this version again either.
    reprise_keep_version "$_kept/was/$_name" earlier
  fi
  _state=$_now _next=now
  if [ -n "$_cover" ]; then
    reprise_rewind
    reprise_leave_closed
    echo "$_path stays as it is: a later step has replaced it"
  elif [ -n "$_void" ] || { [ -z "$_later" ] && reprise_was_before "$_kept"; }; then
    reprise_is_idle_record "$_kept" || reprise_owe "$reprise_path" changed
    reprise_clear_leftovers
    echo "$_path is as it was before: nothing to undo"
  elif [ -n "$_is_merging" ]; then
    reprise_owe "$reprise_path" changed
    reprise_rewind
    reprise_finish_undo "took the step's lines back from $_path, and left the changes of others"
  elif [ -d "$_kept/was" ] || { [ -n "$_later" ] && [ -e "$_kept/edits" ]; }; then
    reprise_owe "$reprise_path" changed
    reprise_rewind
    reprise_finish_undo "restored the old $_path${_later:+, with the lines that later steps have set}"
  else
    reprise_owe "$reprise_path" changed
    if [ -n "$_passed" ]; then (reprise_rewind); fi
    rm -f -- "$_file"
    reprise_sync "$_parent"
    echo "removed $_path: it did not exist before"
  fi
  reprise_forget
}

# Rolls back a `write` or `upload`. One that was refused changed nothing and has no record.
reprise_undo_write() {
  reprise_lock_store
  if [ -n "${reprise_edits-}" ] && (reprise_target) 2> /dev/null; then
    reprise_find_store
    reprise_target
    reprise_in_turn reprise_undo_records
  else
    reprise_undo_records
  fi
  reprise_undo_parents
}

reprise_undo_records() {
  reprise_count_records
  _undone=${_records#0}
  # An attempt that was killed while it made its record has changed nothing. Nor has one whose record is torn.
  for _spare in "$((_records + 1))" 0; do
    reprise_find_key "$reprise_key-$_spare"
    if [ -e "$_kept/nothing" ] && [ -z "$_undone" ]; then echo "$reprise_path was not changed" && _undone=nothing; fi
    if [ -n "$_is_found" ]; then reprise_forget; fi
  done
  while [ "$_records" -gt 0 ]; do
    reprise_find_record "$_records"
    if [ -s "$_kept/before" ] && [ -s "$_kept/left" ]; then (reprise_undo_record); else reprise_forget; fi
    _records=$((_records - 1))
  done
  reprise_undo_unlogged
}

# Removes the directories that reprise_make_parents has created, the innermost first, if they are empty.
reprise_undo_parents() {
  reprise_find_key "$reprise_key-parents"
  [ -n "$_is_found" ] || return 0
  if [ -f "$_kept/begun" ]; then
    LC_ALL=C sort -ru -- "$_kept/begun" | while IFS= read -r _made; do
      reprise_walk "$_made"
      reprise_pin_target
      # A link may have taken its place.
      if [ "$_real" != "$_made" ] || [ ! -d "$_file" ]; then continue; fi
      if rmdir -- "$_file" 2> /dev/null; then echo "removed $_made/"; else echo "kept $_made: it is not empty, or in use"; fi
    done
  fi
  reprise_forget
}

# Undoes what an earlier version has recorded for the task, or else reports that there is no record.
reprise_undo_unlogged() {
  reprise_find_kept "$reprise_path"
  if [ -e "$_kept/nothing" ]; then
    echo "$reprise_path was not changed"
    reprise_forget
    return
  fi
  # If the write refused the path, the rollback would refuse it too, and there is nothing to undo.
  if [ ! -f "$_kept/path" ] && (reprise_walk "$reprise_path") 2> /dev/null; then
    reprise_walk "$reprise_path"
    _path=$_real
    reprise_pin_target
    reprise_clear_leftovers
    reprise_adopt_beside
  fi
  if [ -f "$_kept/path" ]; then
    reprise_undo_record
  elif [ -n "${_undone-}" ]; then
    return 0
  elif [ -n "${reprise_done-}" ] && ! reprise_is_undone; then
    reprise_report_no_record
  else
    echo "$reprise_path was not changed"
  fi
}

# Sets _beside to an old file that lies beside the new one: a replaced container's spare copy, or a backup of the first
# version. Fails if there is none.
reprise_find_beside() {
  reprise_name_spare
  _beside=$_parent/$_spare_name
  reprise_any_exists "$_beside" "$_beside.absent" || _beside=$_file.$reprise_mark
  reprise_any_exists "$_beside" "$_beside.absent"
}

# Moves such a file into a record.
reprise_adopt_beside() {
  reprise_find_beside || return 0
  reprise_find_kept "$reprise_path" make
  rm -rf -- "$_kept/was"
  if [ -e "$_beside" ]; then
    reprise_require_space "$_path" "$_beside"
    reprise_make_private "$_kept/was"
    : > "$_kept/had"
    cp -a -- "$_beside" "$_kept/was/$_name"
    reprise_regular "$_kept/was/$_name"
  fi
  reprise_record_directory "$_parent"
  reprise_sync -f "$_kept"
  printf '%s\n' "$_path" > "$_kept/path"
  reprise_sync "$_kept/path" "$_kept"
  rm -f -- "$_beside" "$_beside.absent" "$_beside.left"
}
