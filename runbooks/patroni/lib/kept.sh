# list_kept HEADING BY_HOST: what the hosts have kept, one path or container per line.
list_kept() {
  printf '%s\n' "$2" | awk -F '\t' -v heading="$1" '$2 {
    if (!n++) print heading
    gsub(/ \//, "\n/", $2)
    sub(/ container /, "\ncontainer ", $2)
    sub(/ image reprise-/, "\nimage reprise-", $2)
    for (i = 1; i <= split($2, paths, "\n"); i++) print "  " $1 ": " paths[i]
    if ($2 ~ /(^|\n)container /) container = 1
    if ($2 ~ /\/pgsql_tmp\.before-/) inside = 1
  }
  END {
    if (inside) print "pg_rewind and `patronictl reinit` delete what is inside a data directory."
    if (container) print "A former container has the volumes of its member, and must never start."
  }'
}
