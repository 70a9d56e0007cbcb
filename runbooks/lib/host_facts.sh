# shellcheck shell=sh disable=SC2154 # inputs arrive as environment variables
# Prints, as one line of JSON, what the report quotes and what the guards see. They run as root and honour
# replace_data, so their view overrides that of the program `examine`.

if database; then data=database; elif [ -n "$(ls -A "$base/data" 2>/dev/null)" ]; then data=partial; else data=none; fi
if postgres_runs >/dev/null 2>&1; then postgres=true; else postgres=false; fi

as_facts unit="$(systemctl is-active patroni-docker 2>/dev/null || :)" \
  complaint="$(current_log | worst_line)" data="$data" identifier="$(identifier)" postgres:="$postgres"
