# Puts a file in place atomically, keeps the old one, and undoes that. Needs files.sh and inode.sh before it.
#
# In:  reprise_path     the file
#      reprise_run      the run
#      reprise_mark     unique to the run and the step: names the backup
#      reprise_mode     octal mode, or empty: the old file's
#      reprise_owner    user:group, or empty: the old file's
#      reprise_closed   `chmod` argument that restricts the file if no mode is given, or empty
#      reprise_local    the file that `upload` copies, for messages. Unset for `write`, where a non-empty
#                       reprise_closed means that the content has a secret
#      reprise_done     for a rollback: not empty if the step succeeded, so a backup or note must exist
#      reprise_idle     the periods in which later steps of this run may have changed the file, each as
#                       FROM:TO in milliseconds ago; empty if there were none
#      content          a function (put after this text) that prints the new content
#
# The backup is stored in the writing user's state directory, in kept-files/RUN/KEY:
#      mark, path       the step and the file
#      was/NAME         the old file, if there was one. Saved once, before the first change, so that a
#                       retry never backs up the content that an earlier attempt wrote
#      before, flags    the state and the chattr flags of the old file
#      inode            of the file's directory, if another user could swap that
#      left             a line for each state in which this step left the file
#      replaced/…       a changed file that a rollback found there instead
#      begun            files may have been moved aside
#      had              there was an old file: where was/NAME is missing, somebody has removed it
#      nothing          the file was as it should be: nothing was changed
#      purged           the backup was deleted by `stash --purge` or `gc`
#      leave            created by the operator: if the file can't be restored, leave it as it is

reprise_target() {
  case $reprise_path in
    /*) ;;
    *) echo "the path $reprise_path is not absolute" >&2; exit 64 ;;
  esac
  reprise_walk "$reprise_path"
  _path=$_real
  reprise_pin_target
  reprise_no_directory
}

# Sets _parent and _file, the names through which _directory and _path are accessed.
reprise_pin_target() {
  reprise_pin 7 "$_directory"
  _parent=$_pinned
  _file=${_parent%/}/$_name
}

reprise_no_directory() {
  if [ -d "$_file" ]; then
    echo "$_path is a directory" >&2
    exit 64
  fi
}

# Sets _path, _name and _directory to the file that was written, even if a link on its path has changed.
reprise_written() {
  _path=$(cat -- "$_kept/path")
  reprise_walk "${_path%/*}/."
  _name=${_path##*/}
  _directory=$_real
  reprise_pin_target
}

# upload.sh overrides these, and sets _new_digest.
reprise_adopt_input() { return 1; }
reprise_verify() { :; }

# Requires the directory and does not create it: a missing directory usually means a wrong path.
reprise_directory() {
  if [ ! -d "$_parent" ]; then
    echo "$_directory is not a directory" >&2
    exit 66
  fi
}

# Sets _state to the content, mode and owner of $1, on one line. $2 is its checksum, if that is known.
reprise_read_state() {
  _state='no file'
  if [ -L "$1" ] || [ ! -f "$1" ]; then return 0; fi
  reprise_look "$1"
  _digest=${2-}
  if [ -z "$_digest" ]; then reprise_digest_file "$1"; fi
  _state="$_digest $_mode $_owner $_group"
}

# Enters a new private directory beside the target, in which the new file is built.
reprise_begin() {
  cd -P -- "$_parent" || exit
  reprise_read_attributes .
  case $_attributes in *[ia]*) reprise_refuse "$_directory is immutable or append-only (see lsattr -d)" ;; esac
  reprise_clear_closed ".reprise-$_key"
  reprise_enter_closed ".reprise-$_key"
  trap reprise_leave_closed EXIT
}

# Moves ./NAME from the private directory over the target. With a directory as its destination, mv replaces
# the existing entry and follows no link. The arguments are further files that must be on disk by then.
reprise_finish() {
  reprise_sync "$@" "./$_name"
  mv -f -- "./$_name" ..
  reprise_leave_closed
  # Sync before reporting success, so that the change survives a power cut.
  reprise_sync .
}

# Whether an earlier attempt has changed the file.
reprise_has_changed() {
  [ -e "$_kept/path" ] || [ -e "$_file.$reprise_mark" ] || [ -e "$_file.$reprise_mark.absent" ]
}

