# For `reprise test` on real hosts: prints what `Survey` compares. It keeps nothing on the host.
#
# Each record starts with \001 and a word for its kind; \002 separates its fields.

export LC_ALL=C
if find / -maxdepth 0 -newerct @0 -printf '' 2>/dev/null; then reprise_gnu=1; else reprise_gnu=; fi
reprise_entry='\002%M\002%m\002%U:%G\002%s\002%T@\002%C@\002%p\002%l'
reprise_stat=$(printf '\001entry\002%%A\002%%a\002%%u:%%g\002%%s\002%%y\002%%z\002%%n\002%%N')

# reprise_find ARGUMENT…: an `entry` for each file that passes find's arguments, and `denied` if some were out of reach.
reprise_find() {
  if [ "$reprise_gnu" ]; then
    set -- "$@" -printf "\\001entry$reprise_entry\\n"
  else
    set -- "$@" -exec stat -c "$reprise_stat" '{}' +
  fi
  { reprise_errors=$(find "$@" 2>&1 >&3); } 3>&1
  case $reprise_errors in *'Permission denied'*) printf '\001denied\n' ;; esac
}

# reprise_list TIME PLACE…: all files in these places. With TIME, a directory that has not changed since is `closed`, and
# not entered: in an overlay, the first change to a file changes all directories above it.
reprise_list() {
  reprise_since=$1
  shift
  set -- -H "$@" '(' -path /proc -o -path /sys -o -path /dev -o -path /var/lib/docker -o -path /var/lib/containerd \
    -o -path /var/lib/containers -o -path /var/lib/lxcfs ')' -prune -o
  if [ "$reprise_since" ] && [ "$reprise_gnu" ]; then
    set -- "$@" -type d ! -path / ! -newerct "@$reprise_since" -printf "\\001closed$reprise_entry\\n" -prune -o
  fi
  reprise_find "$@"
}

reprise_children() { reprise_find "$@" -mindepth 1 -maxdepth 1; }

# What runs and listens.
reprise_activity() {
  if [ -d /run/systemd/system ]; then
    printf '\001units\002'
    systemctl list-units --type=service,socket,timer,path --state=active,reloading --plain --no-legend --full ||
      printf '\001broken\002systemctl fails\n'
  fi
  for reprise_table in tcp tcp6 udp udp6; do
    [ -r /proc/net/$reprise_table ] || continue
    printf '\001sockets\002%s\002' $reprise_table
    grep -E ':0000 (0A|07) ' /proc/net/$reprise_table
    echo
  done
  printf '\001ephemeral\002'
  cat /proc/sys/net/ipv4/ip_local_port_range || echo 32768 60999
  if command -v getfacl >/dev/null; then printf '\001getfacl\n'; fi
  command -v sha256sum >/dev/null || printf '\001broken\002it has no sha256sum\n'
}

reprise_sums() { printf '\001sums\002'; sha256sum "$@"; }
reprise_acls() { printf '\001acls\002'; getfacl --skip-base --absolute-names --numeric --no-effective "$@"; }
reprise_texts() { awk 'FNR == 1 { printf "\001text\002%s\002", FILENAME } { print }' "$@" | tr '\000' '\003'; }

# `crontab` writes a header with the time.
reprise_crontabs() {
  for reprise_file; do
    printf '\001sums\002%s  %s\n' "$(grep -Ev '^# (DO NOT EDIT|\()' "$reprise_file" | sha256sum | head -c 64)" "$reprise_file"
  done
}

# reprise_postgres PROGRAM ARGUMENT…: for the server at reprise_socket.
reprise_postgres() {
  set -- env PGHOST="${reprise_socket%/*}" PGPORT="${reprise_socket##*.}" PGCONNECT_TIMEOUT=5 "$@"
  if command -v runuser >/dev/null; then set -- runuser -u postgres -- "$@"; else set -- env PGUSER=postgres "$@"; fi
  (cd / && "$@" </dev/null)
}

# reprise_dump SERVER PART COMMAND…: if the command fails, the server is `undumped`.
reprise_dump() {
  reprise_of=$1 reprise_part=$2
  shift 2
  reprise_text=$("$@") || { printf '\001undumped\002%s\n' "$reprise_of"; return; }
  printf '\001dump\002%s\002%s\002' "$reprise_of" "$reprise_part"
  printf '%s\n' "$reprise_text" | tr '\001\002' '?'
}

# Prints nothing of a replica.
reprise_dump_postgres() {
  reprise_names=$(reprise_postgres psql -XAtc "select case when not datallowconn then 'closed'
      when pg_database_size(oid) < 256 * 2 ^ 20 then 'small' end, datname
    from pg_database where not datistemplate and not pg_is_in_recovery()" postgres) || { reprise_dump "$1" '' false; return; }
  [ "$reprise_names" ] || return
  reprise_dump "$1" settings reprise_postgres psql -XAtc "select name || ' = ' || setting from pg_settings
    where source = 'configuration file' and setting is distinct from boot_val
    union select 'slot ' || slot_name from pg_replication_slots" postgres
  # A password gets a new salt each time it is set.
  reprise_dump "$1" roles reprise_postgres pg_dumpall --globals-only --no-role-passwords
  printf '%s\n' "$reprise_names" | while IFS='|' read -r reprise_kind reprise_name; do
    case $reprise_kind in
      small) reprise_dump "$1" "/$reprise_name" reprise_postgres PGDATABASE="$reprise_name" pg_dump --create --lock-wait-timeout=5s ;;
      closed) reprise_dump "$1" "/$reprise_name" true ;;
      *) reprise_dump "$1" "/$reprise_name" false ;;
    esac
  done
}

reprise_redis_settings() { redis-cli --raw config get '*' | awk 'NR % 2 { name = $0; next } { print name " = " $0 }'; }

# Keys that expire are a cache's.
reprise_redis_keys() {
  redis-cli --raw eval "local read = { string = { 'get' }, hash = { 'hkeys' }, set = { 'smembers' },
      list = { 'lrange', 0, -1 }, zset = { 'zrange', 0, -1, 'withscores' } }
    local lines = {}
    for _, key in ipairs(redis.call('keys', '*')) do
      local kind = redis.call('type', key).ok
      local value = read[kind] and redis.call(read[kind][1], key, unpack(read[kind], 2)) or kind
      if kind == 'hash' then
        for place, field in ipairs(value) do value[place] = field .. ': ' .. redis.call('hget', key, field) end
      end
      if kind == 'hash' or kind == 'set' then table.sort(value) end
      if redis.call('ttl', key) < 0 then lines[#lines + 1] = key .. ' = ' .. cjson.encode(value) end
    end
    return lines" 0
}

# A `dump` of each part of each PostgreSQL primary and of Redis, whose files differ after any query.
reprise_databases() {
  for reprise_socket in /run/postgresql/.s.PGSQL.*[0-9] /tmp/.s.PGSQL.*[0-9]; do
    [ -S "$reprise_socket" ] || continue
    reprise_server=postgres-${reprise_socket##*.}
    reprise_dump_postgres "${reprise_server%-5432}"
  done
  case $(timeout 5 redis-cli ping) in
    PONG) reprise_dump redis settings reprise_redis_settings && reprise_dump redis keys reprise_redis_keys ;;
    ?*) reprise_dump redis '' false ;;
  esac
}
