# Uploads a directory: says which entries differ, and installs those. Needs files.sh, inode.sh, history.sh, write.sh,
# upload.sh and lot.sh before it; to compare and undo, also edit.sh, compare.sh and undo.sh.
#
# In:  reprise_parcel   `sent` if standard input has the entries that differ, `empty` if none does, else empty
#      _listing         for a probe: the entries of the local directory (DirectoryListing.swift)
#
# An entry is a line KIND/MODE/SIZE/SHA256/NAME, where KIND is `d`, `f` or `l`. A directory has its whole relative path
# as NAME, and is followed by its files and links; a link has /TARGET after its name. A parcel has such lines, an
# empty line, and the contents of its files.
#
# The directory kept-files/RUN/KEY-tree has the file `begun`, with a line for each thing to undo:
#      d PATH     a directory that the step created
#      c PATH     a directory in which the step made a private one
#      l N PATH   a lot of entries in that directory (lot.sh), recorded as KEY-lN
#      w N PATH   a file that needed a `write` of its own, with the key KEY-wN
# Version 1.1 named that directory by a checksum, and had a line `f PATH` for each file.

# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables are shared with the others, and set per subshell

# Sets _file to a safe name for the directory $1, which need not exist.
reprise_locate() {
  reprise_walk "$1"
  reprise_pin_target
}

