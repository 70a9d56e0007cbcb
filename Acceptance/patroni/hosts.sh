#!/bin/bash
# Operating the hosts of lab/patroni, for outages.sh and layouts.sh.
# shellcheck disable=SC2034 # they use the variables
set -eu
: "${PATRONI_LAB:=/var/lib/reprise-patroni-lab}"
lab=$(dirname "$0")/../../lab/patroni/lab
data=/var/lib/postgresql/15/main bin=/usr/lib/postgresql/15/bin yml=/etc/patroni/patroni.yml
unit=patroni scheme=https began=$(date +%s)
# shellcheck source=/dev/null
[[ ! -e $PATRONI_LAB/layout ]] || . "$PATRONI_LAB/layout"

on() { "$lab" exec "$@"; }
each() { for host in pg3 pg2 pg1; do on "$host" "$@"; done; }
start() { for host; do on "$host" systemctl start $unit; done; }
stop() { for host; do on "$host" systemctl stop $unit; done; }
sql() { on "$1" env -C / runuser -u postgres -- "$bin/psql" -h /run/postgresql -XAtqc "$2"; }
holds() { [[ $(sql "$1" "SELECT $2") == t ]]; }
rest() { on "$1" curl -fsS -u patroni:lab-rest-password "$scheme://$1:8008$2" "${@:3}"; }
reports() { on "$1" curl -s "$scheme://$1:8008/patroni" | grep -q "$2"; }
configure() { rest pg1 /config -X PATCH -d "$1"; }
parameter() { configure "{\"postgresql\": {\"parameters\": {\"$1\": $2}}}"; }
eventually() {
  until "$@" >/dev/null 2>&1; do
    ((SECONDS < 240)) || { echo "timeout: $*" >&2; exit 1; }
    sleep 1
  done
}
has_logged() {
  on "$1" journalctl -u $unit --since "@$began" --grep "$2" ||
    on "$1" grep -rqE "$2" /var/log/postgresql /var/log/patroni
}
logs() { eventually has_logged "$@"; }
exits() { eventually on "$1" systemctl is-failed $unit; }
# put HOST FILE: writes standard input to the file.
put() { on "$1" install -D -o postgres -m 600 /dev/stdin "$2"; }
# service HOST NAME LINE…: overrides settings of patroni.service.
service() {
  printf '%s\n' '[Service]' "${@:3}" | put "$1" "/etc/systemd/system/patroni.service.d/$2.conf"
  on "$1" systemctl daemon-reload
}
edit() { stop pg3; on pg3 sed -i.orig "$1" $yml; start pg3; }
revert() { stop pg3; on pg3 mv $yml.orig $yml; start pg3; }
# unplug HOST: for the others, its power has failed.
unplug() { on "$1" ip link set eth0 down; on "$1" systemctl kill --signal KILL $unit; }
plug() { on "$1" ip link set eth0 up; start "$1"; }
clone() { stop "$1"; on "$1" rm -r $data; start "$1"; }
write_wal() { for _ in $(seq "$1"); do sql pg1 'SELECT txid_current(); SELECT pg_switch_wal()'; done; }
disconnect() { sql pg1 'SELECT pg_terminate_backend(pid) FROM pg_stat_replication'; }
archived() { holds pg1 "count(*) = 0 FROM pg_ls_archive_statusdir() WHERE name ~ 'ready'"; }
leads() { rest "$1" /primary || { rest "$1" /failover -d "{\"candidate\": \"$1\"}" && false; }; }
serves() { holds "$1" "NOT pg_is_in_recovery() OR 'streaming' IN (SELECT status FROM pg_stat_wal_receiver)"; }
all_serve() {
  local login
  for login in $(<"$PATRONI_LAB/hosts.txt"); do
    serves "${login#*@}" && rest "${login#*@}" /health || return
  done
}
settle() {
  eventually all_serve
  eventually configure '{"synchronous_mode": null, "synchronous_mode_strict": null}'
  eventually leads pg1
  eventually all_serve
}
