# Uploads a directory: unpacks the archive on standard input (DirectoryArchive.swift) with one `write` for each
# file, so each has its own backup. Needs files.sh, inode.sh, write.sh and upload.sh before it.
#
# The step's backup directory for reprise_path has the file `begun`, with a line `f PATH` for each file and
# `d PATH` for each directory that the step created. Each line is written before its change.

# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables are shared with the others, and set per subshell

# Sets _file to a safe name for the directory $1, which need not exist.
reprise_locate() {
  reprise_walk "$1"
  reprise_pin_target
}

reprise_tree_wanted() {
  case $reprise_path in
    /*) ;;
    *) echo "the path $reprise_path is not absolute" >&2; exit 64 ;;
  esac
  reprise_locate "$reprise_path"
  reprise_directory
}

reprise_note_entry() {
  printf '%s %s\n' "$1" "$reprise_path" >> "$_tree/begun"
  reprise_sync "$_tree/begun"
}

reprise_unpack_directory() {
  reprise_locate "$reprise_path"
  if [ -d "$_file" ]; then return 0; fi
  if [ -e "$_file" ]; then reprise_refuse "$_real exists and is not a directory"; fi
  reprise_note_entry d
  (umask "$(printf %03o "$((~0$_entry_mode & 077))")" && mkdir -- "$_file")
  if [ -n "$reprise_owner" ]; then chown -h -- "$reprise_owner" "$_file"; fi
}

reprise_unpack_file() {
  reprise_local=${reprise_local%/}/$_entry_name
  if [ ! -e "$reprise_path" ]; then reprise_mode=${reprise_mode:-$_entry_mode}; fi
  case $_entry_mode in
    ?[0-3][0-3]) reprise_closed=go-rwx ;;
    ?[0-3]?) reprise_closed=g-rwx ;;
    ??[0-3]) reprise_closed=o-rwx ;;
  esac
  reprise_note_entry f
  reprise_write
}

content() { tail -c "+$((_entry_offset + 1))" -- "$_tree/archive" 2> /dev/null | head -c "$_entry_size"; }

reprise_adopt_input() { return 1; }

reprise_verify() {
  [ "$(wc -c < "./$_name")" -eq "$_entry_size" ] || reprise_refuse "$_path could not be unpacked"
}

reprise_upload_tree() {
  reprise_tree_wanted
  reprise_find_kept "$reprise_path" make
  _tree=$_kept
  : >> "$_tree/begun"
  trap 'rm -f -- "$_tree/archive"' EXIT
  cat > "$_tree/archive"
  if ! reprise_is_it "$_tree/archive"; then
    echo "$reprise_local changed or was damaged during the upload; nothing was installed" >&2
    exit 74
  fi
  _entry_offset=$(LC_ALL=C sed '/^$/q' "$_tree/archive" | wc -c)
  while IFS=/ read -r _entry_kind _entry_mode _entry_size _entry_name && [ -n "$_entry_kind" ]; do
    (
      reprise_path=$reprise_path$_entry_name
      if [ "$_entry_kind" = d ]; then reprise_unpack_directory; else reprise_unpack_file; fi
    ) < /dev/null
    _entry_offset=$((_entry_offset + _entry_size))
  done < "$_tree/archive"
}

# Runs $2 for each entry of the kind $1, children first, with its path in reprise_path.
reprise_each_entry() {
  LC_ALL=C sed -n "s/^$1 //p" "$_kept/begun" | LC_ALL=C sort -ru | while IFS= read -r reprise_path; do
    ("$2") < /dev/null
  done
}

reprise_compare_entry() { (reprise_compare_file) || :; }

reprise_compare_tree() {
  reprise_read_clock
  reprise_find_kept "$reprise_path"
  [ -f "$_kept/begun" ] || return 0
  _changes=$(reprise_each_entry f reprise_compare_entry)
  [ -n "$_changes" ] || return 0
  printf '%s\n' "$_changes"
  exit 1
}

reprise_remove_directory() {
  reprise_locate "$reprise_path"
  [ ! -d "$_file" ] || rmdir -- "$_file" 2> /dev/null || echo "kept $_real: it is not empty, or in use"
}

reprise_undo_tree() {
  reprise_find_kept "$reprise_path"
  if [ ! -f "$_kept/begun" ]; then
    if [ -n "$reprise_done" ] && ! reprise_is_undone; then
      reprise_is_lost "$reprise_path" "the list of uploaded files is gone from this host"
    fi
    return 0
  fi
  # After a rollback that stopped halfway, a file without a backup is one that is already restored.
  if [ -e "$_kept/undoing" ]; then reprise_done=; fi
  : > "$_kept/undoing"
  reprise_each_entry f reprise_undo_write
  reprise_each_entry d reprise_remove_directory
  reprise_forget
}
