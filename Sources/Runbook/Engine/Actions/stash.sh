# Moves files aside under the run's name, and back. Needs files.sh before it.
#
# In:  reprise_globs    one absolute pattern a line
#      reprise_to       the destination, or empty: beside the pattern's directory
#      reprise_mark     unique to the run and the step
#      reprise_done     for a rollback: not empty if the step succeeded, so a stash or note must exist
#      reprise_idle     the periods in which this run was active after this step, each as FROM:TO in
#                       milliseconds ago; TO is negative if the run is still active
#
# Attempt M moves the files of pattern N to TO/MARK/N.M and writes their number to TO/MARK/N.M.count.
# TO/MARK/N.from names the source directory. Within a filesystem, files are renamed. Across filesystems they
# are copied, compared, synced and only then removed. Files that are in the way of a rollback are moved to
# TO/MARK/displaced…, not deleted.

reprise_newline='
'

# Sets directory, pattern and place for one line of reprise_globs. Root refuses a path in which another user
# could swap a directory; the last directory may belong to anyone.
reprise_locate() {
  pattern=${1##*/}
  reprise_walk "${1%/*}/."
  located=$_real
  reprise_walk "${reprise_to:-${located%/*}/.reprise-stash}/$reprise_mark/."
  place=$_real
  directory=$located
}

# Like reprise_locate, but refuses patterns that must be mistakes, such as system directories.
reprise_place() {
  case $1 in
    /*) ;;
    *) echo "the pattern $1 is not absolute" >&2; exit 64 ;;
  esac
  case ${1%/*} in
    '' | *'*'* | *'?'* | *'['*)
      echo "refused: $1 (its directory has to be written out, and must not be /)" >&2
      exit 64
      ;;
  esac
  reprise_locate "$1"
  case $pattern in
    '' | . | ..) echo "refused: $1 names no files" >&2; exit 64 ;;
  esac
  case $directory/ in
    / | /bin/* | /boot/* | /dev/* | /etc/* | /lib/* | /lib32/* | /lib64/* | /libx32/* | /proc/* | \
      /run/* | /sbin/* | /sys/* | /usr/* | /var/)
      echo "refused: $1 lies in the system directory $directory" >&2
      exit 64
      ;;
    /home/ | /root/ | /opt/ | /srv/ | /var/lib/ | /var/tmp/ | /tmp/ | /mnt/ | /media/)
      # Allow specific entries here, such as a service's directory, but not a pattern for everything.
      case $pattern in
        '['* | *[!.?*]*) ;;
        *) pattern='[' ;;
      esac
      case $pattern in
        '['*)
          echo "refused: $1 is all of the system directory $directory" >&2
          exit 64
          ;;
      esac
      ;;
  esac
}

# The nearest ancestor of $1 that exists.
reprise_nearest() {
  nearest=$1
  while [ ! -e "$nearest" ]; do
    nearest=${nearest%/*}
    nearest=${nearest:-/}
  done
}

# Device and mount point of $1, or of where it will be.
reprise_device() {
  reprise_nearest "$1"
  df -P -- "$nearest" | awk 'NR == 2 { print $1 " " $6 }'
}

reprise_check() {
  [ -d "$directory" ] || return 0
  here=$(reprise_device "$directory")
  there=$(reprise_device "$place")
  case $place/ in
    "$directory"/*)
      echo "refused: the stash $place would lie inside $directory" >&2
      exit 64
      ;;
  esac
  if [ "${here##* }" = "$directory" ]; then
    if [ -z "$reprise_to" ]; then
      echo "refused: $directory is the root of a mount; say where to with: to \"DIR\"" >&2
      exit 64
    fi
    if [ "$here" = "$there" ]; then
      echo "refused: $reprise_to lies on the mount $directory itself" >&2
      exit 64
    fi
  fi
  [ "$here" != "$there" ] || return 0
  needed=$(du -sk -- "$directory" | awk '{ print $1 }')
  reprise_nearest "$place"
  free=$(df -Pk -- "$nearest" | awk 'NR == 2 { print $4 }')
  if [ "$free" -lt "$((needed + 32768))" ]; then
    echo "refused: a copy of $directory may need $needed KiB, and of the $free KiB that are free in $nearest" \
      "32768 have to stay free" >&2
    exit 73
  fi
}

# Whether $1 must never be moved: an earlier step's stash, or a directory with the state of runs, which this
# run needs. Sets stays in the second case.
reprise_stays() {
  case $own_state/ in
    "$1"/*) ;;
    *)
      case $1 in
        */.reprise-stash) return 0 ;;
        */.local) if [ ! -d "$1/state/reprise" ]; then return 1; fi ;;
        *) return 1 ;;
      esac
      ;;
  esac
  stays=$1
}

