# Compares, installs and restores a lot: up to 200 entries of one directory of an upload (tree.sh). Each step is one
# process for the whole lot. A file with anything unusual about it gets a `write` of its own instead.
#
# A lot's record (history.sh) has the old entries in was/DIRECTORY. Its file `states` has three lines for each entry:
# the name, the state before and the state after. Lists of entries have a line ./NAME for each.

# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables are shared with the others, and set per subshell

reprise_parse_entry() {
  _entry_kind=${1%%/*} _entry_name=${1#*/}
  _entry_mode=${_entry_name%%/*} _entry_name=${_entry_name#*/}
  _entry_size=${_entry_name%%/*} _entry_name=${_entry_name#*/}
  _entry_sum=${_entry_name%%/*} _entry_name=${_entry_name#*/}
  if [ "$_entry_kind" = l ]; then _entry_target=${_entry_name#*/} _entry_name=${_entry_name%%/*}; fi
  # Whoever can't read the local file must not read the copy.
  case $_entry_mode in
    ?[0-3][0-3]) _entry_closed=go _entry_bits=077 ;;
    ?[0-3]?) _entry_closed=g _entry_bits=070 ;;
    ??[0-3]) _entry_closed=o _entry_bits=07 ;;
    *) _entry_closed='' _entry_bits=0 ;;
  esac
}

# Calls the function $1 for each of the other arguments, which are entries.
reprise_for_entries() {
  _visit=$1
  shift
  for _listed in "$@"; do
    reprise_parse_entry "$_listed"
    "$_visit"
  done
}

reprise_list_entry() { _all=$_all./$_entry_name$_newline; }

# Prints a line for each entry $2… of the directory $1: `SHA256 MODE UID GID USER GROUP`, `link TARGET`, `other` or
# `no file`.
reprise_survey() (
  if ! cd -P -- "$1" 2> /dev/null; then _is_missing=yes; fi
  shift
  {
    for _entry in "$@"; do
      shift
      if [ -n "${_is_missing-}" ] || ! reprise_any_exists "$_entry"; then
        echo 'no file'
      elif [ -L "$_entry" ]; then
        _target=$(readlink -- "$_entry")
        case $_target in *"$_newline"*) echo other ;; *) printf 'link %s\n' "$_target" ;; esac
      elif [ -f "$_entry" ] && [ -r "$_entry" ]; then
        echo file
        set -- "$@" "$_entry"
      else
        echo other
      fi
    done
    echo
    if [ "$#" -gt 0 ]; then stat -c '%a %u %g %U %G' -- "$@" && reprise_size=0 && reprise_sha256_of "$@"; fi
  } | LC_ALL=C awk '
    isListed { facts[++count] = $0; next }
    $0 == "" { isListed = 1; next }
    { kinds[++entries] = $0; files += $0 == "file" }
    END {
      if (count != 2 * files) exit 74
      for (n = 1; n <= entries; n++) {
        if (kinds[n] != "file") { print kinds[n]; continue }
        sum = facts[files + ++seen]; sub(/^\\/, "", sum)
        print substr(sum, 1, 64), facts[seen]
      }
    }'
)

# Moves the first line of _states to _state.
reprise_next_state() { _state=${_states%%"$_newline"*} _states=${_states#*"$_newline"}; }

# Whether an entry in the state $1… is as the step would leave it.
reprise_is_up_to_date() {
  [ "$1" = "$_entry_sum" ] || return 1
  if [ -n "$reprise_mode" ]; then [ "$((0$2))" -eq "$((0$reprise_mode))" ]; else [ "$((0$2 & _entry_bits))" -eq 0 ]; fi ||
    return 1
  case ${reprise_owner%%:*} in '' | "$3" | "$5") ;; *) return 1 ;; esac
  _group=$4
  shift 5
  case $reprise_owner in *:?*) [ "${reprise_owner#*:}" = "$_group" ] || [ "${reprise_owner#*:}" = "$*" ] ;; esac
}

reprise_judge_entry() {
  reprise_next_state
  # shellcheck disable=SC2086 # split on purpose
  case $_entry_kind$_state in
    ?'no file') printf 2 ;;
    l*) if [ "$_state" = "link $_entry_target" ]; then printf 0; else printf 1; fi ;;
    flink*)
      # A `write` follows the link.
      _state=$(reprise_survey / "$(readlink -f -- "$_lot_path/$_entry_name")")
      if reprise_is_up_to_date $_state; then printf 0; else reprise_require_distinct "$_lot_name$_entry_name" && printf 1; fi
      ;;
    *) if reprise_is_up_to_date $_state; then printf 0; else printf 1; fi ;;
  esac
}

