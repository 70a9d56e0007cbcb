# Safe file handling on multi-user machines, shared by `write`, `upload`, `stash` and reports.
#
# Two rules. First, no other user can redirect root: root follows no link that such a user could have placed,
# and reaches a directory that they could swap through an open descriptor (reprise_pin). Second, a new file is
# built in a private ("closed") directory and renamed into place: nobody sees it before it has its mode, and a
# rename follows no link. Only plain.sh does without that directory, where no other user can write.
#
# An action that changes files has four duties; write.sh is the model.
#   - Before a change it calls `reprise_owe PATH changed`. Otherwise `apply` does not run.
#   - It keeps what it replaces, or calls `reprise_note_nothing`, so that a rollback knows what to restore.
#   - It has a function that undoes it, also after it was interrupted halfway.
#   - It has a function that exits with 1 if someone has changed its files since, or removed their backups. A rollback
#     asks that first.
# If it has changed nothing, it ends with `reprise_exit_unchanged`.
#
# Variable names start with `_`, to avoid clashes with runbook code that runs in the same shell.
#
# ScriptLinker.swift removes what a call does not need, and states the layout that it relies on.
#
# shellcheck disable=SC3067,SC3013 # all shells have -O and -ef
#
# Starting processes is most of an action's cost. So the functions that every `write` calls set variables instead of
# printing, and test with a builtin whether a command is needed.

_digested='' _has_gnu_cp='' _measured_store='' _tools=''
_newline='
'
reprise_uid=
if [ -r /proc/self/status ]; then
  while read -r _word _ reprise_uid _ && [ "$_word" != Uid: ]; do :; done < /proc/self/status
