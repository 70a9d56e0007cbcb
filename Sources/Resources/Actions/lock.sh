# Takes and releases the locks of a run on a host, so that runs from other state files see them.
# Needs files.sh before it.
#
# In:  reprise_locks    one name a line
#      reprise_holder   identifies the run, on one line
#      reprise_who      who holds it, for people
#
# Each lock is a file in /var/tmp whose first line names its holder. Any user can create one there, and remove
# only their own. It is created by a hard link, so it is complete or absent even after a power cut. The holder
# may take it again. Anything else at that path is left for a person to deal with.

reprise_newline='
'

reprise_each_lock() {
  rest=$reprise_locks$reprise_newline
  while [ -n "$rest" ]; do
    lock=${rest%%"$reprise_newline"*}
    rest=${rest#*"$reprise_newline"}
    if [ -n "$lock" ]; then
      key=$(printf '%s' "$lock" | reprise_digest)
      "$1"
    fi
  done
}

# Sets holder, held and who from the lock file $1; fails if it is not a lock. Reads a copy made with `cp -RP`,
# so that it never follows a link or blocks on a pipe.
reprise_read_lock() {
  holder='' held='' who=''
  rm -rf -- ./read
  cp -RP -- "$1" ./read 2> /dev/null || return 1
  if [ -L ./read ] || [ ! -f ./read ]; then return 1; fi
  { IFS= read -r holder && IFS= read -r held && IFS= read -r who; } < ./read
}

# Returns if the lock $1 is free or ours. Otherwise prints who holds it and exits.
reprise_is_free() {
  if [ ! -e "$1" ] && [ ! -L "$1" ]; then return 0; fi
  if reprise_read_lock "$1"; then
    if [ "$holder" = "$reprise_holder" ]; then return 0; fi
    printf 'the lock "%s" is held by %s (%s, of %s)\n' "$held" "$who" "$1" "$(reprise_owner_of "$1")"
  else
    printf 'cannot tell who holds the lock "%s": its file, owned by %s, is incomplete or invalid. ' \
      "$lock" "$(reprise_owner_of "$1")"
    _options=
    if [ -d "$1" ] && [ ! -L "$1" ]; then _options=' -r'; fi
    printf 'If no other run needs it, remove it: rm%s %s\n' "$_options" "$1"
  fi
  exit 1
}

reprise_lock_one() {
  file=/var/tmp/reprise-lock-$key
  (umask 022 && printf '%s\n%s\n%s\n' "$reprise_holder" "$lock" "$reprise_who" > "./${file##*/}")
  touch -t "$(reprise_far_future)" "./${file##*/}" 2> /dev/null || :
  reprise_sync "./${file##*/}"
  # With a directory as its target, ln creates the name or fails. It never follows an existing entry.
  if ln -- "./${file##*/}" /var/tmp/ 2> /dev/null; then
    reprise_sync /var/tmp
  else
    reprise_is_free "$file"
    if [ ! -e "$file" ]; then
      printf 'the lock "%s" cannot be acquired: %s cannot be created\n' "$lock" "$file"
      exit 1
    fi
  fi
}

reprise_unlock_one() {
  file=/var/tmp/reprise-lock-$key
  if reprise_read_lock "$file" && [ "$holder" = "$reprise_holder" ]; then
    rm -f -- "$file" || failed=1
  fi
}

# Calls $1 for each lock, inside a private directory that no other user can write to.
reprise_in_closed() {
  cd /var/tmp || exit
  reprise_enter_closed "reprise-locking-$$-$(date +%s)"
  reprise_leave_closed_at_exit
  reprise_each_lock "$1"
}

reprise_lock() { reprise_in_closed reprise_lock_one; }
reprise_unlock() {
  failed=0
  reprise_in_closed reprise_unlock_one
  exit "$failed"
}