# Moves the matches of $2 in the directory $1 to $3, in lots that fit an argument list, and counts them in
# moved. With an empty $3, only tests for a match. A pattern that starts with a wildcard includes dotfiles.
reprise_lots() {
  lots_from=$1
  lots_pattern=$2
  lots_into=$3
  moved=0
  # `.` is never moved.
  lots_dotted=.
  case $lots_pattern in ['*?[']*) lots_dotted=.$lots_pattern ;; esac
  lots_ifs=$IFS
  IFS=
  set --
  # shellcheck disable=SC2086 # the pattern is to be expanded; without IFS it is not split
  for file in "$lots_from"/$lots_pattern "$lots_from"/$lots_dotted; do
    case ${file##*/} in
      . | ..) continue ;;
    esac
    if [ ! -e "$file" ] && [ ! -L "$file" ]; then continue; fi
    # The exceptions apply only when stashing: a rollback restores everything.
    if [ "$lots_from" = "$directory" ] && reprise_stays "$file"; then continue; fi
    moved=$((moved + 1))
    if [ -z "$lots_into" ]; then break; fi
    set -- "$@" "$file"
    if [ "$#" -ge 200 ]; then
      IFS=$lots_ifs
      reprise_carry "$lots_into" "$@"
      IFS=
      set --
    fi
  done
  IFS=$lots_ifs
  if [ "$#" -gt 0 ]; then reprise_carry "$lots_into" "$@"; fi
}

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
  cd -P -- "$carry_into" || exit
  reprise_clear_closed .reprise-part
  reprise_enter_closed .reprise-part
  cp -a -- "$@" .
  for carried in "$@"; do
    shift
    set -- "$@" "./${carried##*/}"
  done
  if [ "$(reprise_sum "$source" "$@")" != "$(reprise_sum . "$@")" ]; then
    echo "the copy of what is moved from $source is not the same: all of it was left there" >&2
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
  mv -- "$@" .
  reprise_leave_closed
}

# Prints a checksum of the names and contents of the other arguments, relative to the directory $1.
reprise_sum() (
  cd -- "$1" || exit
  shift
  { find "$@" | LC_ALL=C sort && find "$@" -type f -exec "$reprise_summer" {} + | LC_ALL=C sort; } | reprise_digest
)

