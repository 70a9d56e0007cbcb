# shellcheck shell=sh
# Quoting Patroni's log. A line is quoted whole or not at all.

# The log since the container last started: older lines describe another process.
current_log() {
  started=$(docker container inspect -f '{{.State.StartedAt}}' patroni 2>/dev/null) ||
    { echo "pas de container"; return 0; }
  docker logs --since "$started" --tail 5000 patroni 2>&1 | without_noise || true
}
# Drops the tracebacks that HAProxy causes by closing its health checks early.
without_noise() {
  awk '
    function flush() { if (!reset) printf "%s", held; held = ""; reset = 0 }
    length($0) > 4000 { $0 = "[ligne de " length($0) " octets omise]" }
    /Exception happened during processing of request/ { next }
    /WARNING: Traceback/ { flush(); held = $0 "\n"; next }
    held != "" && /^(ConnectionReset|BrokenPipe)Error/ { reset = 1; next }
    held != "" && /^ |^$|^Traceback|^During handling/ { held = held $0 "\n"; next }
    { flush(); print }
    END { flush() }'
}
# The last $1 lines, preceded by the latest CRITICAL line if that is older.
last_lines() {
  awk -v count="$1" '
    { line[NR] = $0 }
    /CRITICAL/ { critical = NR }
    END {
      if (critical && critical <= NR - count) print line[critical] "\n…"
      for (n = NR - count + 1; n <= NR; n++) if (n > 0) print line[n]
    }'
}
# The latest CRITICAL line, or else the latest error.
worst_line() {
  awk '
    /CRITICAL|PANIC/ { critical = $0 }
    /database system is|administrator command|failed to remove|warning:/ { next }
    /(initdb|pg_[a-z]+): error|invalid locale|Permission denied|FATAL|could not|doing reinitialize/ { error = $0 }
    END { print (critical != "" ? critical : error) }'
}
