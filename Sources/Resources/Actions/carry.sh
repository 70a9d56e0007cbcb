# Moves the entries of a stash between two directories, so that they arrive as they were. Needs files.sh and acl.sh before it.
#
# In:  here, there   the devices of the two directories
#      directory     the stashed directory, for messages
#      is_stashing   not empty on the way into the stash
#
# shellcheck shell=sh disable=SC2154 # stash.sh sets them

# Moves the other arguments into $1: by rename, or across filesystems by copy, comparison and removal. A copy
# gets its name once its content is synced, and the original is removed once that name is synced. So after a
# power cut every file is complete on at least one side. Each lot costs two syncs.
reprise_carry() {
  carry_into=$1
  shift
  if [ "$here" = "$there" ]; then
    mv -- "$@" "$carry_into/"
    return
  fi
  source=${1%/*}
  if [ -n "${is_stashing-}" ]; then reprise_require_way_back "$@"; fi
  cd -P -- "$carry_into" || exit
  reprise_clear_closed .reprise-part
  reprise_enter_closed .reprise-part
  reprise_require_no_default_acl
  # Only an explicit --preserve makes cp fail when it can't copy an attribute.
  if [ -n "${is_stashing-}" ] && reprise_has_gnu_cp; then
    reprise_copy_exactly -a --preserve=xattr -- "$@" .
  else
    cp -a -- "$@" .
  fi
  for carried in "$@"; do
    shift
    set -- "$@" "./${carried##*/}"
  done
  reprise_complete_copies "$source" "$@"
  if ! reprise_copy_flags "$source" "$@" && [ -n "${is_stashing-}" ]; then
    reprise_leave_closed
    reprise_refuse "files of $directory have flags (see lsattr) that a copy would lose; choose a destination on a filesystem that has them"
  fi
  if [ "$(reprise_sum "$source" "$@")" != "$(reprise_sum . "$@")" ]; then
    echo "the copy of the files of $directory differs in content, owner or mode: the originals were not removed" >&2
    exit 74
  fi
  reprise_sync -f .
  mv -- "$@" ..
  reprise_leave_closed
  reprise_sync -f .
  # Rename before deleting, so that an interruption leaves no half-deleted directory under its old name.
  cd -P -- "$source" || exit
  reprise_clear_closed .reprise-gone
  reprise_enter_closed .reprise-gone
  for carried in "$@"; do
    shift
    set -- "$@" "../${carried#./}"
  done
  # If one entry can't be moved, the others are still removed: their copies are complete.
  carry_status=0
  mv -- "$@" . || carry_status=$?
  reprise_leave_closed
  return "$carry_status"
}

reprise_require_no_default_acl() {
  reprise_stop_inheriting && return
  reprise_leave_closed
  reprise_refuse "copies of the files of $directory would inherit a default ACL; install acl or attr"
}

# Refuses to copy the arguments, entries of `source`, unless a rollback can copy them back with the same permissions.
reprise_require_way_back() {
  if reprise_may_hide_acl "$@"; then
    reprise_refuse "group permissions in $directory may be the masks of ACLs, which a copy would lose; install acl or attr"
  fi
  if reprise_has_other_names "$@"; then
    reprise_refuse "files of $directory have hard links that a copy would cut; choose a destination on their own filesystem"
  fi
  cd -P -- "$source" || exit
  reprise_may_have_default_acl || return 0
  reprise_enter_closed .reprise-gone
  reprise_require_no_default_acl
  reprise_leave_closed
}

# Whether a file in the arguments also has a name outside them.
reprise_has_other_names() {
  find "$@" ! -type d -links +1 -exec stat -c '%d:%i %h' {} + |
    awk '{ missing[$1] = $2 - ++seen[$1] } END { for (file in missing) if (missing[file]) exit 0; exit 1 }'
}

# Prints those flags of the other arguments, relative to the directory $1, that a new file there would not inherit. With
# no such flag it prints nothing, as it does without lsattr.
reprise_own_flags() (
  cd -P -- "$1" || exit
  shift
  inherited=$(lsattr -d . 2> /dev/null) || return 0
  inherited=$(printf %s "${inherited%% *}" | tr -d -)
  find "$@" \( -type f -o -type d \) -exec lsattr -d {} + 2> /dev/null |
    awk -v inherited="_$inherited" '$2 ~ /^\.\// { gsub("[^AcCdDjmsStTux]|[" inherited "]", "", $1); if ($1 != "") print $1 }' | sort -u
)

# Gives the copies in this directory the flags of their originals in $1, and fails if that can't be done.
reprise_copy_flags() {
  flags=$(reprise_own_flags "$@" | tr -d '\n')
  [ -n "$flags" ] || return 0
  flagged=$1
  shift
  # Names may hold line breaks, so each file is asked by itself.
  # shellcheck disable=SC2016 # the inner shell expands them
  find "$@" \( -type f -o -type d \) -exec sh -c '
    of() { lsattr -d "$1" | head -n 1 | cut -d " " -f 1 | tr -cd "$2"; }
    flags=$1
    shift
    for copy; do
      wanted=$(of "$0/$copy" "$flags")
      [ -z "$wanted" ] || { chattr "+$wanted" "$copy" && [ "$(of "$copy" "$wanted")" = "$wanted" ]; } || exit 1
    done' "$flagged" "$flags" {} +
}

# Prints a checksum of the names and contents of the other arguments, relative to the directory $1. When
# stashing it covers owners and modes too, since a rollback could not restore what the copy has lost.
reprise_sum() (
  cd -P -- "$1" || exit
  shift
  {
    find "$@" -exec stat -c "%n${is_stashing:+ %f %u %g}" {} + | LC_ALL=C sort
    find "$@" -type f -exec "$reprise_summer" {} + | LC_ALL=C sort
    find "$@" -type l -exec stat -c %N {} + | LC_ALL=C sort
  } | reprise_digest
)
