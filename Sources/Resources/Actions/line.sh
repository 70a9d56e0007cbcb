# Edits lines of a file: a `write` whose content is computed from the file itself. Needs files.sh, inode.sh,
# history.sh, write.sh, plain.sh, edit.sh and turn.sh before it.
#
# In:  reprise_edit_count   the number of edits in reprise_edits
#      reprise_creates      not empty if a missing file counts as an empty one

# shellcheck disable=SC2154,SC3013 # `_path`, `_file` and `reprise_…` come from the others and the engine; all shells have -ef

# Sets _source to a name for the file that no other user can redirect.
reprise_open_source() {
  if [ ! -e "$_file" ]; then
    _source=/dev/null
    [ -z "${reprise_creates-}" ] || return 0
    echo "$_path does not exist: if that is expected, add \`create\` to the \`line\`" >&2
    exit 66
  fi
  reprise_regular "$_file"
  _source=$_file
  if [ -z "${_is_plain-}" ] && reprise_is_swappable "$_parent" "$_name"; then
    exec 8< "$_file"
    _source=/proc/self/fd/8
    [ "$(readlink "$_source")" = "$_path" ] || reprise_refuse "$_path was swapped"
  fi
}

content() {
  _edits=$reprise_edits$_newline _count=0
  while [ -n "$_edits" ]; do _edits=${_edits#*"$_newline"} _count=$((_count + 1)); done
  if [ "$_count" -ne "$((4 * reprise_edit_count))" ]; then
    echo "a line for $_path, its pattern or its section contains a line break" >&2
    exit 65
  fi
  reprise_open_source
  reprise_edit "$_source"
}

reprise_set_line() {
  reprise_lock_store make
  # The lock names the store, which a host without `flock` has not looked for yet.
  [ -n "${_store-}" ] || reprise_find_store make
  if [ -n "${reprise_parents-}" ]; then reprise_make_parents; fi
  _examined=/dev/null
  if [ -f "$reprise_path" ] && [ -r "$reprise_path" ]; then _examined=$reprise_path; fi
  reprise_write_in_turn 8< "$_examined"
}

# The test for the short path also shows that the lock can be made safely, which saves examining the directory twice.
reprise_write_in_turn() {
  if reprise_is_plain; then
    _is_plain=yes
    reprise_in_turn reprise_write_examined
  else
    reprise_target
    reprise_in_turn reprise_write_any
  fi
}

# Descriptor 8 is the file as it was before that test. Another edit may have replaced it since.
reprise_write_examined() {
  if [ -z "$_waited_for" ] && { [ /proc/self/fd/8 -ef "./$_name" ] || { [ -z "$_before" ] && ! reprise_any_exists "./$_name"; }; }; then
    reprise_write_plain
  else
    _is_plain=
    reprise_write
  fi
}
