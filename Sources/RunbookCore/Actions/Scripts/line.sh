# Sets one line of a file: a `write` whose content is computed from the file itself. Needs files.sh, inode.sh
# and write.sh before it.
#
# In:  reprise_line      the line, without a line break
#      reprise_pattern   an extended regular expression for the line to replace; may be empty

# shellcheck disable=SC2154 # `_path`, `_file`, `_store` and `reprise_…` come from the others and the engine

# Prints the number of the last line of _source that grep finds with these arguments, or 0.
reprise_last_match() {
  _found=$(LC_ALL=C grep -an "$@" < "$_source") || [ $? -eq 1 ] || exit 65
  printf '%s\n' "${_found:-0}" | tail -n 1 | LC_ALL=C cut -d : -f 1
}

# Sets _source to a name for the file that no other user can redirect.
reprise_open_source() {
  if [ ! -e "$_file" ]; then
    echo "$_path does not exist: \`line\` edits a file, \`content\` creates one" >&2
    exit 66
  fi
  reprise_regular "$_file"
  _source=$_file
  if reprise_is_swappable "$_parent" "$_name"; then
    exec 8< "$_file"
    _source=/proc/self/fd/8
    [ "$(readlink "$_source")" = "$_path" ] || reprise_refuse "$_path was swapped"
  fi
}

content() {
  if [ "$(printf %s "$reprise_line$reprise_pattern" | wc -l)" -ne 0 ]; then
    echo "the line for $_path, or its pattern, contains a line break" >&2
    exit 65
  fi
  reprise_open_source
  _same=$(reprise_last_match -xF -e "$reprise_line")
  _match=0
  if [ -n "$reprise_pattern" ]; then _match=$(reprise_last_match -E -e "$reprise_pattern"); fi
  if [ "$_match" -gt "$_same" ]; then
    head -n "$((_match - 1))" < "$_source"
    printf '%s\n' "$reprise_line"
    tail -n "+$((_match + 1))" < "$_source"
    return
  fi
  cat < "$_source"
  if [ "$_same" -eq 0 ]; then
    if [ -n "$(tail -c 1 < "$_source")" ]; then echo; fi
    printf '%s\n' "$reprise_line"
  fi
}

reprise_set_line() {
  # Without the lock, parallel steps that edit one file could drop each other's line.
  if command -v flock > /dev/null; then
    reprise_find_store make
    exec 9< "$_store"
    flock 9 2> /dev/null || :
  fi
  reprise_write
}