fi
case $reprise_uid in '' | *[!0-9]*) reprise_uid=$(id -u) ;; esac
reprise_start=$PWD
# Without a home, the path is refused as not absolute.
case ${HOME:+home}:${reprise_path-} in home:\~/*) reprise_path=${HOME%/}${reprise_path#?} ;; esac
# A rollback that has left a file as it is (reprise_report_loss) ends with the status that tells the engine so.
# A subshell reports that by reading descriptor 3 to its end: the position is shared, and any readable file will do.
# A marker file would need space, and after a signal the `read` of BusyBox 1.38 never returns.
if [ -n "${reprise_partly-}" ]; then
  exec 3< /etc/passwd
  trap '[ $? -ne 0 ] || read -r _word <&3 || exit "$reprise_partly"' EXIT
fi
for reprise_summer in cksum md5sum ''; do
  if command -v "$reprise_summer" > /dev/null; then break; fi
done
if [ -z "$reprise_summer" ]; then
  echo "neither cksum nor md5sum is installed: install coreutils" >&2
  exit 69
fi

# Prints a one-word checksum of standard input. It detects accidents, not forgery.
reprise_digest() {
  reprise_set_digest "$("$reprise_summer")"
  printf '%s\n' "$_digest"
}

# Sets _digest to the checksum of the file $1.
reprise_digest_file() { reprise_set_digest "$("$reprise_summer" < "$1")"; }

# Sets _digest to the checksum of two lines. The latest one is cached, and the engine sends some (NoteNames.swift).
reprise_digest_lines() {
  _digest=$_newline$1$_newline$2$_newline=
  case $reprise_summer${reprise_sums-} in
    cksum*"$_digest"*)
      _digest=${reprise_sums#*"$_digest"}
      reprise_set_digest "${_digest%%"$_newline"*}"
      return
      ;;
  esac
  if [ "$_digested" != "${#1} $1$2" ]; then
    _lines_sum=$(printf '%s\n' "$1" "$2" | "$reprise_summer")
    _digested="${#1} $1$2"
  fi
  reprise_set_digest "$_lines_sum"
}

reprise_set_digest() {
  _digest=$1
  while [ "${_digest#* }" != "$_digest" ]; do _digest=${_digest%% *}-${_digest#* }; done
}

# Sets _word to the word number $1 of the text $2.
reprise_word() {
  _word=$1
  set -f
  # shellcheck disable=SC2086 # split on purpose
  set -- $2
  set +f
  eval "_word=\${$_word-}"
}

# Succeeds if any of the arguments exists, even as a broken link.
reprise_any_exists() {
  for _any in "$@"; do
    if [ -e "$_any" ] || [ -L "$_any" ]; then return 0; fi
  done
  return 1
}

reprise_remove() { if reprise_any_exists "$@"; then rm -f -- "$@"; fi; }

# Tries twice: a parallel step may remove an empty parent meanwhile (reprise_tidy_kept).
reprise_make_private() { [ -d "$1" ] || (umask 077 && mkdir -p -- "$1") 2> /dev/null || (umask 077 && mkdir -p -- "$1"); }

# Creates the empty file $1, and its directory, which a parallel step may remove until then.
reprise_make_note() {
  for _try in 1 2 3 4 5 6 7 8; do
    if { reprise_make_private "${1%/*}" && true > "$1"; } 2> /dev/null; then return 0; fi
  done
  reprise_make_private "${1%/*}"
  : > "$1"
}

# Sets _mode (as `ls` prints it), _links, _owner, _group (numbers) and _bytes of $1 itself, not of what it points to.
reprise_look() {
  # shellcheck disable=SC2046,SC2012 # only the first words are looked at, and no name is among them
  set -- $(ls -ldn -- "$1")
  _mode=$1 _links=$2 _owner=$3 _group=$4 _bytes=$5
}

# Prints the owner of $1 in the form that `as` accepts.
reprise_owner_of() {
  # shellcheck disable=SC2012 # the same
  ls -ld -- "$1" | awk '{ print ($3 ~ /^[0-9]+$/ ? "#" : "") $3; exit }'
}

# Sets _tools to gnu, uutils or other.
reprise_has_gnu_tools() {
  if [ -z "$_tools" ]; then
    case $(sync --version 2> /dev/null) in *GNU*) _tools=gnu ;; *uutils*) _tools=uutils ;; *) _tools=other ;; esac
  fi
  [ "$_tools" = gnu ]
}

# Whether cp can copy extended attributes, as GNU's and uutils' can: if it accepts the options, it only misses the operands.
reprise_has_gnu_cp() {
  if [ -z "$_has_gnu_cp" ]; then
    case $(LC_ALL=C cp --attributes-only --preserve=xattr 2>&1) in
      *'missing file operand'* | *'required arguments'*) _has_gnu_cp=yes ;;
      *) _has_gnu_cp=no ;;
    esac
  fi
  [ "$_has_gnu_cp" = yes ]
}

# A cp that fails if it complains: that of uutils succeeds although it could not copy an attribute.
reprise_copy_exactly() {
  if _complaint=$(cp "$@" 2>&1) && [ -z "$_complaint" ]; then return 0; fi
  printf '%s\n' "$_complaint" >&2
  return 1
}

# Requires that $1, which is the file _path or a copy of it, is a regular file.
reprise_regular() {
  if [ -L "$1" ] || [ ! -f "$1" ]; then
    echo "$_path is not a regular file" >&2
    exit 66
  fi
}

# Whether we are root and another user can replace the entry $2 of the directory $1.
reprise_is_swappable() {
  [ "$reprise_uid" -eq 0 ] && [ -d "$1/" ] || return 1
  reprise_look "$1/."
  [ "$_owner" -eq 0 ] || return 0
  case $_mode in
    ?????????[tT]*)
      # Sticky directory: users can replace only their own entries, or take a free name.
      [ -e "$1/$2" ] || [ -L "$1/$2" ] || return 0
      reprise_look "$1/$2"
      [ "$_owner" -ne 0 ]
      ;;
    ????????w* | ?????w????+) return 0 ;;
    # BusyBox's ls shows no ACL.
    ?????w*) [ "$_group" -ne 0 ] || ! reprise_has_gnu_cp ;;
    *) return 1 ;;
  esac
}

reprise_refuse() {
  echo "refused: $*" >&2
  exit 77
}

# Refuses the link $2 in the directory $1.
reprise_refuse_link() {
  echo "refused: another user can replace $1/$2, and it is a symbolic link" >&2
  _user=$(reprise_owner_of "$1/.")
  if [ "$_user" = root ]; then
    echo "use the path that it points to" >&2
  else
    echo "use the path that it points to, or run the step as that user:  as \"$_user\"" >&2
  fi
  exit 77
}

# Resolves the links in the absolute path $1. Sets _real to the result, and _directory and _name to its parts.
# Sets _exposed if another user could swap one of its directories: reach those only through reprise_pin.
# Sets _followed to the links on the way, one a line.
reprise_walk() {
  _walk_rest=$1/
  _walk_links=0
  _real=
  _exposed=
  _followed=
  while [ -n "$_walk_rest" ]; do
    _name=${_walk_rest%%/*}
    _walk_rest=${_walk_rest#*/}
    case $_name in
      '' | .) continue ;;
      ..)
        _real=${_real%/*}
        continue
        ;;
    esac
    if [ -L "$_real/$_name" ]; then
      _walk_links=$((_walk_links + 1))
      _followed=$_followed$_real/$_name$_newline
      if [ "$_walk_links" -gt 40 ]; then
        echo "$1: too many levels of symbolic links" >&2
        exit 66
      fi
      _name=$(
        reprise_pin 7 "$_real"
        if reprise_is_swappable "$_pinned" "$_name"; then reprise_refuse_link "$_real" "$_name"; fi
        readlink -- "$_pinned/$_name"
      ) || exit
      case $_name in /*) _real= ;; esac
      _walk_rest=$_name/$_walk_rest
      continue
    fi
    case $_walk_rest in
      *[!/]*)
        if [ -z "$_exposed" ] && reprise_is_swappable "$_real" "$_name"; then _exposed=yes; fi
        ;;
    esac
    _real=$_real/$_name
  done
  _directory=${_real%/*}
  _name=${_real##*/}
}

