# Prints what the HAProxy on this host, if one runs, is told about its servers. Needs root.
haproxy_lines() (
  process=$(grep -slx haproxy /proc/[0-9]*/comm | head -n 1)
  test -n "$process" || exit 0
  process=${process%/comm}
  tr '\0' '\n' <"$process/cmdline" | sed -n '/^-f$/{n;p;}' | while IFS= read -r file; do
    # Other lines and later words may hold passwords.
    grep -hsoE -e '^[[:space:]]*(listen|backend|frontend|defaults|server-template)([[:space:]]+[^[:space:]]+|$)' \
      -e '^[[:space:]]*(default-)?server[[:space:]][^#]*' -e '^[^#]*(httpchk|http-check send)[^#/]*/[a-z_-]*' \
      -e '^[[:space:]]*(http|tcp)-check connect[^#]*port[[:space:]]+[0-9]+' \
      "$process/root$file" "$process/root$file"/*.cfg || :
  done | head -c 65536
)