reprise_judge_lot() {
  _all=
  reprise_with "$_lot" reprise_for_entries reprise_list_entry
  _states=$(reprise_with "$_all" reprise_survey "$_lot_path")$_newline
  _digits=$(set -e; reprise_with "$_lot" reprise_for_entries reprise_judge_entry)
  case ${_lot_name:+/}$_digits in /*[12]*) [ ! -d "$_lot_path" ] || reprise_require_distinct "${_lot_name%/}" ;; esac
  printf %s "$_digits"
}

# Prints the next $1 bytes of descriptor 4, and reads no further.
reprise_copy_bytes() {
  if [ "$1" -ge 1048576 ]; then dd bs=1048576 count="$(($1 / 1048576))" <&4 2> /dev/null || return; fi
  if [ "$(($1 % 1048576))" -gt 0 ]; then dd bs="$(($1 % 1048576))" count=1 <&4 2> /dev/null; fi
}

reprise_list_file() {
  [ "$_entry_kind" = f ] || return 0
  _total=$((_total + _entry_size)) _all=$_all./$_entry_name$_newline _sizes="$_sizes $_entry_size"
  _sums=${_sums:+$_sums$_newline}$_entry_sum
}

# Creates all files of a lot of small ones with one awk instead of a dd for each, and then sets _is_split. Not every awk
# passes all bytes, so the checksums decide. Otherwise descriptor 4 still has the lot's contents.
reprise_split_lot() {
  _is_split='' _total=0 _all='' _sizes='' _sums=''
  reprise_with "$_lot" reprise_for_entries reprise_list_file
  [ "$_lot_size" -gt 8 ] && [ "$_total" -gt 0 ] && [ "$_total" -lt "$((_lot_size * 8192))" ] || return 0
  # BusyBox's awk takes longer for many short lines than its dd does to start.
  reprise_has_gnu_tools || [ "$_tools" = uutils ] || return 0
  reprise_copy_bytes "$_total" > "$_tree/lot" || reprise_refuse "$_directory could not be unpacked: is the disk full?"
  if _all=$_all LC_ALL=C awk -v list="$_sizes" '
    BEGIN { count = split(list, left, " "); split(ENVIRON["_all"], name, "\n"); ORS = ""; n = 1 }
    {
      for (rest = $0 "\n"; n <= count && length(rest) >= left[n] + 0; close(name[n++])) {
        print substr(rest, 1, left[n]) > name[n]
        rest = substr(rest, left[n] + 1)
      }
      if (n <= count) { print rest > name[n]; left[n] -= length(rest) }
    }' < "$_tree/lot" 2> /dev/null &&
    [ "$(reprise_size=0 && reprise_with "$_all" reprise_sha256_of 2> /dev/null | cut -c 1-64)" = "$_sums" ]; then
    _is_split=yes
  fi
  exec 4< "$_tree/lot"
}

# Creates the entry in the private directory, and puts it on a list: _new, _old, _symbolic or _odd.
reprise_unpack_entry() {
  _path=$_directory/$_entry_name
  if [ -d "../$_entry_name" ] && [ ! -L "../$_entry_name" ]; then reprise_refuse "$_path is a directory"; fi
  if [ "$_entry_kind" = l ]; then
    ln -s -- "$_entry_target" "./$_entry_name"
    _symbolic=$_symbolic./$_entry_name$_newline
    if reprise_any_exists "../$_entry_name"; then _displaced=$_displaced./$_entry_name$_newline; fi
    return
  fi
  [ -n "$_is_split" ] || reprise_copy_bytes "$_entry_size" > "./$_entry_name" ||
    reprise_refuse "$_path could not be unpacked: is the disk full?"
  if ! reprise_any_exists "../$_entry_name"; then
    _new=$_new./$_entry_name$_newline
  elif [ -L "../$_entry_name" ] || [ ! -f "../$_entry_name" ] || [ -k .. ]; then
    _odd=$_odd./$_entry_name$_newline
  else
    _old=$_old./$_entry_name$_newline
  fi
}

# `reprise_copy_from SOURCE DESTINATION OPTIONS NAME…` and `reprise_move_out NAME…`, for reprise_with.
reprise_copy_from() (
  _from=$1 _to=$2 _options=$3
  shift 3
  for _entry in "$@"; do
    shift
    set -- "$@" "$_from/$_entry"
  done
  # shellcheck disable=SC2086 # split on purpose
  reprise_copy_exactly $_options -- "$@" "$_to"
)

reprise_move_out() { mv -f -- "$@" ..; }

# Prints the type, mode, owner, number of names and label of the entries $2… of the directory $1.
reprise_describe() (
  cd -P -- "$1" || exit
  shift
  if [ -d /sys/fs/selinux ]; then stat -c '%A %u %g %h %C' -- "$@"; else stat -c '%A %u %g %h' -- "$@"; fi
)

# Backs up the files _old, and gives their metadata to the new ones. Fails unless cp can do both exactly.
reprise_keep_plain() {
  reprise_has_gnu_cp && ! reprise_copies_inherit_acl && ! reprise_is_mount_point "$_directory/" || return 1
  case $(cd .. && reprise_with "$_old" lsattr -d -- 2> /dev/null | cut -d ' ' -f 1) in *[AacCdijmsStux]*) return 1 ;; esac
  _described=$(reprise_with "$_old" reprise_describe ..) || return 1
  printf '%s\n' "$_described" | LC_ALL=C awk '$1 !~ /^-[-rwx]*$/ || $4 != 1 { exit 1 }' &&
    reprise_with "$_old" reprise_copy_from .. "$_was" '-a --preserve=xattr' &&
    reprise_with "$_old" reprise_copy_from "$_was" . '--attributes-only --preserve=mode,ownership,xattr' &&
    [ "$(reprise_with "$_old" reprise_describe "$_was")" = "$_described" ] &&
    [ "$(reprise_with "$_old" reprise_describe .)" = "$_described" ]
} 2> /dev/null

reprise_write_odd_entry() {
  case $_newline$_odd in *"$_newline./$_entry_name$_newline"*) ;; *) return 0 ;; esac
  _odd_number=$((_odd_number + 1))
  reprise_note_entry w "${_lot_key}x$_odd_number" "$_lot_path/$_entry_name"
  reprise_sync "$_tree/begun"
  chmod u+r "./$_entry_name"
  (
    reprise_key=$reprise_key-w${_lot_key}x$_odd_number reprise_path=$_lot_path/$_entry_name
    reprise_local=${reprise_local%/}/$_lot_name$_entry_name reprise_closed=${_entry_closed:+$_entry_closed-rwx}
    reprise_unchanged='' reprise_owed='' reprise_is_here=''
    reprise_size=$_entry_size reprise_sha256=$_entry_sum
    reprise_write_any
  ) < "./$_entry_name"
  rm -f -- "./$_entry_name"
}

# Adds the entry to the list _chmod_MODE for the mode that it is to get, if any.
reprise_sort_by_mode() {
  case $_newline$_new in
    *"$_newline./$_entry_name$_newline"*) _mode=${reprise_mode:-$_entry_mode} ;;
    *)
      case $_newline$_old in *"$_newline./$_entry_name$_newline"*) ;; *) return 0 ;; esac
      _mode=${reprise_mode:-$_entry_closed}
      ;;
  esac
  [ -n "$_mode" ] || return 0
  case "$_modes " in *" $_mode "*) ;; *) _modes="$_modes $_mode" && eval "_chmod_$_mode=" ;; esac
  eval "_chmod_$_mode=\$_chmod_$_mode./\$_entry_name\$_newline"
}

reprise_set_lot_rights() {
  if [ -n "$reprise_owner" ]; then
    reprise_with "$_all" chown -h -- "$reprise_owner"
    # chown clears capabilities.
    if [ -n "$_old" ]; then
      reprise_with "$_old" chmod u+w
      reprise_with "$_old" reprise_copy_from "$_was" . '--attributes-only --preserve=mode,xattr'
    fi
  fi
  _modes=
  reprise_with "$_lot" reprise_for_entries reprise_sort_by_mode
  for _mode in $_modes; do
    eval "_list=\$_chmod_$_mode"
    case $_mode in [go]*) _mode=$_mode-rwx ;; esac
    reprise_with "$_list" chmod -- "$_mode"
  done
}

# Prints the file `states` for the entries, from their states in _before and _after.
reprise_print_states() {
  for _entry in "$@"; do
    printf '%s\n' "$_entry" "${_before%%"$_newline"*}" "${_after%%"$_newline"*}"
    _before=${_before#*"$_newline"} _after=${_after#*"$_newline"}
  done
}

reprise_tell_entries() {
  for _entry in "$@"; do
    if reprise_any_exists "$_was/$_entry"; then
      printf '%s\n' "wrote $_directory${_entry#.}, the old one is $_was${_entry#.}"
    else
      printf '%s\n' "wrote $_directory${_entry#.}"
    fi
  done
}

# Syncs the entries $2… of the directory $1. For many, one sync of the filesystem is quicker.
reprise_sync_entries() (
  cd -P -- "$1" || exit
  shift
  if [ "$#" -gt 16 ]; then reprise_sync -f . && return; fi
  for _entry in "$@"; do
    shift
    if [ ! -L "$_entry" ]; then set -- "$@" "$_entry"; fi
  done
  reprise_sync "$@" .
)

# Sets _directory and _parent for the directory $1, and _was for the record _kept.
reprise_open_lot() {
  reprise_walk "$1/."
  _directory=$_real _name=.
  reprise_pin_target
  _was=$_kept/was/${_directory##*/}
}