# Sets _pinned to a name for the directory $2, from the latest reprise_walk, that no other user can redirect.
# If the path is exposed, opens it as descriptor $1 and asks the kernel which directory that is. A missing
# directory is created with the umask $3 if given; otherwise it stays missing under that name.
reprise_pin() {
  _pinned=${2:-/}
  if [ -z "$_exposed" ]; then
    if [ -n "${3-}" ]; then (umask "$3" && mkdir -p -- "$_pinned"); fi
    return
  fi
  if [ -n "${3-}" ] && [ ! -d "$2/" ]; then
    reprise_pin "$1" "${2%/*}" "$3"
    (umask "$3" && mkdir -p -- "$_pinned/${2##*/}")
  fi
  if [ ! -d "$2/" ]; then
    _pinned=/dev/null/missing
    return
  fi
  _pinned=/proc/self/fd/$1
  eval "exec $1< \"\$2/.\""
  _opened=$(readlink "$_pinned") || reprise_refuse "another user could swap $2, and verifying it needs /proc"
  [ "$_opened" = "${2:-/}" ] || reprise_refuse "$2 was swapped: it now leads to $_opened"
  _pinned=$_pinned/.
}

# Records in _kept which directory the pinned name $1 is, for reprise_require_same_directory.
reprise_record_directory() {
  case $1 in /proc/self/fd/*) stat -c %i -- "$1" > "$_kept/inode" ;; esac
}

# Refuses if another directory was renamed to the path $2 (pinned as $1) since the action. Accepts one that was
# created since, or that belongs to the account which owns its parent: that account gains nothing by it.
reprise_require_same_directory() {
  [ -s "$_kept/inode" ] && [ -d "$1" ] || return 0
  [ "$(stat -c %i -- "$1")" != "$(cat -- "$_kept/inode")" ] || return 0
  reprise_look "$1"
  if [ "$_owner" -ne 0 ] && [ "$_owner" -eq "$(stat -c %u -- "$1/..")" ]; then return 0; fi
  _born=$(stat -c %.3W -- "$1" | tr -cd 0-9)
  # uutils prints whole seconds.
  case $_born in ??????????) _born=${_born}000 ;; esac
  if [ "${_born:-0}" -gt "$(stat -c %.3Y -- "$_kept/inode" | tr -cd 0-9)" ]; then return 0; fi
  reprise_refuse "$2 is not the directory that the step changed. To roll back into it anyway:  rm $_kept/inode"
}

# As root, refuses another user's file in a directory like /tmp. That user would remain its owner, and could
# read or change the new content, such as a script that root then runs.
reprise_no_strangers() {
  if [ "$reprise_uid" -ne 0 ] || [ -n "${reprise_owner-}" ] || [ ! -e "$_real" ]; then return 0; fi
  reprise_look "${_directory:-/}"
  case $_mode in
    ????????w[tT]*) ;;
    *) return 0 ;;
  esac
  reprise_look "$_real"
  if [ "$_owner" -eq 0 ]; then return 0; fi
  echo "refused: $_real already exists and belongs to $(reprise_owner_of "$_real"), in a world-writable" \
    "directory: remove it, or set its owner with \`owner\`" >&2
  exit 77
}

# Creates the private directory $1 here (it must not exist) and enters it. The owner of the parent could swap
# in a link to another of our directories, so verify that it is empty and has the expected parent.
reprise_enter_closed() {
  _closed=$1
  _outside=$PWD
  # Check first, to give the same message on all hosts, with a remedy.
  if [ "$reprise_uid" -ne 0 ] && [ ! -w . ]; then
    echo "$(id -un) may not write in $_outside" >&2
    reprise_look .
    if [ "$_owner" -ne "$reprise_uid" ]; then
      echo "add to the step:  as \"$(reprise_owner_of .)\"" >&2
    fi
    exit 1
  fi
  reprise_hold_outside
  if ! _error=$(umask 077 && mkdir -m 0700 -- "./$_closed" 2>&1); then
    echo "can't write in $_outside: ${_error##*: }" >&2
    exit 1
  fi
  cd -P -- "./$_closed" || exit
  _mode=drwx------
  if [ ! -O . ] || ! reprise_is_outside .. || reprise_any_exists ./* ./.[!.]* ./..?*; then
    _mode=other
  elif ! reprise_has_gnu_tools; then
    # BusyBox's mkdir drops an inherited set-group-ID bit, and that of uutils 0.8 adds the bits of a default ACL.
    reprise_look .
    case $_mode in *+) chmod go-rwx . && reprise_look . ;; esac
    if [ -g .. ] && [ ! -g . ]; then chmod g+s .; fi
  elif [ "$reprise_uid" -eq 0 ]; then
    reprise_look .
  fi
  case $_mode in
    drwx--[-S]---*) ;;
    *)
      echo "another user has replaced $_closed in $_outside" >&2
      exit 77
      ;;
  esac
  : > ./.reprise-closed
}

# Remembers this directory as the one that holds the private one: as descriptor 5, or else by its inode.
reprise_hold_outside() {
  _outside_id=
  if [ -r . ] && [ -d /proc/self/fd ]; then exec 5< .; else _outside_id=$(stat -c %d:%i .); fi
}

reprise_is_outside() {
  if [ -z "${_outside_id-}" ]; then [ "$1" -ef /proc/self/fd/5 ]; else [ "$(stat -c %d:%i -- "$1")" = "$_outside_id" ]; fi
}

# Leaves the private directory and removes it; does nothing outside one. Deletes its content from inside,
# since another user may have renamed it. The marker file goes last: the next attempt needs it to recognise
# the leftovers of an interrupted one.
reprise_leave_closed() {
  if [ ! -f ./.reprise-closed ] || reprise_is_outside .; then return 0; fi
  # Only a `validate` leaves many entries here.
  if [ -n "${_has_neighbours-}" ]; then find . -mindepth 1 -maxdepth 1 -type l -exec rm -f -- {} +; fi
  set --
  for _entry in ./* ./.[!.]* ./..?*; do
    if [ "$_entry" != ./.reprise-closed ]; then set -- "$@" "$_entry"; fi
  done
  rm -rf -- "$@" ./.reprise-closed
  # Clear the trap: bash also runs it on a signal, and it is not needed outside the directory.
  if [ -n "${_leaves_at_exit-}" ]; then trap - EXIT; fi
  cd -P .. || exit
  rmdir -- "./$_closed" 2> /dev/null || :
}

reprise_leave_closed_at_exit() {
  _leaves_at_exit=yes
  trap reprise_leave_closed EXIT
}

# Removes the private directory $1 that an interrupted attempt left here. Requires the marker file: the owner
# of the parent could give that name to another of our directories, but can't put the marker in it.
reprise_clear_closed() {
  if [ ! -e "./$1" ] && [ ! -L "./$1" ]; then return 0; fi
  if rmdir -- "./$1" 2> /dev/null; then return 0; fi
  _way="$1 in $PWD is in the way; it belongs to $(reprise_owner_of "./$1")"
  reprise_look "./$1"
  case $_owner$_mode in
    "$reprise_uid"d*)
      _closed=$1
      reprise_hold_outside
      cd -P -- "./$_closed" || exit
      reprise_look .
      if [ "$_owner" -eq "$reprise_uid" ] && [ -f ./.reprise-closed ] && reprise_is_outside ..; then
        reprise_leave_closed
        return 0
      fi
      ;;
  esac
  echo "$_way" >&2
  exit 77
}

# Sets _asked to the time in milliseconds. Call it first: reprise_idle is relative to the engine's request.
reprise_read_clock() {
  _asked=$(date +%s%N)
  case $_asked in
    *[!0-9]* | ??????????) _asked=$(date +%s)000000000 ;;
  esac
  _asked=$((_asked / 1000000))
}

# Whether this run may have modified ($1 = Y) or created ($1 = W) the file $2, and may undo that: its time is in one of
# the periods of reprise_idle, and in none of reprise_staying, when steps with `no rollback` ran.
reprise_is_of_run() {
  if [ -n "${reprise_staying-}" ] && reprise_was_put_to_stay "$@"; then return 1; fi
  # Allow for the request's delay, which can be seconds on a slow link. Not for creation times: a file that
  # someone created just before the run resumed must not count as the run's.
  _late=0
  # Not every filesystem knows when a file was made.
  if [ "$1" = Y ] || ! reprise_read_time W "$2"; then
    _late=3000
    reprise_read_time Y "$2" || return 1
  fi
  ! reprise_is_staying && reprise_is_within "$reprise_idle" "$_at" "$_late"
}

# A rename changes only the time of the file's inode, and that of its directory. A chmod changes only the first, and
# does not make a file that was created ($1 = W) the step's.
reprise_was_put_to_stay() {
  if reprise_read_time Y "$2" && reprise_is_staying; then return 0; fi
  reprise_read_time Z "$2" && reprise_is_staying || return 1
  _changed_at=$_at
  [ "$1" = Y ] || { reprise_read_time Y "${2%/*}/." && [ "$_at" -ge "$_changed_at" ]; }
}

# Sets _at to the time $1 of the file $2, in milliseconds. It may be up to _blur later. Fails if it is not known.
reprise_read_time() {
  reprise_parse_time "$(stat -c "%.9$1" -- "$2" 2> /dev/null)" || reprise_parse_time "$(stat -c "%$1" -- "$2" 2> /dev/null)"
}

reprise_parse_time() {
  _blur=999
  case $1 in *[.,]*[1-9]*) _blur=0 ;; esac
  case $1 in
    *[.,]?????????) _at=${1%??????} && _at=${_at%[.,]*}${_at##*[.,]} ;;
    # BusyBox has no fractional seconds.
    *) _at=${1}000 ;;
  esac
  case $_at in 0* | *[!0-9]*) return 1 ;; esac
}

reprise_is_staying() { reprise_is_within "${reprise_staying-}" "$((_at + _blur))" 3000; }

# Whether a time from _at to $2 is in one of the periods $1, each FROM:TO. A bound is `@` and the host's time, or else
# in milliseconds before _asked. Such a period begins $3 earlier.
reprise_is_within() {
  for _period in $1; do
    _from=${_period%:*} _to=${_period#*:}
    case $_from in @*) _from=${_from#@} ;; *) _from=$((_asked - _from - $3)) ;; esac
    case $_to in @*) _to=${_to#@} ;; *) _to=$((_asked - _to)) ;; esac
    if [ "$2" -ge "$_from" ] && [ "$_at" -le "$_to" ]; then return 0; fi
  done
  return 1
}

# Flushes files or, with -f, their filesystem. Without this, a rename can reach the disk before the file's content
# does. NFS and thin volumes may report only now that they can't store the data. Any other failure, such as an
# unreadable file or an old `sync`, falls back to a plain sync.
reprise_sync() {
  # Without an option, uutils' sync ignores its operands: it flushes every filesystem, and reports no error.
  if ! reprise_has_gnu_tools && [ "$_tools" = uutils ] && [ "$1" != -f ]; then set -- -d "$@"; fi
  if _sync_error=$(LC_ALL=C sync "$@" 2>&1); then return 0; fi
  case $_sync_error in
    *': Input/output error'* | *': I/O error'* | *': No space left'* | *'uota exceeded'*)
      printf '%s\n' "$_sync_error" "the disk could not store the data (in $PWD)" >&2
      exit 74
      ;;
  esac
  sync
}

# Sets _volumes to the directories that are mounted in a container, one per line. Empty on other hosts.
reprise_list_volumes() {
  _volumes=
  [ -n "${reprise_in_container-}" ] && [ -r /proc/self/mounts ] || return 0
  while read -r _ _volume _; do
    case $_volume/ in // | /proc/* | /sys/* | /dev/*) continue ;; esac
    if [ -d "$_volume" ]; then _volumes=$_volumes$_volume$_newline; fi
  done < /proc/self/mounts
}

# Whether no other user can redirect root on the way into the directory $1.
reprise_is_sheltered() (
  reprise_walk "$1/." 2> /dev/null
  [ -z "$_exposed" ] && [ "$_real" = "$1" ]
)

# Sets _real to the volume that holds the path $1, and fails if there is none.
reprise_find_volume() {
  reprise_walk "$1" 2> /dev/null
  reprise_list_volumes
  while [ -n "$_real" ]; do
    case $_newline$_volumes in *"$_newline$_real$_newline"*) return 0 ;; esac
    _real=${_real%/*}
  done
  return 1
}

# Prints the backup directory of the volume that holds reprise_path, if there is one.
reprise_volume_store() (
  if reprise_find_volume "$reprise_path" && reprise_is_sheltered "$_real/.reprise-kept-$reprise_uid"; then
    printf '%s\n' "$_real/.reprise-kept-$reprise_uid"
  fi
)

# Whether reprise_path is on a volume and its backup directory $1 is not, so that the file would outlive its backup.
#
# Root has no such directory on another user's volume. One that the owner can't read breaks pg_basebackup. One that the
# owner can write, as after an entrypoint's `chown -R`, would tell root what to restore and where.
reprise_is_kept_apart() {
  [ -n "${reprise_in_container-}" ] && (reprise_find_volume "$reprise_path") && ! (reprise_find_volume "$1")
}

# For an uploaded directory, after the prefix $2. VolumeBackups.swift looks for these words.
reprise_warn_of_backup() {
  if reprise_is_kept_apart "$1"; then
    printf '%s\n' "${2-}Backup not on the volume: no rollback once the container is replaced."
  fi
}

# Removes the copy of the backup $1 that lies beside its file (history.sh).
reprise_drop_spare() {
  [ -f "$1/spare" ] || return 0
  _spare=$(cat -- "$1/spare")
  rm -f -- "$_spare" "${_spare%.absent}.left" 2> /dev/null || :
  rm -f -- "$1/spare"
}

# Sets _store to this user's backup directory. Creates it if $1 is not empty.
reprise_find_store() {
  # A volume outlives the container, and with it the home.
  if [ -n "${reprise_in_container-}" ] && [ -n "${reprise_path-}" ]; then
    _store=$(reprise_volume_store) || _store=
    if [ -n "$_store" ] && [ -n "${1-}" ]; then mkdir -m 0700 -- "$_store" 2> /dev/null || :; fi
    if reprise_is_own "$_store"; then return 0; fi
  fi
  _store=${XDG_STATE_HOME:-${HOME-}/.local/state}/reprise/kept-files
  if [ -n "${1-}" ]; then reprise_make_private "$_store" 2> /dev/null || :; fi
  if reprise_is_own "$_store"; then return 0; fi
  # Service accounts often have no writable home, so use /var/tmp. If another user has taken the name there,
  # add a random suffix.
  _store=/var/tmp/reprise-kept-$reprise_uid
  if [ -n "${1-}" ]; then mkdir -m 0700 -- "$_store" 2> /dev/null || :; fi
  for _store in "$_store" "$_store".*; do
    if reprise_is_own "$_store"; then return 0; fi
  done
  _store=/nonexistent
  if [ -n "${1-}" ]; then _store=$(mktemp -d "/var/tmp/reprise-kept-$reprise_uid.XXXXXX"); fi
}

# Prints a time ten years ahead, for `touch -t`. systemd-tmpfiles deletes a file in /var/tmp only when all its
# timestamps are old.
reprise_far_future() { echo "$(($(date +%Y) + 10))01010000"; }

# Protects this run's backups and notes from age-based cleanup. Leaves their modification times alone.
reprise_protect_store() {
  case ${_store-} in
    /var/tmp/* | /tmp/*)
      find "$_store/$reprise_run${reprise_tag-}" "$_store/$reprise_run${reprise_tag-}.log" "$_store/owed" -type f \
        -exec touch -a -c -t "$(reprise_far_future)" {} + 2> /dev/null || :
      ;;
  esac
}

reprise_is_own() { [ ! -L "$1" ] && [ -d "$1" ] && [ -w "$1" ] && [ -O "$1" ]; }

# Sets _kept to this step's directory for the path or pattern $1. Creates it if $2 is not empty.
reprise_find_kept() {
  reprise_digest_lines "$reprise_mark" "$1"
  reprise_find_key "$_digest" "${2-}"
}

# Sets _kept to the run's directory named $1. Creates it if $2 is not empty, with the subdirectory $3 if given.
reprise_find_key() {
  _key=$1 _inside=${3-}
  reprise_each_store reprise_look_for_kept
  if [ -n "$_is_found" ]; then return 0; fi
  reprise_find_store "${2-}" 2> /dev/null || _store=/nonexistent
  _kept=$_store/$reprise_run${reprise_tag-}/$_key
  [ -n "${2-}" ] || return 0
  if [ -z "${is_stashing-}" ] && [ ! -d "$_kept" ]; then reprise_prefer_free_store; fi
  if reprise_make_kept; then return 0; fi
  # That disk is full. A stash keeps only notes here, no files, so it may use memory.
  for _store in /var/tmp ${is_stashing:+/dev/shm}; do
    _store=$_store/reprise-kept-$reprise_uid
    mkdir -m 0700 -- "$_store" 2> /dev/null || :
    if reprise_is_own "$_store" && reprise_make_kept; then return 0; fi
  done
  reprise_refuse "no space for rollback data in the home directory or in /var/tmp"
}

# Runs the command for each possible backup directory, named in _store, until it sets _is_found.
reprise_each_store() {
  _is_found=
  for _store in "${XDG_STATE_HOME:-${HOME-}/.local/state}/reprise/kept-files" \
    "/var/tmp/reprise-kept-$reprise_uid" "/var/tmp/reprise-kept-$reprise_uid".* "/dev/shm/reprise-kept-$reprise_uid"; do
    "$@"
    if [ -n "$_is_found" ]; then return 0; fi
  done
  reprise_list_volumes
  _unvisited=$_volumes
  while [ -n "$_unvisited" ] && [ -z "$_is_found" ]; do
    _store=${_unvisited%%"$_newline"*}/.reprise-kept-$reprise_uid _unvisited=${_unvisited#*"$_newline"}
    if [ -d "$_store" ] && reprise_is_sheltered "$_store"; then "$@"; fi
  done
}

# A backup must leave 32 MiB free. If the disk of _store is close to that, switches to /var/tmp if it has more.
# Sets _measured_store if it has 64 MiB or more, which saves asking again for the same file.
reprise_prefer_free_store() {
  if [ "$_measured_store" = "$_store" ]; then return 0; fi
  _disks=$(LC_ALL=C df -Pk -- "$_store" /var/tmp 2> /dev/null) || :
  reprise_word 11 "$_disks"
  if [ -d "$_store" ] && [ "$_word" -ge 65536 ] 2> /dev/null; then
    _measured_store=$_store
    return 0
  fi
  printf '%s\n' "$_disks" |
    awk 'NR == 2 { own = $4 } NR == 3 { better = own < 65536 && $4 > own + 1024 } END { exit !better }' || return 0
  _spare=/var/tmp/reprise-kept-$reprise_uid
  mkdir -m 0700 -- "$_spare" 2> /dev/null || :
  if reprise_is_own "$_spare"; then _store=$_spare; fi
}

reprise_look_for_kept() {
  _kept=$_store/$reprise_run${reprise_tag-}/$_key
  if [ -s "$_kept/mark" ] && reprise_is_own "$_store"; then _is_found=yes; fi
}

reprise_make_kept() {
  [ "$_store" != /nonexistent ] || return 1
  _kept=$_store/$reprise_run${reprise_tag-}/$_key
  reprise_make_private "$_kept/$_inside" && printf '%s\n' "$reprise_mark" > "$_kept/mark" && return
  reprise_tidy_kept
  return 1
} 2> /dev/null

# Records that there is nothing to undo for $1. Otherwise a rollback would conclude that the backup is lost.
reprise_note_nothing() {
  reprise_find_kept "$1" make
  : > "$_kept/nothing"
  reprise_owe "$1"
}

# Sets _note to the path prefix of the notes which say that $1 has changed and is not applied yet. They are
# named kept-files/owed/NOTE.NUMBER.RUN: one for each `apply` and each run that changed the file.
reprise_find_note() {
  reprise_find_store "${2-}"
  reprise_digest_lines "${host-}" "$1"
  _note=$_store/owed/$_digest
}

# Marks each `apply` in reprise_owed (one mark per line) as pending for the file $1. Pass $2 if the file is
# about to change. Without $2, does so only if an earlier change has not been applied.
reprise_owe() {
  reprise_note_owed "$@"
  if [ -n "$_unsynced" ]; then reprise_with "$_unsynced" reprise_sync; fi
}

# The same, but leaves it to the caller to sync the lines of _unsynced.
reprise_note_owed() {
  _unsynced='' _number=0 _marks=${reprise_owed:+$reprise_owed$_newline}
  set -- "$1" "${2-}" "${reprise_mark-}" "${_kept-}" "${_store-}" "${_key-}"
  if [ -n "$_marks" ]; then reprise_find_owners_stores "$1"; fi
  while [ -n "$_marks" ]; do
    reprise_mark=${_marks%%"$_newline"*} _marks=${_marks#*"$_newline"}
    _number=$((_number + 1))
    reprise_find_note "$1" "$2"
    if [ -n "$2" ]; then
      reprise_make_note "$_note.$_number.$reprise_run${reprise_tag-}"
      _unsynced=$_unsynced$_store/owed$_newline
    fi
    for _note in "$_note.$_number".* "$_their_home/owed/$_digest.$_number".* "$_their_spare/owed/$_digest.$_number".*; do
      if [ ! -e "$_note" ] || ! reprise_is_trusted_note "$_note"; then continue; fi
      reprise_find_kept apply make
      printf '%s\n' "$_note" >> "$_kept/owed"
      _unsynced=$_unsynced$_kept/owed$_newline$_kept$_newline
      case $2${_note##*.} in
        changed* | "$reprise_run${reprise_tag-}") ;;
        *)
          _debtor=${_note##*.}
          echo "run ${_debtor%-*} changed it without applying it: applying it now"
          ;;
      esac
    done
  done
  reprise_mark=$3 _kept=$4 _store=$5 _key=$6
  reprise_protect_store
}

# If we are root and the file $1 is another user's, sets _them to that user, and _their_home and _their_spare to their
# stores. An `apply` that has failed for lack of rights is noted there.
reprise_find_owners_stores() {
  _them='' _their_home=/nonexistent _their_spare=/nonexistent
  [ "$reprise_uid" -eq 0 ] && [ -e "$1" ] && [ ! -O "$1" ] && _them=$(stat -L -c %u -- "$1") || return 0
  _their_spare=/var/tmp/reprise-kept-$_them
  _their_home=$(getent passwd "$_them" 2> /dev/null | cut -d : -f 6)/.local/state/reprise/kept-files
}

# Only who can change a file may have its `apply` run. The name goes into a list of files that root removes.
reprise_is_trusted_note() {
  case $1 in "$_their_home"/* | "$_their_spare"/*) ;; *) return 0 ;; esac
  case ${1##*/} in *[!0-9A-Za-z._=-]*) return 1 ;; esac
  [ "$(stat -c %u -- "$1")" = "$_them" ]
}

