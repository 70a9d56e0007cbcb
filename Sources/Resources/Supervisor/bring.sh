# shellcheck shell=sh
# shellcheck disable=SC2015,SC2046,SC2154
# Receives an upload on a separate channel: copies standard input to KEY.tu in the state directory. The action
# of that attempt gets the file as its standard input (supervisor.sh).
#
# Whole blocks that have already arrived are not sent again. Every byte is written at its own offset, so late
# bytes from an earlier engine only overwrite identical data.

# _bring NONCE RUN HOST KEY SIZE VERSION. Answers O OFFSET (send from there), then D (complete), F REASON (refused) or
# B (interrupted). Unless VERSION is empty, bytes that came with another one are discarded; KEY.tv has theirs.
_bring() {
  _N=$1 _f=$4.tu _size=$5
  umask 077
  printf '\n%s G\n' "$_N"
  _find_base "$2/$3/id" && cd "$_base/$2/$3" 2>/dev/null ||
    _say F 'its state directory is gone'
  _have=0
  read -r _said 2>/dev/null <"$4.tv"
  if [ "$6" ] && [ "$6" != "${_said-}" ]; then
    [ ! -e "$_f" ] || rm -f -- "$_f"
    echo "$6" 2>/dev/null >"$4.tv"
  fi
  [ ! -e "$_f" ] || _have=$(stat -c %s "$_f") || _say F "$_f can't be read"
  [ "$_have" -le "$_size" ] || { _have=0 && rm -f -- "$_f"; }
  _have=$((_have / 65536))
  _rest=$((_size - _have * 65536))
  set -- $(LC_ALL=C df -Pk . 2>/dev/null)
  case ${11:--} in
    *[!0-9]*) ;;
    *)
      [ "${11}" -ge $((_rest / 1024 + 32768)) ] ||
        _say F "no space left: ${11} KiB are free in $PWD, the file needs $((_rest / 1024)) and 32768 stay free"
      ;;
  esac
  printf '%s O %s\n' "$_N" $((_have * 65536))
  set -- bs=65536 seek="$_have" conv=notrunc of="$_f"
  # Where dd can count bytes, it saves a second pipe, which head would fill in small pieces.
  if dd status=none iflag=count_bytes,fullblock count=0 </dev/null 2>/dev/null; then
    _said=$(LC_ALL=C dd "$@" status=none iflag=count_bytes,fullblock count="$_rest" 2>&1)
  else
    _said=$({ head -c "$_rest" | LC_ALL=C dd "$@"; } 2>&1)
  fi
  _x=$?
  _have=0
  [ ! -e "$_f" ] || _have=$(stat -c %s "$_f")
  [ $((_have)) -ne "$_size" ] || _say D
  [ "$_x" != 0 ] || _say B
  rm -f -- "$_f"
  _n=${IFS#??}
  _say F "${_said##*"$_n"}"
}

_say() {
  printf '%s %s\n' "$_N" "$*"
  exit 0
}