reprise_require_root() {
  case $reprise_path in
    /*) ;;
    *) echo "the path $reprise_path is not absolute" >&2; exit 64 ;;
  esac
  reprise_locate "$reprise_path"
  reprise_lacks_parents || reprise_directory
}

# Reads entries, and calls $1 for each directory and $2 for each lot of its other entries, as lines in _lot.
reprise_each_lot() {
  _lot='' _lot_size=0 _lot_number=0
  while IFS= read -r _listed || _listed=; do
    case $_listed in [fl]/*) _is_full=$((_lot_size >= 200)) ;; *) _is_full=1 ;; esac
    if [ -n "$_lot" ] && [ "$_is_full" -eq 1 ]; then
      _lot_number=$((_lot_number + 1))
      ("$2") < /dev/null
      _lot='' _lot_size=0
    fi
    case $_listed in
      '') return 0 ;;
      d/*)
        reprise_parse_entry "$_listed"
        _lot_name=${_entry_name:+$_entry_name/}
        _lot_path=$reprise_path$_entry_name
        "$1" < /dev/null
        ;;
      *) _lot=$_lot$_listed$_newline _lot_size=$((_lot_size + 1)) ;;
    esac
  done
}

reprise_judge_directory() { if [ -d "$_lot_path" ]; then printf 0; else printf 2; fi; }

# Prints a digit for each entry of _listing: 0 if it is as it should be, 1 if it differs, 2 if it is missing.
reprise_judge_tree() {
  reprise_require_root
  _root=${_real%/}/
  printf '%s' "$_listing" | reprise_each_lot reprise_judge_directory reprise_judge_lot
  echo
}

# Refuses to change the entry $1 if links on the host make it another entry of _listing as well.
reprise_require_distinct() {
  _target=$(readlink -f -- "$reprise_path$1") || return 0
  case $_target in "$_root$1") return 0 ;; "$_root"*) ;; *) return 0 ;; esac
  if printf '%s' "$_listing" | _target=${_target#"$_root"} LC_ALL=C awk '
    { kind = substr($0, 1, 1); sub(/^[^\/]*\/[^\/]*\/[^\/]*\/[^\/]*\//, "") }
    kind == "d" { directory = $0 == "" ? "" : $0 "/" }
    (kind == "d" ? $0 : directory $0) "" == ENVIRON["_target"] { found = 1 }
    END { exit !found }'; then
    reprise_refuse "$reprise_path$1 leads to $_target, which the upload has too: remove the link on the host"
  fi
}

# For `plan`: the same, with the exit status of `reprise_foresee`.
reprise_foresee_tree() {
  _verdicts=$(set -e; reprise_judge_tree)
  echo "$_verdicts"
  case $_verdicts in *[12]*) exit 1 ;; esac
  reprise_foresee_apply
}

reprise_note_entry() { printf '%s\n' "$*" >> "$_tree/begun"; }

reprise_unpack_directory() {
  if [ -d "$_lot_path" ]; then return 0; fi
  (
    reprise_locate "$_lot_path"
    if reprise_any_exists "$_file"; then reprise_refuse "$_real exists and is not a directory"; fi
    reprise_note_entry d "$_lot_path"
    umask "0$(((~0$_entry_mode & 070) >> 3))$((~0$_entry_mode & 07))"
    mkdir -- "$_file"
    if [ -n "$reprise_owner" ]; then chown -h -- "$reprise_owner" "$_file"; fi
    reprise_sync "$_tree/begun" "$_parent"
    echo "created $_real/"
  )
}

reprise_upload_tree() {
  reprise_require_root
  if [ -z "$reprise_parcel" ]; then reprise_refuse "$reprise_path could not be compared before the transfer; try again"; fi
  if [ -n "${reprise_parents-}" ]; then reprise_make_parents; fi
  reprise_find_key "$reprise_key-tree" make
  _tree=$_kept
  : >> "$_tree/begun"
  if [ "$reprise_parcel" = empty ]; then
    echo "$reprise_path already has this content"
    reprise_owe "$reprise_path"
    if [ -s "$_tree/begun" ]; then exit 0; fi
    reprise_exit_unchanged
  fi
  trap 'rm -f -- "$_tree/archive" "$_tree/lot"' EXIT
  cat > "$_tree/archive"
  if ! reprise_is_it "$_tree/archive"; then
    echo "$reprise_local changed or was damaged during the upload; nothing was installed" >&2
    exit 74
  fi
  reprise_warn_of_backup "$_tree"
  reprise_owe "$reprise_path" changed
  # The lots read their contents from descriptor 4, one after the other.
  exec 4< "$_tree/archive"
  reprise_copy_bytes "$(LC_ALL=C sed '/^$/q' "$_tree/archive" | wc -c)" > /dev/null
  # The attempt's numbers follow those of earlier attempts.
  _tree_turn=$(($(wc -l < "$_tree/begun")))
  reprise_each_lot reprise_unpack_directory reprise_install_lot < "$_tree/archive"
  reprise_protect_store
}

# Runs `$1 KIND` for each line of `begun` in _kept, last first, with reprise_path and reprise_key set for it.
reprise_each_entry() {
  LC_ALL=C awk '{ lines[NR] = $0 } END { for (n = NR; n > 0; n--) if (!seen[lines[n]]++) print lines[n] }' "$_kept/begun" |
    while IFS= read -r _listed; do
      (
        _kind=${_listed%% *} reprise_path=${_listed#* }
        case $_kind in
          [lw]) reprise_key=$reprise_key-$_kind${reprise_path%% *} reprise_path=${reprise_path#* } ;;
        esac
        # A file is listed before its `write`, which may have been refused. After a rollback that stopped halfway, an
        # entry without a record is one that is already restored.
        if [ "$_kind" = w ] || [ -n "$_is_halfway" ]; then reprise_done=; fi
        "$1" "$_kind"
      ) < /dev/null
    done
}

reprise_compare_entry() {
  case $1 in
    l) reprise_compare_lot ;;
    [fw]) ("$_comparison") || : ;;
  esac
}

# Compares the files that have their own record with the function $1.
reprise_compare_entries() {
  _comparison=$1 _is_comparing=yes
  reprise_read_clock
  reprise_each_list reprise_each_entry reprise_compare_entry
}

# Runs the command for the upload's file `begun`, and for that of version 1.1, with its directory in _kept.
reprise_each_list() {
  _has_list=
  reprise_find_key "$reprise_key-tree"
  reprise_use_list "$@"
  reprise_find_kept "$reprise_path"
  reprise_use_list "$@"
  if [ -z "$_has_list" ]; then reprise_report_no_record; fi
}

reprise_use_list() {
  [ -f "$_kept/begun" ] || return 0
  _has_list=yes _is_halfway=
  if [ -e "$_kept/undoing" ]; then _is_halfway=yes; fi
  "$@"
}

# Only the last lot that has changed an entry says what its state should be. Lost backups come first, since a long
# answer is cut.
reprise_compare_latest() {
  reprise_compare_entries "$1" | LC_ALL=C awk '
    /^can.t restore / { if (!told[$0]++) print; next }
    /^\// { if (!told[$0]++) changes[++count] = $0; next }
    { path = substr($0, length($1) + 2); if (!seen[path]++ && $1 != "kept") changes[++count] = path " was " $1 }
    END { for (n = 1; n <= count; n++) print changes[n] }'
}

reprise_compare_tree() { reprise_guard reprise_compare_latest reprise_compare_file; }

reprise_recheck_tree_retry() {
  _is_retry=yes
  reprise_guard reprise_compare_latest reprise_compare_retry
}

reprise_undo_entry() {
  case $1 in
    l) reprise_undo_lot ;;
    f) reprise_undo_unlogged ;;
    w) reprise_undo_write ;;
    d)
      reprise_locate "$reprise_path"
      [ ! -d "$_file" ] || rmdir -- "$_file" 2> /dev/null || echo "kept $_real: it is not empty, or in use"
      ;;
    c)
      reprise_locate "$reprise_path"
      if [ -d "$_file" ]; then (cd -P -- "$_file" && reprise_clear_closed ".reprise-$reprise_run${reprise_tag-}-$reprise_key") || :; fi
      ;;
  esac
}

reprise_undo_entries() {
  : > "$_kept/undoing"
  if [ -s "$_kept/begun" ]; then reprise_owe "$reprise_path" changed; fi
  reprise_each_entry reprise_undo_entry
  reprise_forget
}

reprise_undo_tree() {
  reprise_each_list reprise_undo_entries
  reprise_undo_parents
}
