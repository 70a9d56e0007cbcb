# Finds how Patroni runs on this host. Needs root.

# Sets patroni_manager (systemd or docker), patroni_unit, patroni_container, patroni_config,
# patroni_python and patroni_user. Returns 2 unless it finds exactly one Patroni.
discover() {
  test -z "${patroni_manager:-}" || return 0
  patroni_unit=$unit patroni_container=$container patroni_config=$config patroni_user=
  test -n "$unit$container" || patroni_unit=$(native_units)
  test -n "$patroni_unit$container" || patroni_container=$(patroni_containers)
  # shellcheck disable=SC2086 # a list of names
  set -- ${patroni_container:-$patroni_unit}
  if [ $# -ne 1 ]; then
    echo "expected one Patroni unit or container, found: ${*:-none}" >&2
    return 2
  fi
  if [ -n "$patroni_container" ]; then discover_container; else discover_unit; fi
}

unit_property() { systemctl show --value -p "$1" -- "${2:-$patroni_unit}" 2>/dev/null; }
container_property() { docker container inspect -f "$1" -- "$patroni_container"; }

# filter TEXT COMMAND…: guards call these functions, and a guard may contain no pipeline.
filter() (
  filtered=$1
  shift
  "$@" <<TEXT
$filtered
TEXT
)

is_native() {
  case $1:$(unit_property ExecStart "$1") in
    *docker* | *podman* | *exporter* | *raft_controller* | *:) return 1 ;;
  esac
}

# Debian's package has an idle patroni.service beside the instances of patroni@.service.
native_units() (
  for pattern in 'patroni@*.service' '*patroni*.service'; do
    listed=$(systemctl list-units --all --plain --no-legend "$pattern" 2>/dev/null) || exit 0
    native=
    for candidate in $(filter "$listed" cut -d' ' -f1); do
      if is_native "$candidate"; then native="${native:+$native }$candidate"; fi
    done
    test -z "$native" || exec echo "$native"
  done
  # A unit that is stopped and disabled is not listed.
  if is_native patroni.service; then echo patroni.service; fi
)

patroni_containers() {
  listed=$(timeout 20 docker ps --all --no-trunc --format '{{.Names}} {{.Image}} {{.Command}}' 2>/dev/null) ||
    return 0
  filter "$listed" sed -En '/^[^ ]*(etcd|haproxy|exporter|pgbouncer)/d; /patroni/s/ .*//p'
}

discover_unit() {
  command_line=$(filter "$(unit_property ExecStart)" sed -n 's/.*argv\[\]=\([^;]*\) ;.*/\1/p')
  test -n "$command_line" || { echo "there is no unit $patroni_unit" >&2; return 2; }
  patroni_pid=$(unit_property MainPID)
  # The process shows what a wrapper script or a variable in the unit hides.
  if [ -r "/proc/$patroni_pid/cmdline" ]; then
    command_line="$command_line ; $(tr '\0' ' ' <"/proc/$patroni_pid/cmdline")"
  fi
  patroni_user=$(unit_property User)
  patroni_user=${patroni_user:-postgres} patroni_manager=systemd
  find_files "$command_line"
}

discover_container() {
  command_line=$(container_property '{{.Path}} {{join .Args " "}}') || return 2
  patroni_user=$(container_property '{{.Config.User}}')
  patroni_user=${patroni_user:-postgres} patroni_manager=docker
  find_files "$command_line"
}

# find_files COMMAND_LINE: the interpreter and the configuration, as Patroni sees them.
find_files() {
  # shellcheck disable=SC2016 # expanded by the inner shell
  located=$(in_member sh -fc '
    program=$(command -v patroni) file= previous=
    for word in $1; do
      case $previous:$word in
        patroni:/* | */patroni:/* | *.yml | *.yaml) test ! -e "$word" || file=$word ;;
        */patroni) test ! -f "$word" || program=$word ;;
      esac
      previous=$word
    done
    for word in /etc/patroni/patroni.yml /etc/patroni/config.yml /etc/patroni.yml; do
      test -n "$file" || test ! -e "$word" || file=$word
    done
    python=$(sed -n "1s,^#! *\(/[^ ]*python[^ ]*\).*,\1,p" "${program:-/dev/null}")
    echo "${python:-python3} $file"' sh "$1" </dev/null) ||
    { patroni_manager=; return 2; }
  patroni_python=${located%% *} patroni_config=${config:-${located#* }}
}

# in_member COMMAND…: runs it as Patroni's user, with Patroni's variables, in its container if it has one.
in_member() (
  discover || exit 2
  if [ "$patroni_manager" = systemd ]; then
    cd / || exit 2
    set -f
    IFS='
'
    for assignment in $(tr '\0\n' '\n ' 2>/dev/null <"/proc/$patroni_pid/environ"); do
      # Root must not search a path that Patroni's user controls.
      case $assignment in
        PATH=*) set -- env "$assignment" "$@" ;;
        PATRONI_*) export "${assignment?}" ;;
      esac
    done
    HOME=$(filter "$(getent passwd "$patroni_user")" cut -d: -f6) USER=$patroni_user \
      exec setpriv --reuid "$patroni_user" --regid "$(id -g "$patroni_user")" --init-groups "$@"
  elif [ "$(container_property '{{.State.Status}}')" = running ]; then
    exec docker exec -i --user "$patroni_user" "$patroni_container" "$@"
  else
    exec docker run -i --rm --pull never --network host --user "$patroni_user" --entrypoint env \
      --volumes-from "$patroni_container:ro" "$(container_property '{{.Image}}')" "$@"
  fi
)
