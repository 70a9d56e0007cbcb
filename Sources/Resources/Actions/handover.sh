# The host's part of `reboot`, `reconnect` and `download`. The engine does the rest (Handover.swift).
# `download` needs upload.sh before it.
#
# In:  reprise_path, reprise_local   the source and destination of a download

# shellcheck disable=SC2154 # `reprise_…` come from the engine

case ${HOME:+home}:${reprise_path-} in home:\~/*) reprise_path=${HOME%/}${reprise_path#?} ;; esac

reprise_hand_over() { exit 199; }

reprise_reboot() {
  PATH=$PATH:/usr/sbin:/sbin
  reboot || {
    _status=$?
    if [ "$_status" -lt 127 ] && [ "$(id -u)" -ne 0 ]; then
      echo 'a reboot usually needs root; add to the step:  as "root"' >&2
    fi
    exit "$_status"
  }
  echo "reboot requested; waiting for a new boot id"
  reprise_hand_over
}

# The runbook's command is the function `content`.
reprise_reboot_by_command() {
  PATH=$PATH:/usr/sbin:/sbin
  content
  echo "reboot requested; waiting for a new boot id"
  reprise_hand_over
}

reprise_require_source() {
  if [ "${reprise_path#/}" = "$reprise_path" ]; then
    echo "the path $reprise_path is not absolute"
  elif [ -d "$reprise_path" ]; then
    echo "$reprise_path is a directory: pack it with tar in an earlier step"
  elif [ ! -f "$reprise_path" ] || [ ! -r "$reprise_path" ]; then
    echo "$reprise_path is not a file that $(id -un) can read"
  else
    return 0
  fi >&2
  exit 66
}

reprise_find_sources() {
  case $reprise_local in
    */) reprise_list_sources > /dev/null ;;
    *) reprise_require_source ;;
  esac
}

reprise_download() {
  reprise_find_sources
  echo "downloading $reprise_path to $reprise_local"
  reprise_hand_over
}

# Prints the names of the regular files that the last part of reprise_path matches, each followed by a slash.
reprise_list_sources() (
  case $reprise_path in
    /*) ;;
    *) echo "the path $reprise_path is not absolute" >&2; exit 66 ;;
  esac
  IFS='' _count=0
  for _source in "${reprise_path%/*}"/${reprise_path##*/}; do
    if [ ! -f "$_source" ]; then continue; fi
    printf '%s/' "${_source##*/}"
    _count=$((_count + 1))
  done
  if [ "$_count" -gt 0 ]; then return 0; fi
  echo "$reprise_path matches no file that $(id -un) can see" >&2
  exit 66
)

# Prints SIZE SHA256. A log that keeps growing is copied up to this size.
reprise_describe_source() {
  reprise_require_source
  # The files of /proc and /sys must be counted. A large one must not: BusyBox's wc may stop at 32 bits.
  _size=$(stat -L -c %s -- "$reprise_path")
  if [ "$_size" -lt 1048576 ]; then _size=$(wc -c < "$reprise_path"); fi
  _sum=$(head -c "$((_size))" < "$reprise_path" | reprise_sha256_of)
  echo "$((_size)) ${_sum%% *}"
}

# Prints $2 bytes, starting at offset $1.
reprise_read_source() {
  reprise_require_source
  tail -c "+$(($1 + 1))" -- "$reprise_path" | head -c "$2"
}
