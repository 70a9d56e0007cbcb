# Puts a file in place atomically, and records the change. Needs files.sh, inode.sh and history.sh before it.
#
# In:  reprise_path     the file
#      reprise_mode     octal mode, or empty: the old file's
#      reprise_owner    user:group, or empty: the old file's
#      reprise_closed   `chmod` argument that restricts the file if no mode is given, or empty
#      reprise_local    the file that is copied, for messages. If it is unset, a non-empty reprise_closed means that
#                       the content has a secret
#      reprise_is_printed  not empty if code of the runbook prints the content
#      reprise_parents  the octal mode for missing directories above the file; unset if none may be created
#      content          a function (put after this text) that prints the new content

# shellcheck disable=SC2154,SC2034 # variables are shared with the other files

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

# upload.sh overrides these, and sets _new_digest.
reprise_adopt_input() { return 1; }
reprise_verify() { :; }

# Requires the directory: unless the step has `parents`, a missing one usually means a wrong path.
reprise_directory() {
  [ ! -d "$_parent" ] || return 0
  if [ -e "$_directory" ]; then
    echo "$_directory is not a directory" >&2
  elif reprise_is_hidden "$_directory"; then
    echo "$(id -un) may not enter $_above" >&2
  else
    echo "the directory $_directory does not exist" >&2
    if [ -z "${reprise_edits-}${reprise_parents-}" ]; then echo 'to create it, add to the action:  { parents }' >&2; fi
  fi
  exit 66
}

# Sets _above to the nearest existing path above $1, and succeeds if that is a directory which we may not enter.
reprise_is_hidden() {
  _above=$1
  until [ -e "${_above:-/}" ]; do _above=${_above%/*}; done
  [ -d "$_above/" ] && [ ! -x "$_above/" ]
}

# Whether the step will create _directory. Sets _above to the directory in which it begins.
reprise_lacks_parents() {
  [ -n "${reprise_parents-}" ] && [ ! -e "${_directory:-/}" ] && ! reprise_is_hidden "$_directory" && [ -d "$_above/" ]
}

# Creates the missing directories above reprise_path. Each is first noted in kept-files/RUN/KEY-parents/begun.
reprise_make_parents() (
  case $reprise_path in /*) ;; *) exit 0 ;; esac
  reprise_walk "$reprise_path"
  reprise_lacks_parents || exit 0
  case $_directory in *"$_newline"*) reprise_refuse "the name of a new directory has a line break" ;; esac
  _made=$_above _unmade=${_directory#"$_above"/}/
  reprise_find_key "$reprise_key-parents" make
  while [ -n "$_unmade" ]; do
    _made=$_made/${_unmade%%/*} _unmade=${_unmade#*/}
    reprise_walk "$_made"
    reprise_pin_target
    # A parallel step, or another host with this filesystem, may be creating it too.
    if [ -d "$_file" ]; then continue; fi
    printf '%s\n' "$_real" >> "$_kept/begun"
    reprise_sync "$_kept/begun" "$_kept/mark" "$_kept"
    if ! _error=$(umask "$(printf %o "$((~0$reprise_parents & 0777))")" && mkdir -- "$_file" 2>&1); then
      if [ -d "$_file" ]; then continue; fi
      echo "can't create $_real: ${_error##*: }" >&2
      exit 1
    fi
    # The next attempt would take it as it is.
    if [ -n "$reprise_owner" ] && ! chown -h -- "$reprise_owner" "$_file"; then
      rmdir -- "$_file"
      exit 1
    fi
    reprise_sync "$_parent"
    echo "made the directory $_real"
  done
  reprise_protect_store
)

