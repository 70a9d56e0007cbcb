# Installs a file from the engine's machine. Works like `write`, but takes the content from standard input and
# verifies its checksum first. Needs files.sh, inode.sh, history.sh and write.sh before it.
#
# In:  reprise_size     of the file, in bytes
#      reprise_sha256   of the file, in lower-case hexadecimal
#      reprise_local    the file as the runbook names it, for people

# shellcheck disable=SC2154 # `_path`, `_name` and `reprise_…` come from write.sh and the engine

# Whether the file is large enough to repay the start of openssl, which uses the processor's SHA instructions.
# Debian's sha256sum does not, and takes several times as long. A broken configuration can disable openssl.
reprise_prefers_openssl() {
  [ "${reprise_size:-0}" -ge 8000000 ] && openssl dgst -sha256 -r < /dev/null > /dev/null 2>&1
}

# Prints the SHA-256 of the files, or else of standard input, with whichever tool the host has.
# shellcheck disable=SC2120 # lot.sh passes files
reprise_sha256_of() {
  if reprise_prefers_openssl; then
    openssl dgst -sha256 -r "$@"
  elif command -v sha256sum > /dev/null; then
    sha256sum "$@"
  elif command -v shasum > /dev/null; then
    shasum -a 256 "$@"
  elif command -v openssl > /dev/null; then
    openssl dgst -sha256 -r "$@"
  elif command -v busybox > /dev/null; then
    busybox sha256sum "$@"
  else
    echo "no sha256sum, shasum or openssl here: nothing can be verified (install coreutils)" >&2
    return 69
  fi
}

reprise_has_its_size() { [ -f "$1" ] && [ "$(stat -L -c %s -- "$1")" -eq "$reprise_size" ]; }

# Whether $1 has the expected content. Compares the size first, because hashing a large file is slow.
reprise_is_it() {
  if [ -f "$1" ] && [ ! -r "$1" ]; then
    echo "$1 can't be read" >&2
    exit 77
  fi
  reprise_has_its_size "$1" || return 1
  # shellcheck disable=SC2119
  sum=$(reprise_sha256_of < "$1") || exit 69
  [ "${sum%% *}" = "$reprise_sha256" ]
}

# If the target already has the right content, nothing was transferred: read the target itself.
content() { if [ -n "$reprise_is_here" ]; then cat -- "$_file"; else cat; fi; }

# Moves the received file over the empty ./$_name, which saves a copy of it. Fails, with standard input unread,
# unless the result can't be told from a copy: the file gets what ./$_name has inherited from its directory.
reprise_adopt_input() {
  [ "${reprise_size:-0}" -ge 8000000 ] && [ -z "$reprise_is_here" ] && [ -f /proc/self/fd/0 ] || return 1
  # Cluster filesystems inherit more, such as striping and pools.
  case $(stat -f -c %T .) in ext2/ext3 | xfs | btrfs | tmpfs) ;; *) return 1 ;; esac
  _received=$(readlink /proc/self/fd/0)
  case $_received in *.tu) ;; *) return 1 ;; esac
  reprise_read_attributes "./$_name"
  _inherited=$_attributes
  # Without these tools, what was inherited can't be seen.
  [ -n "$_inherited" ] && reprise_has_gnu_cp || return 1
  reprise_read_attributes "$_received"
  [ "$_attributes" = "$_inherited" ] && ln -- "$_received" ./.reprise-input 2> /dev/null || return 1
  if rm -- "$_received" && ! reprise_is_being_written ./.reprise-input && (
    _obstacle=
    # A newer cp leaves the ACL that the file has inherited from the state directory.
    setfacl -b ./.reprise-input 2> /dev/null || :
    reprise_copy_metadata "./$_name" ./.reprise-input 2> /dev/null
    [ -z "$_obstacle" ]
  ) && touch ./.reprise-input; then
    mv -f -- ./.reprise-input "./$_name"
  else
    rm -f -- ./.reprise-input
    return 1
  fi
}

# Whether the `dd` of an abandoned transfer (bring.sh) still has the file $1 open.
reprise_is_being_written() {
  for _descriptor in /proc/[0-9]*/fd/1 /proc/[0-9]*/fd/3; do
    # shellcheck disable=SC3013 # all shells have -ef
    if [ "$_descriptor" -ef "$1" ]; then return 0; fi
  done
  return 1
}

reprise_verify() {
  # The file goes to the disk while it is hashed, which leaves little for the sync before the rename.
  reprise_sync "./$_name" &
  _syncing=$! _verdict=0
  (reprise_is_it "./$_name") || _verdict=$?
  reprise_digest_file "./$_name"
  _new_digest=$_digest
  wait "$_syncing" || exit
  if [ "$_verdict" -gt 1 ]; then exit "$_verdict"; fi
  if [ "$_verdict" -eq 1 ]; then
    echo "the received file differs from $reprise_local as it was when the upload started" \
      "($(stat -c %s -- "./$_name") bytes of $reprise_size); $_path was not changed" >&2
    exit 74
  fi
}

reprise_upload() {
  reprise_target
  reprise_no_strangers
  reprise_is_here=
  if reprise_is_it "$_file"; then
    # This saves copying the file, unless its rights may have to change or it needs a record.
    if [ -z "$reprise_mode$reprise_owner$reprise_closed" ] && ! reprise_is_left_by_another; then
      reprise_read_state "$_file"
      _now=$_state
      reprise_leave_as_it_is
    fi
    reprise_is_here=yes
  fi
  reprise_write_any
}

# Exits with 0 if the file must be transferred. Fails if the target already has the content, or if the action
# would refuse it anyway; the action then runs without the file, and says why. While the engine is still hashing,
# reprise_sha256 is empty, and only another size proves that the file is needed.
reprise_upload_wanted() {
  reprise_target
  reprise_no_strangers
  if [ -z "$reprise_sha256" ] && reprise_has_its_size "$_file" || reprise_is_it "$_file"; then exit 1; fi
  if reprise_lacks_parents; then _parent=$_above/; else reprise_directory; fi
  [ -w "$_parent" ]
}
