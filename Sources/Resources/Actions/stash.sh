# Moves files aside under the run's name, and back. Needs files.sh, acl.sh, login.sh and carry.sh before it.
#
# In:  reprise_globs    one pattern a line, which begins with / or ~/
#      reprise_to       the destination, or empty: beside the pattern's directory
#      reprise_mark     unique to the run and the step
#      reprise_done     for a rollback: not empty if the step succeeded, so a stash or note must exist
#      reprise_leave    for a rollback: not empty if the operator has decided to put back what is left of the stash
#      reprise_idle     the periods in which this run was active after this step, each as FROM:TO in
#                       milliseconds ago; TO is negative if the run is still active
#      reprise_staying  those in which steps with `no rollback` ran on this host
#
# Attempt M moves the files of pattern N to TO/MARK/N.M and writes their number to TO/MARK/N.M.count.
# TO/MARK/N.from names the source directory. Within a filesystem, files are renamed. Across filesystems they
# are copied, compared, synced and only then removed. Files that are in the way of a rollback are moved to
# TO/MARK/displaced…, not deleted. In a temporary directory, N.M.total counts the entries at every depth.
# N.from.for is that directory as the pattern spells it. If a corrected pattern has another, N-CHECKSUM replaces N.
#
# `directory` and `place` (TO/MARK) are paths for messages and for reading. All changes go through their pinned
# names `origin` and `stash`, and through `shelf` for TO.

