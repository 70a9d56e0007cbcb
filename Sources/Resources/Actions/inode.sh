# Carries a file's metadata over to the file that replaces it: owner, group, mode, ACL, extended attributes,
# capabilities, security label and flags. Needs files.sh and acl.sh before it.
#
# A function that can't preserve something sets _obstacle to the reason. The caller refuses with
# reprise_require_no_obstacle once it knows that the file has to change.
#
# shellcheck shell=sh disable=SC2154,SC3067 # `_mode`, `_owner` and `_group` come from files.sh; all shells have -O

_obstacle=

reprise_require_no_obstacle() {
  [ -n "$_obstacle" ] || return 0
  reprise_refuse "$1 can't be replaced: $_obstacle"
}

# Sets _attributes to the chattr flags of $1, as lsattr prints them.
reprise_read_attributes() {
  _attributes=$(lsattr -d -- "$1" 2> /dev/null) || :
  _attributes=${_attributes%% *}
}

# Sets _flags to those of _attributes that a new file can be given.
reprise_pick_flags() {
  _flags=
  for _flag in A c C d j m s S t u x; do
    case $_attributes in *"$_flag"*) _flags=$_flags$_flag ;; esac
  done
}

# In a private directory: creates the empty file $1 with the flags $2. Some flags take effect only on an empty file.
reprise_create() {
  : > "$1"
  if [ -n "$2" ] && ! chattr "+$2" "$1"; then _obstacle="its flags ($2) would be lost"; fi
}

# In a private directory, before a file is built there that takes the place of another.
reprise_inherit_nothing() {
  reprise_stop_inheriting || _obstacle="it would inherit the default ACL of its directory; install acl or attr"
}

# Prints all extended attributes of $1 as NAME=HEX, except those that sign its content.
reprise_xattrs_of() {
  { getfattr -h -d -m - -e hex -- "$1" 2> /dev/null || :; } | sed '/^#/d; /^$/d; /^security\.ima=/d; /^security\.evm=/d' | sort
}

# Copies the mode, ACL and extended attributes of $1 to $2. Both must be in private directories, or $2 must be
# checked afterwards.
reprise_copy_permissions() {
  [ -w "$2" ] || chmod -- u+w "$2"
  # Ask which cp this is only if it fails.
  if [ -z "$_has_gnu_cp" ] && reprise_copy_exactly -P --attributes-only --preserve=mode,xattr -- "$1" "$2" 2> /dev/null; then
    _has_gnu_cp=yes
    return 0
  fi
  if reprise_has_gnu_cp; then
    [ -w "$2" ] || chmod -- u+w "$2"
    reprise_copy_exactly -P --attributes-only --preserve=mode,xattr -- "$1" "$2"
    return
  fi
  if ! reprise_has_getfattr && reprise_has_getfacl; then
    _acl=$(getfacl -c -n -p -- "$1") || return
    [ "$_acl" = "$(getfacl -c -n -p -- "$2")" ] || printf '%s\n' "$_acl" | setfacl --set-file=- -- "$2" || return
  fi
  _xattrs=$(reprise_xattrs_of "$1")
  if [ "$_xattrs" != "$(reprise_xattrs_of "$2")" ]; then
    chmod -- u+w "$2"
    # The directory's default ACL does not apply to a file that already existed.
    setfattr -h -x system.posix_acl_access -- "$2" 2> /dev/null || :
    # In reverse order, because the ACL may take away the write permission that `user.` attributes need.
    printf '%s\n' "$_xattrs" | sort -r | while IFS= read -r _xattr; do
      if [ -n "$_xattr" ]; then setfattr -h -n "${_xattr%%=*}" -v "${_xattr#*=}" -- "$2" || exit; fi
    done || return
  fi
  chmod -- "$(stat -c %a -- "$1")" "$2"
}

# Gives $2 the metadata of $1, with the owner $3 (UID:GID) if given. Call it after writing the content:
# a write clears capabilities and set-ID bits.
reprise_copy_metadata() {
  reprise_remember "$1"
  _ids=${3:-$_ids}
  if [ -n "${3-}" ]; then _is_ours=; fi
  reprise_copy_remembered "$1" "$2"
}

# Notes the owner, mode and label of $1. If another user swaps the file later, the copy will not match them.
reprise_remember() {
  _is_ours='' _label=''
  reprise_look "$1"
  _ids=$_owner:$_group _old_mode=$_mode _old_links=$_links _old_bytes=$_bytes
  if [ "$_owner" = "$reprise_uid" ] && reprise_is_ours "$1"; then _is_ours=yes; fi
  if [ -d /sys/fs/selinux ] || [ "${_mode%.}" != "$_mode" ]; then
    _label=$(stat -c %C -- "$1" 2> /dev/null) || _label=
  fi
}

