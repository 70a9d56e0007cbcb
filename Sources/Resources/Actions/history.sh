# The history of the files that a run writes: a record for each attempt that changes one. Needs files.sh and
# inode.sh before it.
#
# In:  reprise_run    the run's id
#      reprise_tag    follows the id in RUN, with its hyphen; unset in older runs
#      reprise_key    unique to the task within the run, and a valid file name
#      reprise_mark   names the run and the task, for `reprise stash`
#
# A task's records are kept-files/RUN/KEY-1, KEY-2 … in the state directory of the user who writes:
#      mark             the task
#      path             the file. Written last: without it there is no record
#      before           the state that the attempt found: checksum, mode, owner and group, or `no file`
#      was/NAME, flags  that version of the file, and its chattr flags
#      had              there was a file: where was/NAME is missing, somebody has removed it
#      left             a line for each state in which the change has left the file
#      edits, rights    for line edits: reprise_edits, and the step's mode and owner, to repeat them on another version
#      edited           for edits of sshd's files: what they made of was/NAME. It counts only if `left` has its checksum, and may be missing
#      place            for line edits: identifies the file's directory, which other hosts may share. Missing before 2.0
#      spare            the path of a copy of was/NAME beside the file, if only the file is on a volume
#      inode            of the file's directory, if another user could swap that
#      replaced…/NAME   a version that no step wrote, and that a rollback has replaced
#      merge/           scratch files of merge.sh
#      undoing          a rollback has begun to rewrite the records that follow
#      void             such a rollback did not find this change in the file; lines of its KEY-N and the former `before`
#      purged           the old version was deleted by `stash --purge` or `gc`
# KEY-0 has `nothing` and `left` if the task found the file as it should be. kept-files/RUN.log has a line
# `KEY-N HOST PATH` for each record, in the order of the changes. Hosts may share the directory.
#
# Version 1.1 had one record for a task, named by a checksum, in no log. Its `before` and `left` may be missing.

# shellcheck disable=SC2154,SC2034,SC3067 # variables are shared with the other files; all shells have -O

# Sets _state to the content, mode and owner of $1, on one line.
reprise_read_state() {
  _state='no file'
  if [ -L "$1" ] || [ ! -f "$1" ]; then return 0; fi
  reprise_look "$1"
  reprise_digest_file "$1"
  _state="$_digest $_mode $_owner $_group"
}

# Whether the file $1 exists and has the line $2.
reprise_has_line() {
  [ -f "$1" ] || return 1
  while IFS= read -r _line; do
    if [ "$_line" = "$2" ]; then return 0; fi
  done < "$1"
  return 1
}

# Sets _kept to the task's record number $1, and fails if there is none.
reprise_find_record() {
  _key=$reprise_key-$1
  reprise_each_store reprise_look_for_kept
  [ -n "$_is_found" ] && [ -s "$_kept/path" ]
}

reprise_count_records() {
  _records=0
  while reprise_find_record "$((_records + 1))"; do _records=$((_records + 1)); done
}

# Whether the record $1 found the file as it should be.
reprise_is_idle_record() { [ -s "$1/before" ] && IFS= read -r _found < "$1/before" && reprise_has_line "$1/left" "$_found"; }

# Whether an earlier attempt of the task has changed the file.
reprise_has_changed() {
  _number=1
  while reprise_find_record "$_number"; do
    reprise_is_idle_record "$_kept" || return 0
    _number=$((_number + 1))
  done
  [ "${reprise_attempt-}" != 1 ] && reprise_find_kept "$reprise_path" && [ -e "$_kept/path" ]
}

