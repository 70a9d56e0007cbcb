#!/bin/bash
# outages.sh COMMAND…: changes the cluster of lab/patroni, which must be healthy and led by pg1.
# NAME produces an outage and waits for its symptom. fix-NAME applies the remedy that the diagnosis
# recommends; an outage without one is for patroni/repair, or was made by `edit`. outages/ has more of them.
# shellcheck disable=SC2317 # the functions are called by name
# shellcheck source=Acceptance/patroni/hosts.sh
. "$(dirname "$0")/hosts.sh"
for file in "$(dirname "$0")"/outages/*.sh; do
  # shellcheck source=/dev/null
  . "$file"
done

end() {
  if declare -F "fix-$1" >/dev/null; then "fix-$1"; elif on pg3 test -e $yml.orig; then revert; fi
}

healthy() { :; }
replica-stopped() { stop pg3; }
all-stopped() { stop pg3 pg2; write_wal 1; stop pg1; }

paused() {
  configure '{"pause": true}'
  for host in pg1 pg2 pg3; do eventually reports $host '"pause": true'; done
  on pg1 runuser -u postgres -- $bin/pg_ctl stop -D $data
  logs pg1 'removed leader lock'
}

data-permissions() { stop pg3; on pg3 chmod 777 $data; start pg3; logs pg3 'invalid permissions'; }

remove_wal() {
  sql pg1 'ALTER SYSTEM SET wal_keep_size = 0'
  sql pg1 'SELECT pg_reload_conf()'
  write_wal 3
  eventually archived
  sql pg1 "SELECT pg_replication_slot_advance(slot_name, pg_current_wal_lsn())
    FROM pg_replication_slots WHERE NOT active; CHECKPOINT"
  sql pg1 'ALTER SYSTEM RESET wal_keep_size'
  sql pg1 'SELECT pg_reload_conf()'
}
wal-removed() { stop pg3; remove_wal; start pg3; logs pg3 'already been removed'; }

too-far-behind() {
  stop pg3 pg2
  write_wal 2
  stop pg1
  start pg2 pg3
  for host in pg2 pg3; do logs $host 'exceeds maximum replication lag'; done
}

no-synchronous-standby() {
  configure '{"synchronous_mode": true, "synchronous_mode_strict": true}'
  eventually holds pg1 "bool_or(sync_state = 'sync') FROM pg_stat_replication"
  stop pg2 pg3
}

stale-initialize-key() {
  stop pg3 pg2 pg1
  each mv $data $data.unmounted
  start pg1 pg2 pg3
  for host in pg1 pg2 pg3; do logs $host 'waiting for leader to bootstrap'; done
}
fix-stale-initialize-key() {
  stop pg1 pg2 pg3
  each mv -T $data.unmounted $data
  start pg1
  eventually rest pg1 /primary
  start pg2 pg3
}

system-id-mismatch() {
  stop pg3
  on pg3 rm -r $data
  on pg3 runuser -u postgres -- $bin/initdb $data
  start pg3
  exits pg3
}
fix-system-id-mismatch() { clone pg3; }

# The leader crashes with a write that no replica has.
diverged() {
  stop pg2 pg3
  sql pg1 'CREATE TABLE only_copy AS SELECT 1'
  on pg1 systemctl kill --signal KILL patroni
  on pg1 etcdctl del /service/main/leader
  start pg2
  eventually leads pg2
  start pg3
  eventually reports pg3 streaming
}
fix-diverged() { clone pg1; }

# Only Patroni is killed, as by the OOM killer, so nobody demotes its PostgreSQL.
unmanaged-primary() {
  on pg1 systemctl kill --kill-whom main --signal KILL patroni
  on pg1 etcdctl del /service/main/leader
  eventually leads pg2
  eventually holds pg2 "bool_or(state = 'streaming') FROM pg_stat_replication"
}
fix-unmanaged-primary() { on pg1 runuser -u postgres -- $bin/pg_ctl stop -D $data; clone pg1; }

dcs-unreachable() { each systemctl stop etcd; logs pg1 'demot.* DCS is not accessible'; }
fix-dcs-unreachable() { each systemctl start etcd; }

dcs-full() {
  on pg3 sh -c 'echo quota-backend-bytes: 4000000 >>/etc/etcd.yml; systemctl restart etcd'
  eventually on pg3 sh -c 'seq 150000 | etcdctl put filler 2>&1 | grep "space exceeded"'
}
fix-dcs-full() {
  on pg1 etcdctl compact --physical "$(on pg1 etcdctl get none -w fields | sed -n 's/"Revision" : //p')"
  on pg1 etcdctl defrag --cluster
  on pg1 etcdctl alarm disarm
}

hba() { configure '{"postgresql": {"pg_hba": ["local all all peer", "host all all all md5"'"$1"']}}'; }
no-replication-rule() {
  hba ''
  logs pg1 'received SIGHUP'
  disconnect
  for host in pg2 pg3; do logs $host 'primary server.*no pg_hba.conf entry'; done
}
fix-no-replication-rule() { hba ', "host replication replicator all md5"'; }

replication-password() { edit s/lab-replication/wrong/; logs pg3 'primary server.*password auth'; }

duplicate-name() { edit 's/^name: .*/name: pg2/'; exits pg3; }