# Sets directory, origin, pattern and place for one line of reprise_globs, and way to place and the links that lead there.
reprise_locate() {
  pattern=${1##*/}
  reprise_expand_home "${1%/*}"
  reprise_open_origin "$expanded"
  is_home='' is_inside=''
  # shellcheck disable=SC3013 # every supported shell has -ef
  if [ "${1#\~}" != "$1" ] && [ "$directory" -ef "$HOME" ]; then is_home=yes; fi
  # A user can't write beside their home, and nothing belongs beside /etc.
  if [ -z "$reprise_to" ] && { [ -n "$is_home" ] || [ "$directory" = /etc ]; }; then is_inside=yes; fi
  reprise_expand_home "${reprise_to:-${directory%/*}${is_inside:+/${directory##*/}}/.reprise-stash}"
  reprise_walk "$expanded/$reprise_mark/."
  place=$_real way=$_followed$_real
}

# Sets expanded to the path $1, with the user's home in the place of ~.
reprise_expand_home() {
  case $1 in
    \~ | \~/*) expanded=${HOME:?the user has no home}${1#?} ;;
    *) expanded=$1 ;;
  esac
}

# Sets directory and origin for the path $1. Creates it with the umask $2, if given.
reprise_open_origin() {
  reprise_walk "$1/."
  directory=$_real
  reprise_pin 7 "$directory" "${2-}"
  origin=$_pinned
}

# Sets shelf and stash. Creates them with the umask $1, if given.
reprise_open_stash() {
  reprise_walk "$place/."
  reprise_pin 9 "$place" "${1-}"
  stash=$_pinned
  reprise_pin 8 "${place%/*}"
  shelf=$_pinned
  if [ -n "$_exposed" ] && [ -d "$stash" ]; then reprise_verify_stash; fi
}

# Another user could have put any directory at the stash's path. Accepts only a stash of this directory that
# belongs to root or, as after `chown -R`, to the directory's owner. Root takes it back before relying on it.
reprise_verify_stash() {
  account=$(stat -c %u -- "$origin" 2> /dev/null) || account=0
  reprise_verify_entries
  chown 0 -- "$stash"
  chmod go-rwx -- "$stash"
  reprise_verify_entries
  if [ -e "$stash/$number.from" ] && [ "$(head -c 4097 -- "$stash/$number.from")" != "$directory" ]; then
    reprise_refuse "$place is not the stash of $directory"
  fi
}

reprise_verify_entries() {
  foreign=$(
    find "$stash" -maxdepth 1 \( -name . -o -name "$number.*" \) ! -user 0 ! -user "$account"
    find "$stash" -mindepth 1 -maxdepth 1 ! \( -type d \( -name '[0-9]*.*[0-9]' -o -name 'displaced.*' \) \) \
      ! \( -type f -links 1 \( -name '[0-9]*.from*' -o -name '*.count' -o -name '*.total' -o -name '*.purged' \) \)
  )
  if [ -n "$foreign" ]; then reprise_refuse "$place is not this step's stash: another user has replaced or changed it"; fi
}

# Like reprise_locate, but refuses patterns that must be mistakes, such as system directories.
reprise_place() {
  case $1 in
    /* | \~/*) ;;
    *) echo "the pattern $1 is not absolute" >&2; exit 64 ;;
  esac
  case ${1%/*} in
    '' | *'*'* | *'?'* | *'['*)
      echo "refused: $1 (its directory must be literal, and must not be /)" >&2
      exit 64
      ;;
  esac
  reprise_locate "$1"
  case $pattern in
    '' | . | ..) echo "refused: $1 names no files" >&2; exit 64 ;;
  esac
  case $directory/ in
    /etc/*)
      case $directory/$pattern in
        /etc/passwd | /etc/group | /etc/shadow | /etc/gshadow | /etc/sudoers | /etc/nsswitch.conf)
          echo "refused: $1 is a system file that the rollback needs to log in" >&2
          exit 64
          ;;
        *['*?[']* | *\\*) ;;
        *) if [ -L "$origin/$pattern" ] || [ ! -d "$origin/$pattern" ]; then return 0; fi ;;
      esac
      echo "refused: $1 is in the system directory $directory, where only single files can be stashed" >&2
      exit 64
      ;;
    / | /bin/* | /boot/* | /dev/* | /lib/* | /lib32/* | /lib64/* | /libx32/* | /proc/* | \
      /run/* | /sbin/* | /sys/* | /usr/* | /var/)
      echo "refused: $1 is in the system directory $directory" >&2
      exit 64
      ;;
  esac
  if [ -n "$is_home" ]; then kind=/home/; else kind=$directory/; fi
  case $kind in
    /home/ | /root/ | /opt/ | /srv/ | /var/lib/ | /var/tmp/ | /tmp/ | /mnt/ | /media/)
      # Allow specific entries here, such as a service's directory, but not a pattern for everything.
      if reprise_is_catch_all; then
        echo "refused: $1 matches the entire system directory $directory" >&2
        exit 64
      fi
      ;;
  esac
}

reprise_is_catch_all() {
  case $pattern in
    '['*) ;;
    *[!.?*]*) return 1 ;;
  esac
}

# Whether the pattern matches the name $1, as in reprise_lots.
reprise_matches() {
  # shellcheck disable=SC2254 # it is a pattern
  case $1 in
    $pattern) ;;
    .$pattern) case $pattern in [!'*?[']*) return 1 ;; esac ;;
    *) return 1 ;;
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

# The device, mount and mount point of $1, or of where it will be. A btrfs subvolume differs only in its device, and a
# bind mount only in its mount, which BusyBox's df overlooks.
reprise_device() {
  reprise_nearest "$1"
  stat -L -c %d -- "$nearest" | tr '\n' ' '
  awk '$1 == "mnt_id:" { id = $2 } FNR != NR && $1 == id { print $1 " " $5; found = 1 } END { exit !found }' \
    /proc/self/fdinfo/0 /proc/self/mountinfo 2> /dev/null < "$nearest" ||
    df -P -- "$nearest" | awk 'NR == 2 { print $1 " " $6 }'
}

# Refuses a pattern that would move any of these paths, by which a rollback finds the stash.
reprise_must_stay() {
  for staying; do
    holder=${staying#"$directory"/}
    # No pattern moves this one.
    [ "${holder%%/*}" != .reprise-stash ] || continue
    if [ -n "$reprise_to" ] && [ "$holder" != "$staying" ] && reprise_matches "${holder%%/*}"; then
      echo "refused: $line would move its own destination; choose one outside $directory" >&2
      exit 64
    fi
  done
}

# Sets lifetime for files at the path $1: 0 if a reboot removes them, 1 if their age does, and otherwise 2.
reprise_find_lifetime() {
  reprise_nearest "$1"
  case $(stat -f -c %T -- "$nearest" 2> /dev/null):$1/ in
    tmpfs:* | ramfs:* | *:/tmp/*) lifetime=0 ;;
    *:/var/tmp/*) lifetime=1 ;;
    *) lifetime=2 ;;
  esac
}

# The stash is the only copy of its files, so the host must keep it as long as it would have kept them.
reprise_require_lasting_place() {
  if [ -n "$reprise_to" ] && [ -n "${reprise_in_container-}" ] && ! (reprise_find_volume "$place/.") && reprise_find_volume "$directory/."; then
    echo "refused: $directory is on a volume and ${place%/*} is not, so its files would be lost with the container;" \
      "choose a directory on a volume, such as: to \"$_real/.reprise-stash\"" >&2
    exit 64
  fi
  reprise_find_lifetime "$place"
  [ "$lifetime" -lt 2 ] || return 0
  set -- "$lifetime"
  reprise_find_lifetime "$directory"
  [ "$lifetime" -gt "$1" ] || return 0
  echo "refused: a host may empty ${place%/*} by itself, and the files of $directory would be lost;" \
    'choose a directory on a disk, outside /tmp and /var/tmp, with: to "DIR"' >&2
  exit 64
}

reprise_check() {
  [ -d "$directory" ] || return 0
  reprise_spare_login
  reprise_require_lasting_place
  reprise_open_stash
  [ -z "$is_inside" ] || return 0
  here=$(reprise_device "$directory")
  there=$(reprise_device "$place")
  reprise_with "$way" reprise_must_stay
  case $place in "$directory"/*) [ "$here" != "$there" ] || return 0 ;; esac
  if [ "${here##* }" = "$directory" ]; then
    if [ -z "$reprise_to" ]; then
      echo "refused: $directory is a mount point; set a destination with: to \"DIR\"" >&2
      exit 64
    fi
    if [ "$here" = "$there" ]; then
      echo "refused: $reprise_to is on the mount $directory itself" >&2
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

# Whether $1 must never be moved: an earlier step's stash, a volume's backups, or a directory with the state of runs,
# which this run needs. Sets stays in the last case.
reprise_stays() {
  case $own_state/ in
    "$1"/*) ;;
    *)
      case $1 in
        */.reprise-stash | "${1%/*}"/.reprise-kept-[0-9]*) return 0 ;;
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
  lots_size=200
  # Only one `cp` keeps the names of a file together.
  if [ -n "$lots_into" ] && [ "$here" != "$there" ] && [ -n "$(find "$lots_from/." ! -type d -links +1 2> /dev/null | head -n 1)" ]; then
    lots_size=1000000
  fi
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
    if [ "$lots_from" = "$origin" ] && reprise_stays "$directory/${file##*/}"; then continue; fi
    moved=$((moved + 1))
    if [ -z "$lots_into" ]; then break; fi
    set -- "$@" "$file"
    if [ "$#" -ge "$lots_size" ]; then
      IFS=$lots_ifs
      reprise_carry "$lots_into" "$@"
      IFS=
      set --
    fi
  done
  IFS=$lots_ifs
  if [ "$#" -gt 0 ]; then reprise_carry "$lots_into" "$@"; fi
}