reprise_install_lot() {
  _lot_key=${_tree_turn}x$_lot_number _new='' _old='' _symbolic='' _odd='' _displaced='' _odd_number=0
  reprise_find_key "$reprise_key-l$_lot_key" make
  reprise_open_lot "$_lot_path"
  reprise_note_entry c "$_lot_path"
  reprise_begin
  reprise_split_lot
  reprise_with "$_lot" reprise_for_entries reprise_unpack_entry
  rm -rf -- "$_kept/was"
  if [ -n "$_old$_displaced" ]; then
    (cd .. && reprise_with "$_old$_displaced" reprise_require_space "files of $_directory") || exit
    reprise_make_private "$_was"
    if [ -n "$_old" ] && { reprise_is_kept_apart "$_kept" || ! reprise_keep_plain; }; then
      _odd=$_odd$_old _old=''
      rm -rf -- "$_kept/was"
    fi
  fi
  if [ -n "$_displaced" ]; then
    reprise_make_private "$_was"
    if (cd .. && reprise_with "$_displaced" reprise_may_hide_acl); then
      reprise_refuse "a link would replace a file of $_directory that may have an ACL; install acl or attr"
    fi
    reprise_with "$_displaced" reprise_copy_from .. "$_was" -a
    (_from=$PWD/.. && cd -P -- "$_was" && reprise_with "$_displaced" reprise_complete_copies "$_from")
  fi
  if [ -n "$_odd" ]; then reprise_with "$_lot" reprise_for_entries reprise_write_odd_entry; fi
  _all=$_new$_old$_symbolic
  if [ -z "$_all" ]; then
    reprise_forget
    return
  fi
  reprise_set_lot_rights
  _before=$(reprise_with "$_all" reprise_survey "$_was")$_newline
  _after=$(reprise_with "$_all" reprise_survey .)$_newline
  reprise_with "$_all" reprise_print_states > "$_kept/states"
  reprise_record_directory "$_parent"
  if [ -d "$_was" ]; then
    : > "$_kept/had"
    reprise_with "$_old$_displaced" reprise_sync_entries "$_was"
  fi
  printf '%s\n' "$_directory" > "$_kept/begun"
  reprise_note_entry l "$_lot_key" "$_lot_path"
  reprise_sync "$_kept/states" "$_kept/begun" "$_kept" "$_tree/begun"
  reprise_with "$_all" reprise_sync_entries .
  reprise_with "$_new" reprise_require_absent
  reprise_with "$_all" reprise_move_out
  reprise_leave_closed
  reprise_sync .
  reprise_with "$_all" reprise_tell_entries
}