# Gives $2 what reprise_remember has noted, and the permissions of $1. Leaves the result of `reprise_look $2`.
reprise_copy_remembered() {
  if [ -z "$_is_ours" ] || ! reprise_is_ours "$2"; then
    chown -- "$_ids" "$2" 2> /dev/null || :
  fi
  reprise_copy_permissions "$1" "$2" || _obstacle="its ACL, capabilities or extended attributes would be lost"
  reprise_regular "$2"
  if [ -n "$_label" ] && [ "$_label" != "$(stat -c %C -- "$2" 2> /dev/null)" ]; then
    chcon -- "$_label" "$2" || _obstacle="its security label $_label would be lost"
  fi
  reprise_look "$2"
  if [ "$_owner:$_group" != "$_ids" ]; then
    reprise_owner_obstacle "$1"
  elif [ "${_mode%.}" != "${_old_mode%.}" ]; then
    _obstacle=${_obstacle:-"its mode $_old_mode would become $_mode"}
  fi
}

# Whether $1 has our user and our group.
reprise_is_ours() { [ -O "$1" ] && [ -G "$1" ]; }

reprise_owner_obstacle() {
  _obstacle="$(id -un) can't preserve its owner and group ($(stat -c %U:%G -- "$1")); use as \"root\""
}

# From a private directory: saves the metadata of ../$_name, whose full path is $1, in the empty file
# ./.reprise-old and in _flags. Later steps read that snapshot, which no other user can swap.
reprise_snapshot() {
  reprise_readable "../$_name"
  reprise_inherit_nothing
  reprise_create ./.reprise-old ''
  reprise_copy_metadata "../$_name" ./.reprise-old
  reprise_read_attributes "../$_name"
  reprise_check_rename "$1" "$_old_links"
  reprise_pick_flags
}

# Requires that $1, which is the file _path, is a regular file that we can read.
reprise_readable() {
  reprise_regular "$1"
  if [ ! -r "$1" ]; then
    echo "$_path can't be read" >&2
    exit 77
  fi
}

# Looks for what rules out replacing the file at the path $1, with $2 names and the flags _attributes, by a rename.
reprise_check_rename() {
  if [ "$2" -gt 1 ]; then
    _obstacle="it has $2 hard links, and the other names would keep the old content"
  fi
  case $_attributes in
    *i*) _obstacle="it is immutable (chattr -i removes the flag)" ;;
    *a*) _obstacle="it is append-only (chattr -a removes the flag)" ;;
  esac
  if reprise_may_hide_acl "$1"; then _obstacle="its group's permissions may be the mask of an ACL; install acl or attr"; fi
  if reprise_is_mount_point "$1"; then _obstacle="it is a mount point; change it in place with \`run\`"; fi
}

# If $1 ends with a slash: whether any entry of that directory is one.
reprise_is_mount_point() {
  _escaped=$1
  case $1 in
    *\\* | *' '* | *'	'*) _escaped=$(printf '%s\n' "$1" | sed 's/\\/\\134/g; s/ /\\040/g; s/	/\\011/g') ;;
  esac
  _escaped=$_escaped awk '
    BEGIN { path = ENVIRON["_escaped"] }
    path ~ /\/$/ { sub(/[^\/]*$/, "", $5) }
    $5 == path { found = 1 }
    END { exit !found }' /proc/self/mountinfo 2> /dev/null
}

# Gives the new file $1 the owner $2, and restores what chown clears. Set-ID bits pass to another owner only
# with an explicit mode $3: the previous owner may have set them.
reprise_change_owner() {
  _set_id=
  if [ -u "$1" ]; then _set_id=%u; fi
  if [ -g "$1" ]; then _set_id=$_set_id:%g; fi
  rm -f ./.reprise-old
  reprise_create ./.reprise-old ''
  reprise_copy_metadata "$1" ./.reprise-old
  chown -- "$2" "$1"
  if [ -z "$3" ] && [ "$(stat -c "=$_set_id" -- "$1")" != "$(stat -c "=$_set_id" ./.reprise-old)" ]; then
    _obstacle="its set-ID bit would pass to $2; give a \`mode\` with or without that bit"
  else
    reprise_copy_permissions ./.reprise-old "$1"
  fi
}