# Whether the stashed entry $1 is only a copy, whose original a failed step could not remove.
reprise_never_left() {
  [ -z "${reprise_done-}" ] && [ "$here" != "$there" ] &&
    [ "$(is_stashing=yes && reprise_sum "${1%/*}" "./${1##*/}")" = "$(is_stashing=yes && reprise_sum "$origin" "./${1##*/}")" ]
}

# reprise_each reprise_place|reprise_locate DO: calls DO for each pattern. Only stashing needs the checks of
# reprise_place, because a refused pattern has moved nothing.
reprise_each() {
  position=0
  rest=$reprise_globs$_newline
  while [ -n "$rest" ]; do
    line=${rest%%"$_newline"*}
    rest=${rest#*"$_newline"}
    [ -n "$line" ] || continue
    position=$((position + 1))
    "$1" "$line"
    reprise_choose_number
    "$2"
  done
}

# Sets number to the name under which the stash has the files of this pattern's directory.
reprise_choose_number() {
  number=$position spelled=${line%/*}
  if [ -f "$place/$number.from" ] && [ -f "$place/$number.from.for" ]; then
    spelled=$(head -c 4097 -- "$place/$number.from.for")
  fi
  if [ "$spelled" = "${line%/*}" ] && ! reprise_any_exists "$place/$number"-*.from; then return 0; fi
  reprise_digest_lines "$position" "${line%/*}"
  if [ "$spelled" != "${line%/*}" ] || [ -e "$place/$number-$_digest.from" ]; then number=$number-$_digest; fi
}

# BusyBox's `test -w` overlooks ACLs, so a step also tries. `plan` must not.
reprise_can_write() {
  [ -w "$1" ] || { [ -n "${is_stashing-}" ] && mkdir -- "$1/.reprise-try-$$" && rmdir -- "$1/.reprise-try-$$"; }
} 2> /dev/null

# Fails, and says what would help, if the user can't take the files or create the stash.
reprise_may_stash() {
  if ! reprise_can_write "$directory" && [ "$(id -u)" != 0 ]; then
    echo "refused: $(id -un) can't write to $directory; add to the step: as \"root\"" >&2
    return 1
  fi
  reprise_nearest "$place"
  if reprise_can_write "$nearest"; then return 0; fi
  # shellcheck disable=SC3013 # every supported shell has -ef
  if [ -z "$reprise_to" ] && [ "$directory" -ef "${HOME-}" ] && ! reprise_is_catch_all; then
    advice="write the path as \"~/$pattern\""
  else
    advice='set a destination with: to "DIR"'
  fi
  echo "refused: $(id -un) can't write to $nearest for the stash; $advice" >&2
  return 1
}

reprise_stash_one() {
  if [ ! -d "$origin" ]; then
    echo "$directory does not exist: nothing to move"
    reprise_note_nothing "$line"
    return
  fi
  here=$(reprise_device "$directory")
  there=$(reprise_device "$place")
  (cd -P -- "$origin" && reprise_clear_closed .reprise-gone)
  own_state=$(cd -P -- "${XDG_STATE_HOME:-${HOME-}/.local/state}/reprise" 2> /dev/null && pwd) || own_state=
  stays=
  reprise_lots "$origin" "$pattern" ''
  if [ "$moved" -eq 0 ]; then
    echo "nothing to move from $directory"
    reprise_say_stays
    # There is nothing to undo, unless an earlier attempt moved files.
    if [ -e "$place/$number.from" ]; then has_moved=yes; else reprise_note_nothing "$line"; fi
    return
  fi
  reprise_may_stash || exit 77
  has_moved=yes
  reprise_find_kept "$line"
  rm -f -- "$_kept/nothing"
  reprise_record_directory "$origin"
  reprise_open_stash 077
  if [ -e "$stash/$number.from" ] && [ "$(cat -- "$stash/$number.from")" != "$directory" ]; then
    reprise_refuse "an earlier attempt has moved the files of $(cat -- "$stash/$number.from"), not of $directory: roll back first"
  fi
  printf '%s\n' "${line%/*}" > "$stash/$number.from.for"
  # Sync the source directory's path before anything moves: it is recorded nowhere else.
  printf '%s\n' "$directory" > "$stash/$number.from.part"
  reprise_sync "$stash/$number.from.for" "$stash/$number.from.part"
  mv -f -- "$stash/$number.from.part" "$stash/$number.from"
  # Each attempt gets its own directory, so files that an earlier attempt moved stay untouched.
  turn=1
  while [ -e "$stash/$number.$turn" ]; do turn=$((turn + 1)); done
  (umask 077 && mkdir -- "$stash/$number.$turn")
  reprise_owe "$line" changed
  reprise_lots "$origin" "$pattern" "$stash/$number.$turn"
  # Sync before reporting success, so that the move survives a power cut.
  reprise_sync "$origin"
  echo "moved $moved from $directory to $place/$number.$turn"
  reprise_say_stays
  if [ "$moved" -eq 0 ]; then
    rmdir -- "$stash/$number.$turn"
  else
    echo "$moved" > "$stash/$number.$turn.count"
    case $place in
      /var/tmp/* | /tmp/*) find "$stash/$number.$turn" | wc -l > "$stash/$number.$turn.total" ;;
    esac
  fi
}

reprise_say_stays() {
  if [ -n "$stays" ]; then echo "$stays was not moved: it contains Reprise's run state"; fi
}

# Notes that something may be moved from now on.
reprise_begin_one() {
  reprise_find_kept "$line" make
  : > "$_kept/begun"
}

# Whether reprise_begin_one has run for any pattern.
reprise_has_begun() {
  rest=$reprise_globs$_newline
  while [ -n "$rest" ]; do
    reprise_find_kept "${rest%%"$_newline"*}"
    if [ -e "$_kept/begun" ]; then return 0; fi
    rest=${rest#*"$_newline"}
  done
  return 1
}

reprise_stash() {
  is_stashing=yes has_moved=''
  reprise_each reprise_place reprise_check
  reprise_each reprise_place reprise_begin_one
  reprise_each reprise_place reprise_stash_one
  if [ -z "$has_moved" ]; then reprise_exit_unchanged; fi
}

reprise_foresee_one() {
  own_state=
  reprise_lots "$origin" "$pattern" ''
  if [ "$moved" -eq 0 ]; then
    echo "$line matches nothing that $(id -un) can see" >&2
    exit 66
  fi
  reprise_spare_login
  reprise_require_lasting_place
  reprise_with "$way" reprise_must_stay
  reprise_may_stash || exit 64
}

reprise_foresee_stash() { reprise_each reprise_place reprise_foresee_one; }

# Reports what is gone of the pattern's stash.
reprise_report_losses() {
  reprise_find_kept "$line"
  if [ -e "$shelf/$reprise_mark.purged" ] && [ ! -e "$_kept/nothing" ]; then
    reprise_report_loss "$line" "what was moved from $directory was removed for good (stash --purge)"
  elif [ ! -e "$stash/$number.from" ] && [ -n "${reprise_done-}" ] && [ ! -e "$_kept/nothing" ] && ! reprise_is_undone; then
    reprise_report_loss "$line" "$place has nothing any more of what was moved from $directory"
  fi
  for counted in "$stash/$number".*.count; do
    [ -e "$counted" ] || continue
    lot=${counted%.count}
    reprise_count "$lot"
    expected=$(cat -- "$counted")
    # Age-based cleanup of temporary directories removes files at any depth.
    if [ -s "$lot.total" ] && [ "$found" -ge "${expected:-0}" ]; then
      found=$(find "$lot" | wc -l) expected=$(cat -- "$lot.total")
    fi
    # A power cut may have left the file without its number.
    if [ "$found" -lt "${expected:-0}" ]; then
      reprise_report_loss "$line" "of $expected entries only $found are left in $place/${lot##*/}"
    fi
  done
}

reprise_unstash_one() {
  reprise_open_stash
  reprise_report_losses
  reprise_remove "$stash/$number.from.part" "$stash/$number".*.count "$stash/$number".*.total
  if [ ! -e "$stash/$number.from" ]; then
    reprise_remove "$stash/$number.from.for"
    return 0
  fi
  # An exposed stash is known to be of this directory. Any other says where it came from: a link may have changed.
  if [ "$stash" = "$place" ]; then directory=$(cat -- "$stash/$number.from"); fi
  reprise_open_origin "$directory"
  reprise_require_same_directory "$origin" "$directory"
  reprise_open_origin "$directory" "$(umask)"
  if [ -d "$_kept" ]; then reprise_record_directory "$origin"; fi
  here=$(reprise_device "$place")
  there=$(reprise_device "$directory")
  turn=0
  while [ -e "$stash/$number.$((turn + 1))" ]; do turn=$((turn + 1)); done
  if [ "$turn" -gt 0 ]; then reprise_owe "$line" changed; fi
  # Restore the latest attempt first, so that the oldest content ends up in place.
  while [ "$turn" -gt 0 ]; do
    reprise_displace "$stash/$number.$turn"
    reprise_lots "$stash/$number.$turn" '*' "$origin"
    reprise_sync "$origin"
    rmdir -- "$stash/$number.$turn"
    echo "put $moved back to $directory"
    turn=$((turn - 1))
  done
  # Mark this pattern as done: if another pattern fails, the whole rollback runs again.
  reprise_note_nothing "$line"
  rm -f -- "$stash/$number.from" "$stash/$number.from.for"
}

# How many entries the directory $1 has, into found.
reprise_count() {
  found=0
  for counting in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    if [ -e "$counting" ] || [ -L "$counting" ]; then found=$((found + 1)); fi
  done
}

reprise_forget_one() {
  reprise_pin 8 "${place%/*}"
  shelf=$_pinned
  rmdir -- "$shelf/$reprise_mark" 2> /dev/null || :
  reprise_remove "$shelf/$reprise_mark.purged"
  reprise_tidy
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
    if [ -e "$origin/$name" ] || [ -L "$origin/$name" ]; then
      if reprise_never_left "$back"; then
        reprise_sync -f "$origin"
        rm -rf -- "$back"
        continue
      fi
      # Never overwrite a copy that an interrupted attempt displaced: it may be the more complete one.
      displaced=$stash/displaced.$number.$turn
      while [ -e "$displaced/$name" ] || [ -L "$displaced/$name" ]; do displaced=$displaced.again; done
      (umask 077 && mkdir -p -- "$displaced")
      reprise_carry "$displaced" "$origin/$name"
      echo "$directory/$name was in the way: it is now $place/${displaced##*/}/$name"
    fi
  done
}

# Before a rollback: sets changed=1 if a file in the way, at any depth, was created while the run was not active, or
# written while a step with `no rollback` ran. Other files are moved aside and kept, without asking.
reprise_compare_one() {
  [ -e "$place/$number.from" ] || return 0
  here=$(reprise_device "$place")
  there=$(reprise_device "$directory")
  for back in "$place/$number".[0-9]*/* "$place/$number".[0-9]*/.[!.]*; do
    name=${back##*/}
    if [ ! -e "$back" ] && [ ! -L "$back" ]; then continue; fi
    if [ ! -e "$directory/$name" ] && [ ! -L "$directory/$name" ]; then continue; fi
    newer=$directory/$name
    if reprise_is_of_run W "$newer" && ! reprise_holds_staying "$newer"; then
      newer=$(reprise_find_newer "$newer") || continue
    fi
    if ! reprise_never_left "$back"; then
      echo "$newer is new"
      changed=1
    fi
  done
}

# Prints an entry below $1 that was created after the stash, while the run was not active. Fails if there is none.
reprise_find_newer() {
  [ -d "$1" ] && [ ! -L "$1" ] && reprise_read_time Y "$place/$number.from" || return 1
  stashed=$_at
  # As in reprise_is_of_run, where the filesystem does not know when a file was made.
  if reprise_read_time W "$1"; then kind=W late=0; else kind=Y late=3000; fi
  find "$1" -xdev -mindepth 1 -exec stat -c "%.9$kind %n" -- {} + 2> /dev/null | (
    while read -r time entry; do
      if reprise_parse_time "$time" && [ "$_at" -gt "$stashed" ] && ! reprise_is_within "$reprise_idle" "$((_at + _blur))" "$late"; then
        printf '%s\n' "$entry"
        exit 0
      fi
    done
    exit 1
  )
}

# Whether anything below $1 was last modified while a step with `no rollback` ran.
reprise_holds_staying() {
  [ -n "${reprise_staying-}" ] && [ -d "$1" ] || return 1
  find "$1" -xdev -exec stat -c %.9Y -- {} + 2> /dev/null | uniq | (
    while read -r time; do
      if reprise_parse_time "$time" && reprise_is_staying; then exit 0; fi
    done
    exit 1
  )
}

# Whether the directory above the pattern's has been moved away since. A later step may have done that, and then its
# rollback brings the stash back.
reprise_is_moved_along() {
  [ -d "${directory%/*}/" ] || return 0
  reprise_find_kept "$line"
  reprise_read_time Y "$_kept/begun" && stashed=$_at && reprise_read_time W "${directory%/*}/" && [ "$_at" -gt "$stashed" ]
}

reprise_compare_stock() {
  _is_comparing=yes stash=$place shelf=${place%/*}
  if [ -z "${_is_due-}" ] && [ ! -d "$shelf" ] && reprise_is_moved_along; then return 0; fi
  reprise_report_losses
}

reprise_compare_stash() {
  reprise_read_clock
  changed=0
  reprise_each reprise_locate reprise_compare_stock
  reprise_each reprise_locate reprise_compare_one
  if [ -n "${_has_loss-}" ]; then exit 1; fi
  exit "$changed"
}

# Just before the task is undone.
reprise_recheck_stash() {
  _is_due=yes
  reprise_guard reprise_each reprise_locate reprise_compare_stock
}

# Removes the default stash directory if it is empty. A directory named by `to` belongs to the operator.
reprise_tidy() {
  if [ -z "$reprise_to" ]; then rmdir -- "$shelf/../.reprise-stash" 2> /dev/null || :; fi
}

reprise_unstash() {
  # If the path was refused before anything moved, it would be refused again, and there is nothing to undo.
  if [ -z "${reprise_done-}" ] && ! reprise_has_begun && ! (reprise_each reprise_locate reprise_open_stash) 2> /dev/null; then
    echo "nothing was moved"
    return
  fi
  reprise_each reprise_locate reprise_unstash_one
  reprise_each reprise_locate reprise_forget_one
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
  reprise_open_stash
  [ -d "$stash" ] || return 0
  case $place in
    /*/"$reprise_mark")
      # A rename follows no link that another user may have put at the marker's name.
      : > "$stash/$reprise_mark.purged"
      mv -f -- "$stash/$reprise_mark.purged" "$shelf/"
      find "$stash" -mindepth 1 -maxdepth 1 -exec rm -rf -- {} +
      rmdir -- "$shelf/$reprise_mark"
      ;;
  esac
  reprise_tidy
}

reprise_purge_stash() { reprise_each reprise_locate reprise_purge_one; }

# In a replaced container: exits with 1 unless the stash is still there, and its files came from a volume.
reprise_survives_one() { { [ -f "$place/$number.from" ] && reprise_find_volume "$directory/."; } || exit 1; }

reprise_stash_survives() { reprise_each reprise_locate reprise_survives_one; }