# Backs up the file before the first change. The caller syncs _kept.
reprise_keep() {
  if [ -e "$_kept/path" ]; then return 0; fi
  if reprise_any_exists "$_kept/was.part" "$_kept/was"; then rm -rf -- "$_kept/was.part" "$_kept/was"; fi
  # Earlier versions kept the old file beside the new one.
  _beside=$_file.$reprise_mark
  _old=$_file
  if [ -e "$_beside" ] || [ -e "$_beside.absent" ]; then _old=$_beside; fi
  if [ -e "$_old" ]; then
    reprise_require_space
    : > "$_kept/had"
    (umask 077 && mkdir -- "$_kept/was.part")
    cp -a -- "$_old" "$_kept/was.part/"
    if [ "$_old" != "$_file" ]; then mv -- "$_kept/was.part/${_old##*/}" "$_kept/was.part/$_name"; fi
    reprise_regular "$_kept/was.part/$_name"
    set -- "$_kept/was.part/$_name"
    if [ "$_old" = "$_file" ]; then
      reprise_keep_metadata
      set -- "$@" "$_kept/before" "$_kept/flags"
    fi
  fi
  reprise_remove "$_kept/nothing"
  reprise_record_directory "$_parent"
  printf '%s\n' "$_path" > "$_kept/path.part"
  reprise_sync "$@" "$_kept/path.part"
  if [ "$#" -gt 0 ]; then mv -- "$_kept/was.part" "$_kept/was"; fi
  mv -- "$_kept/path.part" "$_kept/path"
  if reprise_any_exists "$_beside" "$_beside.absent" "$_beside.new" "$_beside.part"; then
    reprise_sync "$_kept"
    rm -f -- "$_beside" "$_beside.absent" "$_beside.new" "$_beside.part"
  fi
}

# Refuses if a backup of _old would leave less than 32 MiB free.
reprise_require_space() {
  # The store had at least 64 MiB a moment ago.
  if [ "$_measured_store" = "$_store" ] && [ "$_old" = "$_file" ] && [ "${_snapshot_bytes:-1000000}" -lt 1000000 ]; then
    return 0
  fi
  reprise_word 1 "$(du -sk -- "$_old")"
  _needed=$_word
  reprise_word 11 "$(LC_ALL=C df -Pk -- "$_kept")"
  if [ "$_word" -lt "$((_needed + 32768))" ]; then
    reprise_tidy_kept
    echo "refused: the old $_path can't be kept for a rollback: it needs $_needed KiB, and of the $_word" \
      "KiB that are free in $_store 32768 have to stay free" >&2
    exit 73
  fi
}

# Completes the backup with what `cp -a` drops silently.
reprise_keep_metadata() {
  # Otherwise a rollback would give one user's content another user's permissions.
  reprise_recall_snapshot
  if ! reprise_belongs_to "$_owner" "$_kept/was.part/$_name"; then
    reprise_tidy_kept
    reprise_refuse "the backup of $_path has another owner: the file was swapped, or $_store can't store owners"
  fi
  if ! reprise_copy_permissions ./.reprise-old "$_kept/was.part/$_name"; then
    reprise_tidy_kept
    reprise_refuse "$_store can't hold the ACL or extended attributes of $_path for a rollback"
  fi
  reprise_digest_file "$_kept/was.part/$_name"
  echo "$_digest $_mode $_owner $_group" > "$_kept/before"
  echo "$_flags" > "$_kept/flags"
}

reprise_belongs_to() {
  # shellcheck disable=SC3067 # all shells have -O
  if [ "$1" = "$reprise_uid" ]; then [ -O "$2" ]; else [ "$(stat -c %u -- "$2")" = "$1" ]; fi
}

# Whether the target already is in the state _left, which was just read. Its owner counts only if the step names one.
reprise_is_current() {
  if [ -e ./.reprise-old ] && [ "$_snapshot_bytes" != "$_bytes" ]; then return 1; fi
  reprise_read_state "../$_name"
  _now=$_state
  if [ -n "$reprise_owner" ]; then [ "$_now" = "$_left" ]; else [ "${_now% * *}" = "${_left% * *}" ]; fi
}

