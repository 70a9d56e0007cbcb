# shellcheck shell=sh disable=SC2154 # inputs arrive as environment variables
# Prints, as one line of JSON, what the report quotes and what the guards see. They run as root and honour
# replace_data, so their view overrides that of examine.py.

if database; then data=database; elif [ -n "$(ls -A "$base/data" 2>/dev/null)" ]; then data=partial; else data=none; fi
if postgres_runs >/dev/null 2>&1; then postgres=true; else postgres=false; fi

printf '{'
text_fact unit "$(systemctl is-active patroni-docker 2>/dev/null || :)"
text_fact complaint "$(current_log | worst_line)"
text_fact data "$data"
text_fact identifier "$(identifier)"
printf '"postgres": %s}\n' "$postgres"