# reprise_each reprise_place|reprise_locate DO: calls DO for each pattern. Only stashing needs the checks of
# reprise_place, because a refused pattern has moved nothing.
reprise_each() {
  number=0
  rest=$reprise_globs$reprise_newline
  while [ -n "$rest" ]; do
    line=${rest%%"$reprise_newline"*}
    rest=${rest#*"$reprise_newline"}
    [ -n "$line" ] || continue
    number=$((number + 1))
    "$1" "$line"
    "$2"
  done
}

reprise_stash_one() {
  if [ ! -d "$directory" ]; then
    echo "$directory does not exist: nothing to move"
    reprise_note_nothing "$line"
    return
  fi
  here=$(reprise_device "$directory")
  there=$(reprise_device "$place")
  (cd -P -- "$directory" && reprise_clear_closed .reprise-gone)
  own_state=$(cd -P -- "${XDG_STATE_HOME:-${HOME-}/.local/state}/reprise" 2> /dev/null && pwd) || own_state=
  stays=
  reprise_lots "$directory" "$pattern" ''
  if [ "$moved" -eq 0 ]; then
    echo "nothing to move from $directory"
    reprise_say_stays
    # There is nothing to undo, unless an earlier attempt moved files.
    if [ ! -e "$place/$number.from" ]; then reprise_note_nothing "$line"; fi
    return
  fi
  reprise_find_kept "$line"
  rm -f -- "$_kept/nothing"
  # Sync the source directory's path before anything moves: it is recorded nowhere else.
  (umask 077 && mkdir -p -- "$place")
  # Check the path again: in a world-writable directory, another user may have created it first.
  reprise_locate "$line"
  printf '%s\n' "$directory" > "$place/$number.from.part"
  reprise_sync "$place/$number.from.part"
  mv -f -- "$place/$number.from.part" "$place/$number.from"
  # Each attempt gets its own directory, so files that an earlier attempt moved stay untouched.
  turn=1
  while [ -e "$place/$number.$turn" ]; do turn=$((turn + 1)); done
  (umask 077 && mkdir -- "$place/$number.$turn")
  reprise_owe "$line" changed
  reprise_lots "$directory" "$pattern" "$place/$number.$turn"
  # Sync before reporting success, so that the move survives a power cut.
  reprise_sync "$directory"
  echo "moved $moved from $directory to $place/$number.$turn"
  reprise_say_stays
  if [ "$moved" -eq 0 ]; then
    rmdir -- "$place/$number.$turn"
  else
    echo "$moved" > "$place/$number.$turn.count"
  fi
}

reprise_say_stays() {
  if [ -n "$stays" ]; then echo "$stays stays there: Reprise keeps the state of runs in it"; fi
}

# Notes that something may be moved from now on.
reprise_begin_one() {
  reprise_find_kept "$line" make
  : > "$_kept/begun"
}

# Whether reprise_begin_one has run for any pattern.
reprise_has_begun() {
  rest=$reprise_globs$reprise_newline
  while [ -n "$rest" ]; do
    reprise_find_kept "${rest%%"$reprise_newline"*}"
    if [ -e "$_kept/begun" ]; then return 0; fi
    rest=${rest#*"$reprise_newline"}
  done
  return 1
}

reprise_stash() {
  reprise_each reprise_place reprise_check
  reprise_each reprise_place reprise_begin_one
  reprise_each reprise_place reprise_stash_one
}

reprise_unstash_one() {
  if [ -e "$place.purged" ]; then
    reprise_is_lost "$line" "what was moved from $directory was removed for good (stash --purge)"
    rm -f -- "$place.purged"
    return
  fi
  rm -f -- "$place/$number.from.part"
  reprise_find_kept "$line"
  if [ ! -e "$place/$number.from" ]; then
    if [ -n "${reprise_done-}" ] && [ ! -e "$_kept/nothing" ] && ! reprise_is_undone; then
      reprise_is_lost "$line" "$place has nothing any more of what was moved from $directory"
    fi
    return 0
  fi
  for counted in "$place/$number".*.count; do
    [ -e "$counted" ] || continue
    reprise_count "${counted%.count}"
    expected=$(cat -- "$counted")
    # A power cut may have left the file without its number.
    if [ "$found" -lt "${expected:-0}" ]; then
      reprise_is_lost "$line" "of $expected entries only $found are left in ${counted%.count}"
    fi
    rm -f -- "$counted"
  done
  reprise_walk "$(cat -- "$place/$number.from")/."
  directory=$_real
  mkdir -p -- "$directory"
  here=$(reprise_device "$place")
  there=$(reprise_device "$directory")
  turn=0
  while [ -e "$place/$number.$((turn + 1))" ]; do turn=$((turn + 1)); done
  if [ "$turn" -gt 0 ]; then reprise_owe "$line" changed; fi
  # Restore the latest attempt first, so that the oldest content ends up in place.
  while [ "$turn" -gt 0 ]; do
    reprise_displace "$place/$number.$turn"
    reprise_lots "$place/$number.$turn" '*' "$directory"
    reprise_sync "$directory"
    rmdir -- "$place/$number.$turn"
    echo "put $moved back to $directory"
    turn=$((turn - 1))
  done
  # Mark this pattern as done: if another pattern fails, the whole rollback runs again.
  reprise_note_nothing "$line"
  rm -f -- "$place/$number.from"
}

# How many entries the directory $1 has, into found.
reprise_count() {
  found=0
  for counting in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    if [ -e "$counting" ] || [ -L "$counting" ]; then found=$((found + 1)); fi
  done
}

reprise_forget_one() {
  reprise_find_kept "$line"
  reprise_forget
}

# Moves aside the entries of $directory that have the same name as an entry of $1.
reprise_displace() {
  for back in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    name=${back##*/}
    case $name in
      .reprise-part | .reprise-gone)
        if [ -f "$back/.reprise-closed" ]; then
          rm -rf -- "$back"
          continue
        fi
        ;;
    esac
    if [ ! -e "$back" ] && [ ! -L "$back" ]; then continue; fi
    if [ -e "$directory/$name" ] || [ -L "$directory/$name" ]; then
      # Never overwrite a copy that an interrupted attempt displaced: it may be the more complete one.
      displaced=$place/displaced.$number.$turn
      while [ -e "$displaced/$name" ] || [ -L "$displaced/$name" ]; do displaced=$displaced.again; done
      (umask 077 && mkdir -p -- "$displaced")
      reprise_carry "$displaced" "$directory/$name"
      echo "$directory/$name was in the way: it is now $displaced/$name"
    fi
  done
}

# Before a rollback: sets changed=1 if a file in the way was created while the run was not active. Files
# created while it was active are moved aside and kept, without asking.
reprise_compare_one() {
  [ -e "$place/$number.from" ] || return 0
  for back in "$place/$number".[0-9]*/* "$place/$number".[0-9]*/.[!.]*; do
    name=${back##*/}
    if [ ! -e "$back" ] && [ ! -L "$back" ]; then continue; fi
    if [ ! -e "$directory/$name" ] && [ ! -L "$directory/$name" ]; then continue; fi
    if ! reprise_is_of_run W "$directory/$name"; then
      echo "$directory/$name is new"
      changed=1
    fi
  done
}

reprise_compare_stash() {
  reprise_read_clock
  changed=0
  reprise_each reprise_locate reprise_compare_one
  exit "$changed"
}

# Removes the default stash directory if it is empty. A directory named by `to` belongs to the operator.
reprise_tidy() {
  if [ -z "$reprise_to" ]; then rmdir -- "${place%/*}" 2> /dev/null || :; fi
}

reprise_unstash() {
  # If the path was refused before anything moved, it would be refused again, and there is nothing to undo.
  if [ -z "${reprise_done-}" ] && ! reprise_has_begun && ! (reprise_each reprise_locate :) 2> /dev/null; then
    echo "nothing was moved"
    return
  fi
  reprise_each reprise_locate reprise_unstash_one
  reprise_each reprise_locate reprise_forget_one
  rmdir -- "$place" 2> /dev/null || :
  reprise_tidy
}

# Prints PLACE<tab>KIB for this step's stash, if it still exists.
reprise_list_one() {
  if [ "$place" = "${listed-}" ] || [ ! -d "$place" ]; then return 0; fi
  listed=$place
  printf '%s\t%s\n' "$place" "$(du -sk -- "$place" 2> /dev/null | awk '{ print $1 }')"
}

reprise_list_stash() { reprise_each reprise_locate reprise_list_one; }

# Deletes the stash and leaves a marker, so that a later rollback can't claim to have restored it.
reprise_purge_one() {
  [ -d "$place" ] || return 0
  case $place in
    /*/"$reprise_mark") : > "$place.purged" && rm -rf -- "$place" ;;
  esac
  reprise_tidy
}

reprise_purge_stash() { reprise_each reprise_locate reprise_purge_one; }
