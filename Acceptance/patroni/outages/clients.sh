#!/bin/bash
# States of outages.sh in which Patroni is content, whatever the clients experience.
# shellcheck disable=SC2154 # hosts.sh sets the variables

app='host=192.0.2.11 user=app password=app dbname=postgres'
create_app() { sql pg1 "CREATE ROLE app LOGIN PASSWORD 'app' $1; CREATE TABLE orders (id int); GRANT ALL ON orders TO app"; }
drop_app() { release pg1; sql pg1 'DROP TABLE orders; DROP ROLE app'; }

clients-blocked() {
  create_app ''
  on pg1 systemd-run --unit forgotten --uid postgres "$bin/psql" -c 'BEGIN; LOCK orders' -c '\! sleep 1h'
  eventually holds pg1 "bool_or(state = 'idle in transaction') FROM pg_stat_activity"
  hold pg1 41 "$bin/psql" "$app" -c 'INSERT INTO orders VALUES (1)'
  eventually holds pg1 "count(*) = 41 FROM pg_locks WHERE waitstart < now() - interval '10s'"
}
fix-clients-blocked() { on pg1 systemctl stop forgotten; drop_app; }

clients-refused() {
  create_app 'CONNECTION LIMIT 1'
  hold pg1 4 sh -c "while sleep 1; do $bin/psql '$app'; done"
  eventually on pg1 sh -c "[ \$(journalctl -qu $unit --since @$began | grep -c 'too many connections for role') -ge 10 ]"
}
fix-clients-refused() { drop_app; }

healthy-read-only-archive() { sql pg1 'CREATE DATABASE shop'; sql pg1 'ALTER DATABASE shop SET default_transaction_read_only = on'; }
fix-healthy-read-only-archive() { sql pg1 'DROP DATABASE shop'; }
