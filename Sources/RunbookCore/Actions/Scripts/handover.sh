# The host's part of `reboot`, `reconnect` and `download`. The engine does the rest (Handover.swift).
# `download` needs upload.sh before it.
#
# In:  reprise_path, reprise_local   the source and destination of a download

# shellcheck disable=SC2154 # `reprise_…` come from the engine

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

reprise_download() {
  reprise_require_source
  echo "downloading $reprise_path to $reprise_local"
  reprise_hand_over
}

# Prints SIZE SHA256. A log that keeps growing is copied up to this size.
reprise_describe_source() {
  reprise_require_source
  _size=$(wc -c < "$reprise_path")
  _sum=$(head -c "$((_size))" < "$reprise_path" | reprise_sha256_of)
  echo "$((_size)) ${_sum%% *}"
}

# Prints $2 bytes, starting at offset $1.
reprise_read_source() {
  reprise_require_source
  tail -c "+$(($1 + 1))" -- "$reprise_path" | head -c "$2"
}
