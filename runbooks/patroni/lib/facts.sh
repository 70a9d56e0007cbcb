# Collects this member's facts, as one line of JSON. Needs root.

# Errors count if they are from Patroni's latest start. While it runs they must also be from the last
# minute, because it repeats what fails.
log_start() {
  if [ "$patroni_manager" = systemd ]; then
    started=$(TZ=UTC unit_property ExecMainStartTimestamp)
  else
    started=$(container_property '{{.State.StartedAt}}')
  fi
  started=$(date -d "${started:-now}" +%s 2>/dev/null || date +%s) recent=$(($(date +%s) - 60))
  if [ "$1" = running ] && [ "$started" -lt "$recent" ]; then echo "$recent"; else echo "$started"; fi
}

service_log() {
  if [ "$patroni_manager" = systemd ]; then
    journalctl --quiet --output cat --unit "$patroni_unit" --since "@$1"
  else
    docker logs --since "$1" "$patroni_container" 2>&1
  fi | tail -n 5000
}

no_facts() {
  printf '{"docker": "unknown", "failure": "%s"}\n' "$(printf %s "$1" | tr -c 'A-Za-z0-9:,./@_-' ' ')"
}

member_facts() {
  discover 2>/dev/null || { no_facts "$(discover 2>&1)"; return; }
  if patroni_runs; then service=running; else service=exited; fi
  since=$(log_start "$service")
  service_log "$since" | in_member "$patroni_python" -c "$modules_py" member "$member_py" \
    access "$access_py" storage "$storage_py" errors "$errors_py" examine "$examine_py" \
    -- "$patroni_config" "$patroni_manager" "$service" "$since" 2>/dev/null ||
    no_facts "$patroni_python failed, or is not the Python that runs Patroni"
}
