# For `reprise test` on real hosts: prints what `Survey` compares. It keeps nothing on the host.
#
# Each record starts with \001 and a word for its kind; \002 separates its fields.

export LC_ALL=C
if find / -maxdepth 0 -newerct @0 -printf '' 2>/dev/null; then reprise_gnu=1; else reprise_gnu=; fi
reprise_entry='\002%M\002%m\002%U:%G\002%s\002%T@\002%C@\002%p\002%l'
reprise_stat=$(printf '\001entry\002%%A\002%%a\002%%u:%%g\002%%s\002%%y\002%%z\002%%n\002%%N')

# reprise_find ARGUMENT…: an `entry` for each file that passes find's arguments, and `denied` if some were out of reach.
reprise_find() {
  if [ "$reprise_gnu" ]; then
    set -- "$@" -printf "\\001entry$reprise_entry\\n"
  else
    set -- "$@" -exec stat -c "$reprise_stat" '{}' +
  fi
  { reprise_errors=$(find "$@" 2>&1 >&3); } 3>&1
  case $reprise_errors in *'Permission denied'*) printf '\001denied\n' ;; esac
}

# reprise_list TIME PLACE…: all files in these places. With TIME, a directory that has not changed since is `closed`, and
# not entered: in an overlay, the first change to a file changes all directories above it.
reprise_list() {
  reprise_since=$1
  shift
  set -- -H "$@" '(' -path /proc -o -path /sys -o -path /dev -o -path /var/lib/docker -o -path /var/lib/containerd \
    -o -path /var/lib/containers -o -path /var/lib/lxcfs ')' -prune -o
  if [ "$reprise_since" ] && [ "$reprise_gnu" ]; then
    set -- "$@" -type d ! -path / ! -newerct "@$reprise_since" -printf "\\001closed$reprise_entry\\n" -prune -o
  fi
  reprise_find "$@"
}

reprise_children() { reprise_find "$@" -mindepth 1 -maxdepth 1; }

# What runs and listens.
reprise_activity() {
  if [ -d /run/systemd/system ]; then
    printf '\001units\002'
    systemctl list-units --type=service,socket,timer,path --state=active,reloading --plain --no-legend --full ||
      printf '\001broken\002systemctl fails\n'
  fi
  for reprise_table in tcp tcp6 udp udp6; do
    [ -r /proc/net/$reprise_table ] || continue
    printf '\001sockets\002%s\002' $reprise_table
    grep -E ':0000 (0A|07) ' /proc/net/$reprise_table
    echo
  done
  printf '\001ephemeral\002'
  cat /proc/sys/net/ipv4/ip_local_port_range || echo 32768 60999
  if command -v getfacl >/dev/null; then printf '\001getfacl\n'; fi
  command -v sha256sum >/dev/null || printf '\001broken\002it has no sha256sum\n'
}

reprise_sums() { printf '\001sums\002'; sha256sum "$@"; }
reprise_acls() { printf '\001acls\002'; getfacl --skip-base --absolute-names --numeric --no-effective "$@"; }
reprise_texts() { awk 'FNR == 1 { printf "\001text\002%s\002", FILENAME } { print }' "$@" | tr '\000' '\003'; }
