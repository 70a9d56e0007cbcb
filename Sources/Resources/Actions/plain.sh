# The short path of `write` and `line`. It gives the same file and the same record as write.sh with half the programs.
# Needs files.sh, inode.sh, history.sh and write.sh before it.
#
# It is for a small file of our own without links, flags, ACL or label, in a directory that nobody else can change, on a
# host with GNU's tools. The new file, the draft, is built beside the old one, and is private until it has its final mode.
# Everything else is left to write.sh, and so is every refusal.

# shellcheck disable=SC3013,SC3067 # all shells have -ef, -O and -G

reprise_write() {
  _measured_store=
  if reprise_is_plain; then reprise_write_plain; else reprise_write_any; fi
}

# Enters the file's directory, and sets what reprise_target and reprise_examine would.
reprise_is_plain() {
  # Code of the runbook would see the draft, and could take long enough to outdate what is found here.
  [ -n "${reprise_content+text}${reprise_edits-}" ] && [ -z "${reprise_validate-}$reprise_closed" ] || return 1
  [ ! -d /sys/fs/selinux ] || return 1
  if [ -n "${reprise_in_container-}" ] && (reprise_find_volume "$reprise_path"); then return 1; fi
  case $reprise_owner in :* | *: | *.*) return 1 ;; esac
  case $reprise_path in *"$_newline"* | */) return 1 ;; /[!/]*/*) ;; *) return 1 ;; esac
  _path=$reprise_path _file=$reprise_path _name=${reprise_path##*/} _directory=${reprise_path%/*}
  _parent=$_directory _draft=./.reprise-$reprise_run${reprise_tag-}-$reprise_key.new _before='' _seen=''
  cd -P -- "$_directory" 2> /dev/null && [ "$PWD" = "$_directory" ] && [ -O . ] && [ -r . ] && [ -w . ] || return 1
  if reprise_any_exists "$_draft" "${_draft%.new}" || ! reprise_has_gnu_tools; then return 1; fi
  set -- .
  if reprise_any_exists "./$_name"; then set -- . "./$_name"; fi
  _above=$_directory
  while [ "$reprise_uid" -eq 0 ] && [ -n "$_above" ]; do
    _above=${_above%/*}
    set -- "$@" "$_above/"
  done
  _listed=$(LC_ALL=C ls -ldnU --block-size=1 -- "$@" 2> /dev/null) || return 1
  for _entry; do
    reprise_is_plain_entry "$_entry" "${_listed%%"$_newline"*}" || return 1
    _listed=${_listed#*"$_newline"}
  done
  [ . -ef "$_directory" ] && reprise_has_no_flags && { [ -z "$_before" ] || reprise_is_on_this_mount; }
}

# Judges the directory, the file or a directory above them ($1) by its line of `ls` ($2).
reprise_is_plain_entry() {
  set -f
  # shellcheck disable=SC2086 # split on purpose
  set -- "$1" $2
  set +f
  [ "$4" -eq "$reprise_uid" ] || return 1
  case $1:$2 in
    # In a sticky directory, no other user can replace an entry of root's.
    .:d????-??-? | /*:d????-??-? | /*:d????????t) ;;
    ./*:-??[-x]??[-x]??[-x])
      _before="$2 $4 $5" _ids=$4:$5
      [ "$3" -eq 1 ] && [ "$6" -lt 1000000 ] && [ -r "$1" ] && { [ "$reprise_uid" -eq 0 ] || reprise_is_ours "$1"; }
      ;;
    *) return 1 ;;
  esac
}

reprise_has_no_flags() {
  _listed=$(lsattr -d -- . "./$_name" 2> /dev/null) || :
  _line=${_listed#*"$_newline"}
  case ${_listed%% *}${_line%% *} in *[AacCdijmsStux]*) return 1 ;; esac
}

reprise_is_on_this_mount() {
  reprise_read_mount 6< . || return
  set -- "$_mount"
  reprise_read_mount 6< "./$_name" && [ "$_mount" = "$1" ]
} 2> /dev/null

# Sets _mount to the mount of descriptor 6.
reprise_read_mount() {
  [ -r /proc/self/fdinfo/6 ] || return 1
  while read -r _word _mount && [ "$_word" != mnt_id: ]; do :; done < /proc/self/fdinfo/6
  [ -n "$_mount" ]
}

reprise_write_plain() {
  if ! (umask 077 && set -C && : > "$_draft") 2> /dev/null; then
    reprise_write_any
    return
  fi
  trap 'reprise_remove "$_draft"' EXIT
  trap 'exit 143' TERM
  if [ -n "$_before" ] && [ -n "${reprise_edits-}" ]; then
    reprise_digest_file "./$_name"
    _seen=$_digest
  fi
  reprise_call content > "$_draft"
  [ "$_status" -eq 0 ] || exit "$_status"
  reprise_count_records
  if ! { reprise_set_plain_rights && reprise_begin_plain_record; } 2> /dev/null; then
    reprise_leave_plain
    return
  fi
  if [ "$_state" = "$_left" ]; then
    reprise_leave_plain_as_it_is
    return
  fi
  reprise_complete_record "$_draft"
  reprise_install reprise_finish_plain
}

# Gives the draft its owner, then its mode, and sets _rights to the result.
reprise_set_plain_rights() {
  _rights=$_before _new_ids=$reprise_owner
  if [ -n "$_before" ]; then
    case $reprise_owner in
      '') reprise_is_ours "./$_name" && reprise_is_ours "$_draft" || _new_ids=$_ids ;;
      *:*) ;;
      *) _new_ids=$reprise_owner:${_ids#*:} ;;
    esac
  fi
  [ -z "$_new_ids" ] || chown -- "$_new_ids" "$_draft" || return
  if [ -n "$_before" ]; then
    if [ -n "$reprise_mode" ]; then set -- xattr; else set -- mode,xattr; fi
    reprise_copy_exactly -P --attributes-only "--preserve=$1" -- "./$_name" "$_draft" || return
    if [ -z "$_new_ids$reprise_mode" ]; then return 0; fi
  fi
  if [ -z "$_before" ] || [ -n "$reprise_mode" ]; then chmod -- "${reprise_mode:-0644}" "$_draft" || return; fi
  reprise_look "$_draft"
  _rights="$_mode $_owner $_group"
  [ -z "$_before" ] || [ -n "$reprise_owner$reprise_mode" ] || [ "$_rights" = "$_before" ]
}

# Begins the task's next record, and sets _state and _left for it.
reprise_begin_plain_record() {
  reprise_find_key "$reprise_key-$((_records + 1))"
  [ ! -e "$_kept" ] && reprise_find_store make && reprise_prefer_free_store && [ "$_measured_store" = "$_store" ] || return 1
  _inside=${_before:+was}
  reprise_make_kept || return
  reprise_keep_plain_file && return
  reprise_drop_plain_record
  return 1
}

# The store must stay, even if it is empty: `line` has locked it.
reprise_drop_plain_record() { rm -rf -- "$_kept"; }

# The old file is copied before it is compared: then one process checksums both the copy and the draft.
reprise_keep_plain_file() {
  _state='no file' _copy=$_kept/was/$_name
  if [ -z "$_before" ]; then
    ! reprise_any_exists "./$_name" && _sums=$(cksum -- "$_draft") || return
  else
    true > "$_kept/had" && echo > "$_kept/flags" || return
    reprise_copy_exactly -a --preserve=xattr -- "./$_name" "$_kept/was/" || return
    [ ! -L "$_copy" ] && [ -f "$_copy" ] && [ -O "$_copy" ] || return
    _sums=$(cksum -- "$_draft" - < "$_copy") || return
    _line=${_sums#*"$_newline"}
    reprise_set_digest "${_line% -}"
    [ "${_seen:-$_digest}" = "$_digest" ] || return
    _state="$_digest $_before"
  fi
  reprise_set_digest "${_sums%% ./*}"
  _left="$_digest $_rights"
}

# The arguments are further files that must be on disk before the rename.
reprise_finish_plain() {
  reprise_sync "$@" "$_draft"
  mv -f -T -- "$_draft" "./$_name"
  trap - EXIT TERM
  reprise_sync .
}

reprise_leave_plain_as_it_is() {
  _now=$_state
  reprise_drop_plain_record
  if reprise_is_left_by_another; then reprise_leave_plain; else reprise_leave_as_it_is; fi
}

# Hands over to write.sh, which starts again.
reprise_leave_plain() {
  rm -f -- "$_draft"
  trap - EXIT TERM
  reprise_write_any
}