# Runs `validating`, the code of the step's `validate`, on the new file.
reprise_require_valid() {
  [ -n "${reprise_validate-}" ] || return 0
  _candidate=$PWD/$_name
  # As part of a condition, the code would run without `set -e`.
  set +e
  (set -e; cd -- "$reprise_start" 2> /dev/null || cd || exit; validating "$_candidate") < /dev/null
  _status=$?
  set -e
  [ "$_status" -ne 0 ] || return 0
  echo "\`validate\` rejected the new content; $_path was not changed" >&2
  exit "$_status"
}

reprise_write() {
  _measured_store=
  reprise_target
  reprise_directory
  reprise_no_strangers
  reprise_find_kept "$reprise_path"
  reprise_begin
  _flags=
  if [ -e "../$_name" ]; then reprise_snapshot "$_path"; fi
  reprise_create "./$_name" "$_flags"
  if ! reprise_adopt_input; then
    # The user may be unable to reach the start directory by its path; fall back to the home directory.
    (cd -- "$reprise_start" 2> /dev/null || cd || exit; content) > "./$_name"
  fi
  reprise_verify
  if [ -e ./.reprise-old ]; then
    reprise_copy_metadata ./.reprise-old "./$_name"
  else
    chmod -- "${reprise_mode:-0644}" "./$_name"
    # A new file with a secret is closed to its group too, since nobody chose that group.
    if [ -z "${reprise_local-}" ]; then reprise_closed=${reprise_closed:+go-rwx}; fi
  fi
  if [ -n "$reprise_owner" ]; then reprise_change_owner "./$_name" "$reprise_owner" "$reprise_mode"; fi
  if [ -n "$reprise_mode" ]; then
    chmod -- "$reprise_mode" "./$_name"
  elif [ -n "$reprise_closed" ]; then
    reprise_look "./$_name"
    _wider=$_mode
    chmod -- "$reprise_closed" "./$_name"
    reprise_look "./$_name"
    if [ "$_mode" != "$_wider" ]; then
      if [ -n "${reprise_local-}" ]; then
        echo "$_path is no more widely readable than $reprise_local: \`mode\` overrides this"
      else
        echo "$_path contains a secret: its mode is now $_mode; \`mode\` overrides this"
      fi
    fi
  fi
  reprise_read_state "./$_name" "${_new_digest-}"
  _left=$_state
  if ! reprise_has_changed && reprise_is_current; then
    echo "$_path already has this content"
    reprise_note_nothing "$reprise_path"
    exit 0
  fi
  reprise_require_no_obstacle "$_path"
  reprise_require_valid
  reprise_find_kept "$reprise_path" make
  reprise_keep
  printf '%s\n' "$_left" >> "$_kept/left"
  reprise_owe "$reprise_path" changed
  reprise_finish "$_kept/left" "$_kept"
  if [ -d "$_kept/was" ]; then
    echo "wrote $_path, the old one is $_kept/was/$_name"
  else
    echo "wrote $_path"
  fi
}

# Whether the file is as it was before this step. Sets _now to its state.
reprise_is_original() {
  reprise_read_state "$_file"
  _now=$_state
  if [ -s "$_kept/before" ]; then
    [ "$(cat -- "$_kept/before")" = "$_now" ]
  elif [ -d "$_kept/was" ]; then
    reprise_read_state "$_kept/was/$_name"
    [ "$_state" = "$_now" ]
  else
    [ ! -e "$_file" ] && [ ! -L "$_file" ]
  fi
}

# Whether the file is as this step left it, or as it was before that.
reprise_is_untouched() {
  reprise_is_original || { [ -f "$_kept/left" ] && grep -qxF -- "$_now" "$_kept/left"; }
}

# Prints ` by run ID` if another run left the file in its current state.
reprise_who_left_it() {
  grep -lxF -- "$_path" "$_store"/*/*/path 2> /dev/null | while IFS= read -r _other; do
    _other=${_other%/path}
    if grep -qxF -- "$_now" "$_other/left" 2> /dev/null; then
      _other=${_other%/*}
      echo " by run ${_other##*/}"
      break
    fi
  done
}

# Before a rollback: if someone has changed the file since, prints what happened and exits with 1.
reprise_compare_write() {
  reprise_read_clock
  reprise_compare_file
}