# Does for the files of an action what the action would do if it found them right, and says which runs have left their
# `apply` pending. Writes nothing, and so can't fail, unless there is one.
reprise_take_over_apply() { reprise_with "${reprise_globs-$reprise_path}" reprise_owe_each; }

reprise_owe_each() {
  for _owing; do reprise_owe "$_owing"; done
}

# Runs the command $2… with each line of $1 as a further argument.
reprise_with() {
  _lines=$1 _ifs=$IFS IFS=$_newline
  shift
  set -f
  # shellcheck disable=SC2086 # split on purpose
  set -- "$@" $_lines
  set +f
  IFS=$_ifs
  "$@"
}

# Runs code of the runbook in the directory where the script started, and sets _status.
reprise_call() {
  # As part of a condition, the code would run without `set -e`.
  set +e
  # The user may be unable to reach that directory by its path, and may have no home.
  (set -e; cd -- "$reprise_start" 2> /dev/null || cd 2> /dev/null || cd / || exit; "$@") 3<&-
  _status=$?
  set -e
  # These statuses are for our own code alone.
  case $_status in "${reprise_unchanged-}" | "${reprise_partly-}") _status=1 ;; esac
}

# Ends an action that has changed nothing with the status that tells the engine so, unless its own `apply` is due.
reprise_exit_unchanged() {
  if [ -n "${reprise_due-}" ] || { [ -n "${reprise_owed-}" ] && reprise_is_undone; }; then exit 0; fi
  exit "${reprise_unchanged:-0}"
}

