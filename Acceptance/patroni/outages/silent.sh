#!/bin/bash
# Faults about which the logs say little, or the wrong thing.
# shellcheck disable=SC2154 # the variables of hosts.sh

archive-command-hangs() {
  on pg1 touch /run/away
  parameter archive_command '"while test -e /run/away; do sleep 1; done; pgbackrest --stanza=main archive-push %p"'
  eventually holds pg1 "current_setting('archive_command') ~ 'away'"
  write_wal 4
  eventually holds pg1 "now() - min(modification) > '25s' FROM pg_ls_archive_statusdir() WHERE name ~ 'ready'"
}
fix-archive-command-hangs() { on pg1 rm /run/away; eventually archived; }

dynamic-configuration-invalid() {
  configure '{"loop_wait": "often"}'
  logs pg1 'Exception when setting dynamic_configuration'
}
fix-dynamic-configuration-invalid() { configure '{"loop_wait": 2}'; }

runs-as-root() {
  stop pg3
  service pg3 user User=
  start pg3
  logs pg3 'is not permitted|run as root'
}
fix-runs-as-root() { stop pg3; service pg3 user; on pg3 chown -R postgres: "$data"; start pg3; }

ahead-of-the-leader() {
  stop pg3
  on pg3 rm "$data/standby.signal"
  printf 'CREATE TABLE stray%s ()\nSELECT pg_switch_wal()\n' 1 2 3 |
    on pg3 env -C / runuser -u postgres -- "$bin/postgres" --single -D "$data" -c archive_mode=off postgres
  start pg3
  logs pg3 'ahead of the WAL flush position'
}
fix-ahead-of-the-leader() { clone pg3; }

config-out-of-reach() { stop pg3; on pg3 chmod 0 "${yml%/*}"; start pg3; exits pg3; }
fix-config-out-of-reach() { on pg3 chmod 755 "${yml%/*}"; start pg3; }

binaries-not-in-path() { edit '/^  bin_dir:/d'; logs pg3 'consider doing reinitialize'; }
