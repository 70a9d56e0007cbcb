# Collects this member's facts, as one line of JSON. Needs root.

# as_facts NAME=TEXT|NAME:=JSON…: a JSON object. The names are those of facts.py.
as_facts() (
  separator=
  printf '{'
  for fact; do
    name=${fact%%=*} value=${fact#*=}
    case $name in
      *:) ;;
      *) value=\"$(printf %s "$value" | tr '\000-\037' ' ' | LC_ALL=C sed 's/["\\]/\\&/g')\" ;;
    esac
    printf '%s"%s": %s' "$separator" "${name%:}" "$value"
    separator=', '
  done
  echo '}'
)

# uninspected FACT…: the facts of a member in which Python could not be run. A caller that knows the
# configuration to be the reason sets config_error.
uninspected() {
  if [ -n "${config_error:-}" ]; then
    as_facts "$@" inspected:=true config_error="${config_error:-}"
  else
    as_facts "$@" inspected:=false
  fi
}

# Sets `service`, in Docker's words, and `restarts`.
read_service() {
  if [ "$patroni_manager" = docker ]; then
    service=$(container_property '{{.State.Status}}') restarts=$(container_property '{{.RestartCount}}')
  else
    if patroni_runs; then service=running; else service=exited; fi
    restarts=$(unit_property NRestarts)
  fi
}

# Errors count if they are from Patroni's latest start. While it runs, those of the last minute count,
# because it repeats what fails. In a restart loop that minute includes earlier starts.
log_start() {
  if [ "$patroni_manager" = systemd ]; then
    started=$(TZ=UTC unit_property ExecMainStartTimestamp)
  else
    started=$(container_property '{{.State.StartedAt}}')
  fi
  started=$(date -d "${started:-now}" +%s 2>/dev/null || date +%s) recent=$(($(date +%s) - 60))
  if [ "$service" = running ] && { [ "$started" -lt "$recent" ] || [ "${restarts:-0}" != 0 ]; }; then
    started=$recent
  fi
  echo "$started"
}

# service_log SINCE: with times, and at least for the last hour.
service_log() {
  hour=$(($(date +%s) - 3600))
  set -- $(($1 < hour ? $1 : hour))
  if [ "$patroni_manager" = systemd ]; then
    journalctl --quiet --all --output short-unix --unit "$patroni_unit" --since "@$1" --reverse |
      head -n 5000 | tac
  else
    docker logs --timestamps --tail 5000 --since "$1" "$patroni_container" 2>&1
  fi
}

# member_facts [OPTION…]: the options are those of examine/command.py, and contain no blanks.
member_facts() {
  options=$*
  if ! discover 2>/dev/null; then
    daemon=unknown
    if command -v docker >/dev/null && ! timeout 20 docker info >/dev/null 2>&1; then daemon=down; fi
    uninspected docker="$daemon" failure="$(discover 2>&1 || :)"
    return
  fi
  read_service
  set -- manager="$patroni_manager" container="$service"
  if [ "$patroni_manager" = docker ]; then
    mounts=$(container_property '{{range .Mounts}}{{json .Destination}},{{end}}')
    set -- "$@" docker=up restarts:="${restarts:-0}" mounts:="[${mounts%,}]"
  else
    set -- "$@" docker=unused
  fi
  since=$(log_start)
  # The facts go to descriptor 3, and the complaints into the variable.
  { said=$({ service_log "$since" || :; } | inspecting examine "$(as_facts "$@")" "$since" 2>&1 >&3); } 3>&1 ||
    uninspected "$@" failure="$patroni_python failed: $(printf '%s\n' "${said:-no message}" | tail -n 1 | head -c 300)"
}

# examine SERVICE_FACTS SINCE
examine() {
  # shellcheck disable=SC2086 # a list of options
  member_program examine "$1" "$patroni_config" "$2" $options
}