# Enters a new private directory beside the target, in which the new file is built. Sets _attributes to the flags
# of the target.
reprise_begin() {
  cd -P -- "$_parent" || exit
  _attributes=$(lsattr -d -- . "./$_name" 2> /dev/null) || :
  _line=${_attributes%%"$_newline"*}
  if [ "${_line#* }" = . ]; then
    case $_line in *[ia]*) reprise_refuse "$_directory is immutable or append-only (see lsattr -d)" ;; esac
    _attributes=${_attributes#"$_line"}
    _attributes=${_attributes#"$_newline"}
  fi
  _attributes=${_attributes%% *}
  reprise_remove "./.reprise-$reprise_run${reprise_tag-}-$reprise_key.new"
  reprise_clear_closed ".reprise-$reprise_run${reprise_tag-}-$reprise_key"
  reprise_enter_closed ".reprise-$reprise_run${reprise_tag-}-$reprise_key"
  reprise_leave_closed_at_exit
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

# Copies the neighbour $1 if a link to it would be wrong: it is a link within the directory, which may lead to the old
# file, or is named after the file, like the `NAME.db` or `NAME.bak` that a validator may write.
reprise_copy_neighbour() {
  if [ -L "$1" ]; then
    _target=$(readlink -- "$1")
    case ${_target#./} in */* | ..) ;; *) ln -s -- "$_target" "./${1#../}" && return ;; esac
  fi
  case $1 in "../$_name"?*) [ -f "$1" ] && { cp -p -- "$1" . 2> /dev/null || :; } ;; *) return 1 ;; esac
}

# Runs `validating`, the code of the step's `validate`, on the new file. Links stand in for the other entries of
# the directory, so that the file finds what it includes by a relative path.
reprise_require_valid() {
  [ -n "${reprise_validate-}" ] || return 0
  _has_neighbours=yes
  set --
  for _entry in ../* ../.[!.]* ../..?*; do
    case $_entry in "../$_name" | ../.reprise-*) continue ;; esac
    if [ -e "$_entry" ] && ! reprise_copy_neighbour "$_entry"; then set -- "$@" "$_entry"; fi
    if [ "$#" -lt 200 ]; then continue; fi
    ln -s -- "$@" .
    set --
  done
  if [ "$#" -gt 0 ]; then ln -s -- "$@" .; fi
  reprise_call validating "$PWD/$_name" < /dev/null
  [ "$_status" -ne 0 ] || return 0
  echo "\`validate\` rejected the new content; $_path was not changed" >&2
  exit "$_status"
}

# Looks at the file to be replaced. Sets _before to its mode and owner, and _seen to its checksum if the new
# content is computed from it.
reprise_examine() {
  _before='' _flags='' _seen=''
  [ -e "../$_name" ] || return 0
  reprise_readable "../$_name"
  reprise_remember "../$_name"
  _before="$_mode $_owner $_group" _before_bytes=$_bytes
  reprise_check_rename "$_path" "$_links"
  reprise_pick_flags
  reprise_inherit_nothing
  if [ -n "${reprise_edits-}" ]; then
    reprise_digest_file "../$_name"
    _seen=$_digest
  fi
}

# Sets _default_mode for a file without `mode`. Code may print a private file, so it obeys the umask, as a redirection does.
reprise_find_default_mode() {
  _default_mode=644
  if [ -n "${reprise_is_printed-}" ]; then _default_mode=$(printf %o "$((0644 & ~0$(umask)))"); fi
}

# Makes ./$_name the complete new file, and sets _left to its state.
reprise_build() {
  reprise_create "./$_name" "$_flags"
  if ! reprise_adopt_input; then
    reprise_call content > "./$_name"
    [ "$_status" -eq 0 ] || exit "$_status"
  fi
  reprise_verify
  if [ -n "$_before" ]; then
    reprise_copy_remembered "../$_name" "./$_name"
  else
    reprise_find_default_mode
    chmod -- "${reprise_mode:-0$_default_mode}" "./$_name"
    # A new file with a secret is closed to its group too, since nobody chose that group.
    if [ -z "${reprise_local-}" ]; then reprise_closed=${reprise_closed:+go-rwx}; fi
  fi
  if [ -z "$_before" ] || [ -n "$reprise_owner$reprise_mode$reprise_closed" ]; then reprise_set_rights; fi
  _digest=${_new_digest-}
  if [ -z "$_digest" ]; then reprise_digest_file "./$_name"; fi
  _left="$_digest $_mode $_owner $_group"
}

# Leaves the result of `reprise_look`.
reprise_set_rights() {
  if [ -n "$reprise_owner" ]; then reprise_change_owner "./$_name" "$reprise_owner" "$reprise_mode"; fi
  if [ -n "$reprise_mode" ]; then chmod -- "$reprise_mode" "./$_name"; fi
  reprise_look "./$_name"
  if [ -n "$reprise_mode" ] || [ -z "$reprise_closed" ]; then return 0; fi
  _wider=$_mode
  chmod -- "$reprise_closed" "./$_name"
  reprise_look "./$_name"
  if [ "$_mode" = "$_wider" ]; then return 0; fi
  if [ -n "${reprise_local-}" ]; then
    echo "$_path is no more widely readable than $reprise_local: \`mode\` overrides this"
  else
    echo "$_path contains a secret: its mode is now $_mode; \`mode\` overrides this"
  fi
}

# Whether the target already is in the state _left, which was just read. Its owner counts only if the step names one.
reprise_is_current() {
  [ -n "$_before" ] && [ "$_before_bytes" = "$_bytes" ] && [ -f "../$_name" ] || return 1
  reprise_digest_file "../$_name"
  _now="$_digest $_before"
  # The ls of uutils shows + for any extended attribute, also for one that the new file could not be given.
  _alike=$_left
  if [ "${_before%% *}" = "$_mode+" ]; then _alike="${_left%% *} $_mode+ $_owner $_group"; fi
  if [ -n "$reprise_owner" ]; then [ "$_now" = "$_alike" ]; else [ "${_now% * *}" = "${_alike% * *}" ]; fi
}

# Ends an action whose file needs no change, and is in the state _now.
reprise_leave_as_it_is() {
  _has_changed=
  if reprise_has_changed; then _has_changed=yes; fi
  reprise_count_records
  # If another step of the run has given it this content, undoing that step must not take it away.
  if reprise_is_left_by_another; then
    _left=$_now
    reprise_record
    reprise_sync "$_kept/was/$_name" "$_kept/before" "$_kept/left" "$_kept/path" "$_kept"
  elif [ "$_records" -eq 0 ]; then
    reprise_note_unchanged
  fi
  echo "$_path already has this content"
  reprise_owe "$reprise_path"
  if [ -n "$_has_changed" ]; then exit 0; fi
  reprise_exit_unchanged
}

# Writes any file. `reprise_write` (plain.sh) has a shorter path for most.
reprise_write_any() {
  _measured_store=
  if [ -n "${reprise_parents-}" ]; then reprise_make_parents; fi
  reprise_target
  reprise_directory
  reprise_no_strangers
  reprise_begin
  reprise_examine
  reprise_build
  if reprise_is_current; then reprise_leave_as_it_is; fi
  reprise_require_no_obstacle "$_path"
  reprise_require_valid
  reprise_count_records
  reprise_record
  reprise_keep_spare
  reprise_install reprise_finish
}

# Puts the new file in place with the function $1, which syncs the record first.
reprise_install() {
  reprise_note_owed "$reprise_path" changed
  reprise_with "$_unsynced" "$1" ${_before:+"$_kept/was/$_name" "$_kept/was" "$_kept/flags"} \
    ${reprise_edits:+"$_kept/edits" "$_kept/rights"} "$_kept/before" "$_kept/left" "$_kept/path" "$_kept" "${_kept%/*}.log"
  if [ -n "$_before" ]; then
    echo "wrote $_path, the old one is $_kept/was/$_name"
  else
    echo "wrote $_path"
  fi
}
