# Collects this member's facts, as one line of JSON. Needs root.

text_fact() {
  printf '"%s": "%s", ' "$1" "$(printf %s "$2" | tr '\000-\037' ' ' | LC_ALL=C sed 's/["\\]/\\&/g')"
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

service_log() {
  if [ "$patroni_manager" = systemd ]; then
    journalctl --quiet --output cat --unit "$patroni_unit" --since "@$1"
  else
    docker logs --since "$1" "$patroni_container" 2>&1
  fi | tail -n 5000
}

service_facts() {
  text_fact manager "$patroni_manager"
  text_fact container "$service"
  if [ "$patroni_manager" = docker ]; then
    text_fact docker up
    mounts=$(container_property '{{range .Mounts}}{{json .Destination}},{{end}}')
    printf '"restarts": %s, "mounts": [%s], ' "${restarts:-0}" "${mounts%,}"
  else
    text_fact docker unused
  fi
}

# examine PYTHON CONFIG SINCE OPTION…: examine.py, through the function PYTHON.
examine() (
  python=$1
  shift
  "$python" -c "$modules_py" member "$member_py" access "$access_py" storage "$storage_py" \
    errors "$errors_py" examine "$examine_py" -- "$@" 2>/dev/null
)
member_python() { inspect_member "$patroni_python" "$@"; }

# member_facts [OPTION…]: the options are those of examine.py.
member_facts() {
  printf '{'
  if discover 2>/dev/null; then
    read_service
    service_facts
    since=$(log_start)
    if examined=$(service_log "$since" | examine member_python "$patroni_config" "$since" "$@"); then
      printf '%s\n' "${examined#?}"
      return
    fi
    text_fact failure "$patroni_python failed, or is not the Python that runs Patroni"
  else
    daemon=unknown
    if command -v docker >/dev/null && ! timeout 20 docker info >/dev/null 2>&1; then daemon=down; fi
    text_fact docker "$daemon"
    text_fact failure "$(discover 2>&1 || :)"
  fi
  echo '"inspected": false}'
}