reprise_compare_file() {
  reprise_find_kept "$reprise_path"
  # Backups of earlier versions do not record the state in which the step left the file.
  if [ ! -f "$_kept/path" ] || [ ! -f "$_kept/left" ]; then return 0; fi
  reprise_written
  _changed=$_path
  if [ ! -e "$_path" ]; then _changed=$_directory; fi
  if reprise_is_untouched || reprise_is_of_run Y "$_changed"; then return 0; fi
  if [ -e "$_path" ]; then echo "$_path was changed$(reprise_who_left_it)"; else echo "$_path was removed"; fi
  exit 1
}

# Removes what an interrupted attempt left beside the file. A read-only directory must not fail the rollback.
reprise_clear_leftovers() {
  rm -f -- "$_file.$reprise_mark.part" "$_file.$reprise_mark.new" 2> /dev/null || :
  if [ -d "$_parent" ]; then (cd -P -- "$_parent" && reprise_clear_closed ".reprise-$_key") || :; fi
}

# Rebuilds the old file from its backup, in the private directory.
reprise_rebuild() {
  reprise_create "./$_name" "$(cat -- "$_kept/flags" 2> /dev/null)"
  cp -- "$_kept/was/$_name" "./$_name"
  touch -m -r "$_kept/was/$_name" "./$_name"
  touch -a "./$_name"
  # The backup itself lacks a group that the file only inherited from its directory.
  reprise_copy_metadata "$_kept/was/$_name" "./$_name" "$(awk '{ print $3 ":" $4 }' "$_kept/before" 2> /dev/null)"
  reprise_require_no_obstacle "$_path"
}

# Rolls back a `write` or `upload`. One that was refused changed nothing and has no backup.
reprise_undo_write() {
  reprise_find_kept "$reprise_path"
  if [ -e "$_kept/purged" ]; then
    reprise_is_lost "$reprise_path" "the old file was removed for good (stash --purge, gc)"
    return
  fi
  if [ -e "$_kept/nothing" ]; then
    echo "$reprise_path was not changed"
    reprise_forget
    return
  fi
  if [ -e "$_kept/had" ] && [ -e "$_kept/path" ] && [ -z "$(ls -A -- "$_kept/was" 2> /dev/null)" ]; then
    reprise_is_lost "$reprise_path" "somebody has removed the old file from $_kept"
    return
  fi
  if [ ! -f "$_kept/path" ]; then
    # If the write refused the path, the rollback would refuse it too, and there is nothing to undo.
    if [ -z "${reprise_done-}" ] && ! (reprise_walk "$reprise_path") 2> /dev/null; then
      echo "$reprise_path was not changed"
      return
    fi
    reprise_walk "$reprise_path"
    _path=$_real
    reprise_pin_target
    _beside=$_file.$reprise_mark
    if [ ! -e "$_beside" ] && [ ! -e "$_beside.absent" ]; then
      reprise_clear_leftovers
      if [ -n "${reprise_done-}" ] && ! reprise_is_undone; then
        reprise_is_lost "$reprise_path" "this host has nothing any more of what stood there"
        return
      fi
      echo "$_path was not changed"
      return
    fi
    reprise_find_kept "$reprise_path" make
    reprise_keep
    reprise_sync "$_kept"
  fi
  reprise_written
  reprise_require_same_directory "$_parent" "$_directory"
  reprise_no_directory
  if { [ -e "$_file" ] || [ -L "$_file" ]; } && ! reprise_is_untouched; then
    _replaced=$_kept/replaced
    while [ -e "$_replaced" ]; do _replaced=$_replaced.again; done
    (umask 077 && mkdir -- "$_replaced")
    cp -a -- "$_file" "$_replaced/"
    reprise_sync -f "$_replaced"
    echo "the replaced version of $_path is kept: $_replaced/$_name"
  fi
  reprise_owe "$reprise_path" changed
  if reprise_is_original; then
    reprise_clear_leftovers
    echo "$_path is as it was before: nothing to undo"
  elif [ -d "$_kept/was" ]; then
    reprise_directory
    reprise_begin
    reprise_rebuild
    reprise_finish
    echo "restored the old $_path"
  else
    rm -f -- "$_file"
    reprise_sync "$_parent"
    echo "removed $_path: it did not exist before"
  fi
  reprise_forget
}