reprise_require_absent() {
  for _entry in "$@"; do
    if reprise_any_exists "../$_entry"; then reprise_refuse "$_directory${_entry#.} was created during the upload"; fi
  done
}

# Opens the lot reprise_key, and fails if it has no record.
reprise_find_lot() {
  reprise_find_key "$reprise_key"
  [ -s "$_kept/begun" ] && [ -s "$_kept/states" ]
}

# Sorts the lot's entries that are not as they were before into the lists _restore and _remove. Lists in _foreign those
# that are not as the step left them either, and in _intact the others.
reprise_sort_lot() {
  _restore='' _remove='' _foreign='' _intact=''
  reprise_open_lot "$(cat -- "$_kept/begun")"
  _all=$(LC_ALL=C awk 'NR % 3 == 1' "$_kept/states")
  _states=$(reprise_with "$_all" reprise_survey "$_parent")$_newline
  while IFS= read -r _entry && IFS= read -r _before && IFS= read -r _after; do
    reprise_next_state
    if [ "$_state" = "$_before" ]; then continue; fi
    if [ "$_state" != "$_after" ]; then _foreign=$_foreign$_entry$_newline; else _intact=$_intact$_entry$_newline; fi
    if [ "$_before" = 'no file' ]; then _remove=$_remove$_entry$_newline; else _restore=$_restore$_entry$_newline; fi
  done < "$_kept/states"
}

