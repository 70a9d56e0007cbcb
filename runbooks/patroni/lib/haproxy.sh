# Prints what the HAProxy on this host, if one runs, is told about its servers, and then its statistics. Needs root.
haproxy_lines() (
  process=$({ grep -slx haproxy /proc/[0-9]*/comm || :; } | head -n 1)
  test -n "$process" || exit 0
  process=${process%/comm}
  lines=$(tr '\0' '\n' <"$process/cmdline" | sed -n '/^-f$/{n;p;}' | while IFS= read -r file; do
    # Other lines and later words may hold passwords.
    grep -hsoE -e '^[[:space:]]*(listen|backend|frontend|defaults|server-template)([[:space:]]+[^[:space:]]+|$)' \
      -e '^[[:space:]]*(default-)?server[[:space:]][^#]*' -e '^[^#]*(httpchk|http-check send)[^#/]*/[a-z_-]*' \
      -e '^[[:space:]]*(http|tcp)-check connect[^#]*port[[:space:]]+[0-9]+' \
      -e '^[[:space:]]*stats[[:space:]]+socket[[:space:]]+(unix@)?/[^[:space:]]+' \
      "$process/root$file" "$process/root$file"/*.cfg || :
  done | head -c 65536)
  printf '%s\n' "$lines"
  socket=$(printf '%s\n' "$lines" | sed -n 's,^[[:space:]]*stats[^/]*,,p' | head -n 1)
  test -z "$socket" || haproxy_statistics "$process/root$socket" 2>/dev/null
)

# haproxy_statistics SOCKET: the columns that balancers.py reads. Nothing without socat or curl, or if it is long.
haproxy_statistics() {
  if command -v socat >/dev/null; then
    set -- socat -t5 - "UNIX-CONNECT:$1"
  else
    set -- curl -q --silent --noproxy '*' --unix-socket "$1" telnet://haproxy
  fi
  echo 'show stat -1 4 -1' | { timeout 5 "$@" || :; } | sed 's/"[^"]*"//g' | cut -d, -f1,2,18,19,33,37,74 |
    awk '{ text = text $0 "\n" } END { if (length(text) < 50000) printf "%s", text }'
}