# Runs `applying`, the code of an `apply`, if a file has changed since its last success. If another user has changed
# it, there is no note here, and the engine sets reprise_due.
reprise_apply() {
  reprise_find_kept apply
  if [ ! -e "$_kept/owed" ] && [ -z "${reprise_due-}" ]; then
    echo "no file has changed here: nothing to apply"
    # After a step's own action, that action has said whether anything changed.
    if [ -z "${reprise_key-}" ]; then exit "${reprise_unchanged:-0}"; fi
    return 0
  fi
  reprise_call applying < /dev/null
  [ "$_status" -eq 0 ] || exit "$_status"
  [ -e "$_kept/owed" ] || return 0
  set --
  while IFS= read -r _note; do
    # Earlier versions wrote a word here instead of a path.
    case $_note in /*) set -- "$@" "$_note" ;; esac
  done < "$_kept/owed"
  rm -f -- "$@" "$_kept/owed"
  reprise_tidy_kept
}

# Reports that $1 can't be restored, for the reason $2. A comparison prints that in the words that the engine looks for
# (FileGuard.swift). A rollback exits, unless the operator has decided to go on without that backup (reprise_leave).
reprise_report_loss() {
  if [ -n "${_is_comparing-}" ]; then
    _has_loss=yes
    printf '%s\n' "can't restore $1: $2"
    return 0
  fi
  printf '%s\n' "can't restore $1: $2" >&2
  [ -n "${reprise_leave-}" ] || exit 1
  # This may be a subshell, and the rollback goes on with its other files.
  if [ -n "${reprise_partly-}" ]; then while read -r _word <&3; do :; done; fi
}

# Runs a comparison, and fails only if that reports a change. Other problems are for the action to report.
reprise_guard() {
  set +e
  _changes=$(set -e; "$@" 2> /dev/null)
  set -e
  [ -n "$_changes" ] || return 0
  printf '%s\n' "$_changes"
  exit 1
}

# Whether the step is undone, and only its own `apply` is still pending.
reprise_is_undone() (
  reprise_find_kept apply
  [ -s "$_kept/owed" ]
)

# Removes the backup of an undone step. Keeps any file that the rollback replaced: that is someone's work.
reprise_forget() {
  reprise_drop_spare "$_kept"
  set --
  for _note in path begun was had before flags inode left edits edited rights states undoing merge void nothing leave purged; do
    set -- "$@" "${_kept:?}/$_note"
  done
  rm -rf -- "$@"
  reprise_tidy_kept
}

# Removes the step's directory _kept if it holds nothing of value any more.
reprise_tidy_kept() {
  set -- "$_kept"/was "$_kept"/path "$_kept"/nothing "$_kept"/purged "$_kept"/begun "$_kept"/owed "$_kept"/replaced*
  for _place in "$@"; do
    if [ -e "$_place" ]; then return 0; fi
  done
  rm -rf -- "$_kept"
  rmdir -- "${_kept%/*}" "$_store/owed" "$_store" "${_store%/kept-files}" 2> /dev/null || :
  # The log of a run's changes (history.sh) goes with its last record.
  if [ ! -d "${_kept%/*}" ] && [ -e "${_kept%/*}.log" ]; then
    rm -f -- "${_kept%/*}.log"
    rmdir -- "$_store" "${_store%/kept-files}" 2> /dev/null || :
  fi
}