# Sets _history to the keys of the records of _path in _store, oldest first. If $1 is not empty, only to those after that key.
# Another host's line edits count if they were made to this very file, as by instances on one machine.
reprise_read_history() {
  _history='' _place=''
  [ -f "$_store/$reprise_run${reprise_tag-}.log" ] || return 0
  # shellcheck disable=SC2013 # a key is one word
  # A key appears again if its change was undone and repeated. That of another host gets a `+`.
  for _entry in $(_host=${host-} _line=${_path##*"$_newline"} LC_ALL=C awk -v first="$1" '
    { rest = substr($0, length($1) + 2); blank = index(rest, " ") }
    rest == ENVIRON["_host"] " " ENVIRON["_line"] { keys[++count] = $1; at[$1] = count; next }
    substr(rest, blank + 1) == ENVIRON["_line"] { keys[++count] = $1; at[$1] = count; mark[count] = "+" }
    END {
      if (first != "" && !(first in at)) exit
      for (n = at[first] + 1; n <= count; n++) if (at[keys[n]] == n) print mark[n] keys[n]
    }' "$_store/$reprise_run${reprise_tag-}.log"); do
    case $_entry in +*) reprise_is_shared "$_store/$reprise_run${reprise_tag-}/${_entry#+}" || continue ;; esac
    if reprise_has_line "$_store/$reprise_run${reprise_tag-}/${_entry#+}/path" "${_path##*"$_newline"}"; then
      _history="$_history ${_entry#+}"
    fi
  done
}

# Sets _place to what tells _directory from one of the same name on another host: the boot, its device and its inode.
reprise_find_place() {
  _place=
  read -r _place 2> /dev/null < /proc/sys/kernel/random/boot_id &&
    _place="$_place $(stat -c '%d %i' -- "${_directory:-/}" 2> /dev/null)" || _place=unknown
}

# Whether the record $1 was made in _directory. After a reboot, only the record _kept can tell.
reprise_is_shared() {
  [ -s "$1/place" ] && read -r _other_place < "$1/place" && [ "$_other_place" != unknown ] || return 1
  if reprise_has_line "$_kept/place" "$_other_place"; then return 0; fi
  [ -n "$_place" ] || reprise_find_place
  [ "$_place" = "$_other_place" ]
}

# Whether the latest change to _path that is still in effect is another task's.
reprise_is_left_by_another() {
  reprise_find_store
  reprise_read_history ''
  _entry=${_history##* }
  [ -n "$_entry" ] && [ "${_entry%-*}" != "$reprise_key" ]
}

# Notes that there is nothing to undo, and that the file is in the state _now. Otherwise a rollback would conclude
# that the backup is lost.
reprise_note_unchanged() {
  reprise_find_key "$reprise_key-0" make
  printf '%s\n' "$_now" > "$_kept/left"
  : > "$_kept/nothing"
}

# From the private directory: adds the record after number _records, for a change from ../$_name to the state _left.
# The caller syncs it.
reprise_record() {
  reprise_find_key "$reprise_key-$((_records + 1))" make ${_before:+was}
  if [ -n "$_is_found" ]; then
    # An interrupted attempt has begun this record, or a rollback has kept a file in it.
    reprise_forget
    reprise_find_key "$_key" make
  fi
  _state='no file'
  if [ -n "$_before" ]; then
    reprise_keep_old
  elif reprise_any_exists "../$_name"; then
    reprise_abandon_record "$_path was created while the step was writing it"
  fi
  reprise_complete_record "./$_name"
}

# Copies the file $1 into the record $2 if repeating the edits may give another result, since sshd's other files have a say.
reprise_keep_edited() {
  case $_path in
    */sshd_config | */sshd_config.d/*.conf) (umask 077 && cat -- "$1" > "$2/edited") 2> /dev/null || rm -f -- "$2/edited" ;;
  esac
}

# Writes the rest of the record _kept, for a change from _state to _left, which the file $1 is in.
reprise_complete_record() {
  echo "$_state" > "$_kept/before"
  echo "$_left" > "$_kept/left"
  if [ -n "${reprise_edits-}" ]; then
    printf '%s\n' "$reprise_edits" > "$_kept/edits"
    printf '%s\n' "$reprise_mode" "$reprise_owner" > "$_kept/rights"
    reprise_keep_edited "$1" "$_kept"
    _place=${_edit_place-}
    [ -n "$_place" ] || reprise_find_place
    echo "$_place" > "$_kept/place"
  fi
  reprise_record_directory "$_parent"
  printf '%s %s %s\n' "$_key" "${host-}" "${_path##*"$_newline"}" >> "${_kept%/*}.log"
  printf '%s\n' "$_path" > "$_kept/path"
}

# Sets _spare_name to the name of the task's copy of the old file. `.absent` is added if there was no file, and `.left`
# for a note of the state in which the task has left it.
reprise_name_spare() {
  _spare_name=.reprise-$reprise_run${reprise_tag-}-$reprise_key
  if [ "${#_name}" -le 40 ]; then _spare_name=$_spare_name.$_name; fi
  _spare_name=$_spare_name.old
}

# From the private directory: puts a copy of the task's first backup beside a file that would outlive its record. Whoever
# could swap that copy could swap the file itself.
reprise_keep_spare() {
  reprise_is_kept_apart "$_kept" || return 0
  reprise_name_spare
  printf '%s\n' "$_left" > "./$_spare_name.left"
  # The checksum is as private as the file.
  (reprise_copy_metadata "./$_name" "./$_spare_name.left")
  set -- "./$_spare_name.left"
  if [ "$_records" -eq 0 ] && ! reprise_any_exists "../$_spare_name" "../$_spare_name.absent"; then
    if [ -n "$_before" ]; then
      cp -a -- "$_kept/was/$_name" "./$_spare_name"
    else
      _spare_name=$_spare_name.absent
      (umask 022 && : > "./$_spare_name")
    fi
    printf '%s\n' "${_directory%/}/$_spare_name" > "$_kept/spare"
    set -- "$@" "./$_spare_name"
  fi
  reprise_sync "$@"
  mv -f -- "$@" ..
}

reprise_abandon_record() {
  reprise_forget
  reprise_refuse "$@"
}

# Copies ../$_name into the record, and sets _state to what the copy holds.
reprise_keep_old() {
  # The store had at least 64 MiB a moment ago.
  if [ "$_measured_store" != "$_store" ] || [ "$_before_bytes" -ge 1000000 ]; then
    reprise_require_space "$_path" "../$_name"
  fi
  reprise_make_private "$_kept/was"
  : > "$_kept/had"
  _copy=$_kept/was/$_name
  # Only an explicit --preserve makes cp fail when it can't copy an attribute. It drops set-ID bits silently.
  if [ "$_has_gnu_cp" != yes ] || [ -u "../$_name" ] || [ -g "../$_name" ] ||
    ! reprise_copy_exactly -a --preserve=xattr -- "../$_name" "$_kept/was/" 2> /dev/null; then
    rm -rf -- "$_copy"
    cp -a -- "../$_name" "$_kept/was/"
    reprise_regular "$_copy"
    reprise_copy_permissions "../$_name" "$_copy" ||
      reprise_abandon_record "$_store can't hold the ACL or extended attributes of $_path for a rollback"
  fi
  reprise_regular "$_copy"
  # Otherwise a rollback would give one user's content another user's permissions.
  reprise_word 2 "$_before"
  if [ "$_word" = "$reprise_uid" ]; then [ -O "$_copy" ]; else [ "$(stat -c %u -- "$_copy")" = "$_word" ]; fi ||
    reprise_abandon_record "the backup of $_path has another owner: the file was swapped, or $_store can't store owners"
  reprise_digest_file "$_copy"
  if [ "${_seen:-$_digest}" != "$_digest" ]; then
    reprise_abandon_record "someone changed $_path while the step was editing it"
  fi
  echo "$_flags" > "$_kept/flags"
  _state="$_digest $_before"
}

# Refuses if a backup of the files $2…, which are called $1, would leave less than 32 MiB free.
reprise_require_space() {
  _what=$1
  shift
  _needed=$(du -sck -- "$@")
  reprise_word 1 "${_needed##*"$_newline"}"
  _needed=$_word
  reprise_word 11 "$(LC_ALL=C df -Pk -- "$_kept")"
  if [ "$_word" -lt "$((_needed + 32768))" ]; then
    echo "refused: the old $_what can't be kept for a rollback: it needs $_needed KiB, and of the $_word" \
      "KiB that are free in $_store 32768 have to stay free" >&2
    reprise_forget
    exit 73
  fi
}

# Without the lock, parallel steps that edit one file could drop each other's lines.
reprise_lock_store() {
  if command -v flock > /dev/null && reprise_find_store "${1-}" && [ -d "$_store" ]; then
    exec 9< "$_store"
    flock 9 2> /dev/null || :
  fi
}

# In a replaced container: whether reprise_path is on a volume that has the task's records, or its copy of the old file.
reprise_survives() {
  reprise_walk "$reprise_path"
  reprise_name_spare
  if reprise_any_exists "$_directory/$_spare_name" "$_directory/$_spare_name.absent"; then return 0; fi
  _store=$(reprise_volume_store)
  reprise_is_own "$_store" || return 1
  for _kept in "$_store/$reprise_run${reprise_tag-}"/*; do
    if reprise_has_line "$_kept/mark" "$reprise_mark"; then return 0; fi
  done
  return 1
}
