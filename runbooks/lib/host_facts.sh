# shellcheck shell=sh disable=SC2154 # inputs arrive as environment variables
# Prints what a member's host knows without asking Patroni, as one line of JSON.

text_fact() {
  printf '"%s": "%s", ' "$1" "$(printf %s "$2" | tr '\000-\037' ' ' | LC_ALL=C sed 's/["\\]/\\&/g')"
}
# flag_fact NAME COMMAND…: whether the command succeeds.
flag_fact() {
  printf '"%s": ' "$1"
  shift
  if "$@" >/dev/null 2>&1; then printf 'true, '; else printf 'false, '; fi
}
inspect() { docker container inspect -f "$1" patroni 2>/dev/null; }
has_files() { test -n "$(ls -A "$1" 2>/dev/null)"; }

if docker info >/dev/null 2>&1; then daemon=up; else daemon=down; fi
state=$(inspect '{{.State.Status}}') || state=absent
restarts=$(inspect '{{.RestartCount}}') || restarts=0
mounts=$(inspect '{{range .Mounts}}{{json .Destination}},{{end}}') || mounts=
if database; then data=database; elif has_files "$base/data"; then data=partial; else data=none; fi
log=$(current_log)

printf '{'
text_fact docker "$daemon"
text_fact container "$state"
text_fact unit "$(systemctl is-active patroni-docker 2>/dev/null || :)"
text_fact owner "$(stat -c %u:%g "$base/data" 2>/dev/null || echo absent)"
text_fact data "$data"
text_fact identifier "$(identifier)"
text_fact complaint "$(printf '%s\n' "$log" | worst_line)"
flag_fact postgres postgres_runs
flag_fact disk_paused paused_on_disk
flag_fact raft_journal has_files "$base/raft"
printf '"restarts": %s, "mounts": [%s], "loop": %s}\n' "$restarts" "${mounts%,}" \
  "$(printf '%s\n' "$log" | grep -c 'waiting for leader to bootstrap' || :)"