# Takes the entries whose backups are gone out of _restore, and reports them.
reprise_keep_restorable() {
  _restore=
  for _entry in "$@"; do
    if reprise_any_exists "$_was/$_entry"; then
      _restore=$_restore$_entry$_newline
    else
      reprise_report_missing "$_directory${_entry#.}"
    fi
  done
}

# Prints `changed PATH`, `removed PATH` or, if the run itself may have done that, `kept PATH`.
reprise_report_entries() {
  for _entry in "$@"; do
    _verdict=kept
    if reprise_any_exists "$_parent/$_entry"; then
      reprise_is_of_run Y "$_parent/$_entry" || _verdict=changed
    else
      [ -n "${_is_retry-}" ] || reprise_is_of_run Y "$_parent" || _verdict=removed
    fi
    printf '%s\n' "$_verdict $_directory${_entry#.}"
  done
}

reprise_report_intact() { for _entry in "$@"; do printf '%s\n' "kept $_directory${_entry#.}"; done; }

reprise_compare_lot() {
  if ! reprise_find_lot; then
    reprise_report_no_record
    return 0
  fi
  reprise_sort_lot
  if [ -z "${_is_retry-}" ]; then reprise_with "$_restore" reprise_keep_restorable; fi
  reprise_with "$_foreign" reprise_report_entries
  reprise_with "$_intact" reprise_report_intact
}

reprise_keep_entries() {
  _replaced=
  for _entry in "$@"; do
    reprise_any_exists "$_parent/$_entry" || continue
    if [ -d "$_parent/$_entry" ] && [ ! -L "$_parent/$_entry" ]; then reprise_refuse "$_directory${_entry#.} is a directory"; fi
    if [ -z "$_replaced" ]; then reprise_make_replaced; fi
    cp -a -- "$_parent/$_entry" "$_replaced/"
    printf '%s\n' "the replaced version of $_directory${_entry#.} is kept: $_replaced${_entry#.}"
  done
  if [ -n "$_replaced" ]; then reprise_sync -f "$_replaced"; fi
}

reprise_undo_lot() {
  if ! reprise_find_lot; then
    reprise_report_no_record
    return 0
  fi
  reprise_sort_lot
  reprise_with "$_restore" reprise_keep_restorable
  reprise_require_same_directory "$_parent" "$_directory"
  reprise_with "$_foreign" reprise_keep_entries
  if [ -n "$_restore" ]; then
    reprise_key=${reprise_key%-l*}
    reprise_directory
    reprise_begin
    reprise_stop_inheriting || reprise_refuse "the files of $_directory would inherit a default ACL; install acl or attr"
    _options=-a
    if reprise_has_gnu_cp; then _options='-a --preserve=xattr'; fi
    reprise_with "$_restore" reprise_copy_from "$_was" . "$_options"
    reprise_with "$_restore" reprise_complete_copies "$_was"
    # Backups in /var/tmp have access times in the future.
    reprise_with "$_restore" touch -a -c -h -- 2> /dev/null || :
    reprise_with "$_restore" reprise_sync_entries .
    reprise_with "$_restore" reprise_move_out
    reprise_leave_closed
    echo "restored the old files of $_directory"
  fi
  if [ -n "$_remove" ]; then
    (cd -P -- "$_parent" && reprise_with "$_remove" rm -f --)
    echo "removed the new files of $_directory"
  fi
  if [ -n "$_restore$_remove" ]; then reprise_sync "$_parent"; fi
  reprise_forget
}
