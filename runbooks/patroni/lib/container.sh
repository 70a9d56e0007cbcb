# Brings Python code into a container for the length of one command.

# with_code DIRECTORIES RUNNER PYTHON ARGUMENT…: runs `PYTHON DIRECTORY… ARGUMENT…` on copies of the
# directories. RUNNER is a function that runs a command in the container, with its standard input.
# Returns 125 if the code could not be brought there.
with_code() (
  directories=$1 runner=$2
  shift 2
  # Guards call this, and a guard may contain no pipeline. So a file without a name takes the
  # archive, followed by the command's own input. It is in memory, since the disk may be full.
  spool=$(mktemp /dev/shm/reprise.XXXXXX 2>/dev/null || mktemp) || exit 125
  # shellcheck disable=SC2094 # written first, then read
  exec 7>"$spool" 8<"$spool" 9<"$spool"
  rm -f "$spool"
  # shellcheck disable=SC2046,SC2086 # a list of paths without blanks
  tar -cf - -C / $(printf '.%s/. ' $directories) >&7 || exit 125
  bytes=$(wc -c <&8) || exit 125
  cat >&7 || exit 125
  # shellcheck disable=SC2016 # expanded by the inner shell
  "$runner" sh -fc '
    bytes=$1 directories=$2 python=$3 copy=
    shift 3
    remove() { test -z "$copy" || { chmod -R u+w "$copy"; rm -rf "$copy"; }; copy=; }
    trap remove EXIT
    trap "exit 143" HUP INT TERM
    # The root file system may be read-only or full, and PostgreSQL may have filled /dev/shm.
    for place in /dev/shm "${TMPDIR:-/tmp}"; do
      copy=$(mktemp -d "$place/reprise.XXXXXX") &&
        dd if=/dev/zero of="$copy/code.tar" bs="$bytes" count=3 && break
      remove
    done 2>/dev/null
    test -n "$copy" || { echo "the container has no room in /dev/shm or /tmp" >&2; exit 125; }
    dd of="$copy/code.tar" bs="$bytes" count=1 iflag=fullblock 2>/dev/null || exit 125
    # Not every image has tar.
    (cd "$copy" && "$python" -BW ignore -m tarfile -e code.tar) || exit 125
    "$python" -B $(printf "$copy%s " $directories) "$@"' \
    sh "$bytes" "$directories" "$@" <&9 7>&- 8<&- 9<&-
)