binaries-missing() { edit s,15/bin,99/bin,; logs pg3 'No such file'; }

config-unreadable() { edit 's/^restapi:/restapi: [/'; exits pg3; }

watchdog-unusable() { edit 's/mode: "off"/mode: required/'; eventually reports pg3 streaming; }

bad-parameter() {
  edit '/^postgresql:/a\  parameters: {shared_preload_libraries: timescaledb}'
  logs pg3 'could not access file'
}

occupy_port() {
  stop pg3
  on pg3 systemd-run --unit other python3 -m http.server --directory /home 8008
  eventually on pg3 curl http://pg3:8008
  start pg3
}
port-in-use() { occupy_port; exits pg3; }
fix-port-in-use() { on pg3 systemctl stop other; start pg3; }

# With Restart=on-failure, a start that takes a few seconds never reaches systemd's limit.
restart-loop() {
  service pg3 loop Restart=on-failure RestartSec=3
  occupy_port
  logs pg3 'Address already in use'
}
fix-restart-loop() { service pg3 loop; fix-port-in-use; }

# As after a restore by root.
data-owner() { stop pg3; on pg3 chown -R root: $data; }
fix-data-owner() { on pg3 chown -R postgres: $data; start pg3; }

leader-unreachable() {
  on pg3 ip route add prohibit 192.0.2.11
  sql pg3 'SELECT pg_terminate_backend(pid) FROM pg_stat_wal_receiver'
  logs pg3 'could not connect to the primary'
}
fix-leader-unreachable() { on pg3 ip route del 192.0.2.11; }

slot-retains-wal() {
  configure '{"slots": {"backup": {"type": "physical"}}}'
  eventually holds pg1 "true FROM pg_replication_slots WHERE slot_name = 'backup'"
  write_wal 8
}
fix-slot-retains-wal() {
  configure '{"slots": null}'
  eventually holds pg1 "count(*) = 0 FROM pg_replication_slots WHERE slot_name = 'backup'"
}

archiving-fails() {
  on pg1 mv /usr/bin/pgbackrest /root/
  write_wal 1
  logs pg1 'archive command failed'
}
fix-archiving-fails() { on pg1 mv /root/pgbackrest /usr/bin/; eventually archived; }

disk-full() { on pg3 mount -o "remount,size=$(($(on pg3 df --output=used $data | tail -n 1) + 64))k" /var/lib/postgresql; }
fix-disk-full() { on pg3 mount -o remount,size=1G /var/lib/postgresql; }

set_read_only() {
  parameter default_transaction_read_only "$1"
  eventually holds pg1 "current_setting('default_transaction_read_only')::bool = $1"
}
read-only() { set_read_only true; }
fix-read-only() { set_read_only false; }

"$@"
