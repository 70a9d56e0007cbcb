#!/bin/bash
# Outages of outages.sh that concern clients, hosts, or the paths between the members.
# shellcheck disable=SC2154 # hosts.sh sets the variables

synchronous() {
  configure "{\"synchronous_mode\": true, \"synchronous_mode_strict\": $1}"
  eventually holds pg1 "bool_or(sync_state = 'sync') FROM pg_stat_replication"
}
lacks_key() { [[ -z $(on pg2 etcdctl get "/service/main/$1") ]]; }

# The leader was alone when its host died, so synchronous mode allows no other member.
dead-leader() {
  synchronous false
  stop pg2 pg3
  eventually holds pg1 "current_setting('synchronous_standby_names') = ''"
  write_wal 1
  eventually on pg1 sh -c "test \$(etcdctl get /service/main/status | grep -o '\"optime\":[0-9]*' | cut -d: -f2) -ge $(sql pg1 "SELECT pg_current_wal_lsn() - '0/0'")"
  unplug pg1
  eventually lacks_key leader
  start pg2 pg3
  for host in pg2 pg3; do logs $host 'not allowed to promote|not the healthiest'; done
}
fix-dead-leader() { plug pg1; }

dead-host-and-stopped-replica() {
  synchronous true
  stop pg2
  unplug pg3
  eventually on pg1 etcdctl put probe 1
  on pg1 systemd-run --uid postgres "$bin/psql" -c 'CREATE TABLE waits (); DROP TABLE waits'
  eventually holds pg1 "bool_or(wait_event = 'SyncRep') FROM pg_stat_activity"
}
fix-dead-host-and-stopped-replica() { plug pg3; }

patroni-frozen() {
  on pg1 systemctl kill --kill-whom main --signal STOP patroni
  on pg2 etcdctl del /service/main/leader
  eventually leads pg2
  eventually holds pg2 "bool_or(state = 'streaming') FROM pg_stat_replication"
  sql pg1 'CREATE TABLE IF NOT EXISTS written_to_both ()'
}
fix-patroni-frozen() { on pg1 systemctl kill --signal KILL patroni; clone pg1; }

dcs-full-and-leader-restarted() { dcs-full; stop pg1; on pg1 systemctl start patroni; eventually lacks_key leader; }
fix-dcs-full-and-leader-restarted() { fix-dcs-full; }

dcs-degraded() { on pg3 systemctl stop etcd; eventually on pg1 etcdctl put probe 1; }
fix-dcs-degraded() { on pg3 systemctl start etcd; }

# hold HOST COUNT COMMAND…: keeps so many copies running, as the user postgres.
hold() {
  # shellcheck disable=SC2016 # expanded on the host
  on "$1" systemd-run --unit held --uid postgres sh -c 'for n in $(seq $0); do sleep 1h | "$@" & done; wait' "${@:2}"
}
release() { on "$1" systemctl stop held; }

connections-exhausted() {
  sql pg1 "DROP ROLE IF EXISTS app; CREATE ROLE app LOGIN PASSWORD 'app'"
  hold pg1 100 "$bin/psql" 'host=192.0.2.11 user=app password=app dbname=postgres'
  logs pg1 'remaining connection slots|too many clients'
  eventually on pg1 sh -c '! pgrep -f "postgres:.* (authentication|startup)$"'
}
fix-connections-exhausted() { release pg1; }

replicator='host=192.0.2.11 user=replicator password=lab-replication-password'
wal-senders-exhausted() {
  stop pg3
  hold pg1 9 "$bin/psql" "$replicator replication=true"
  eventually holds pg1 'count(*) = 10 FROM pg_stat_replication'
  start pg3
  logs pg3 'exceeds "?max_wal_senders'
}
fix-wal-senders-exhausted() { release pg1; }

slot-in-use() {
  stop pg3
  eventually holds pg1 "NOT active FROM pg_replication_slots WHERE slot_name = 'pg3'"
  hold pg1 1 "$bin/pg_receivewal" -d "$replicator" -D /tmp --slot pg3
  eventually holds pg1 "active FROM pg_replication_slots WHERE slot_name = 'pg3'"
  start pg3
  logs pg3 'is active for PID'
}
fix-slot-in-use() { release pg1; }

replication-role() {
  sql pg1 'ALTER ROLE replicator NOLOGIN'
  disconnect
  for host in pg2 pg3; do logs $host 'not permitted to log in'; done
}
fix-replication-role() { sql pg1 'ALTER ROLE replicator LOGIN'; }

clone-fails() {
  on pg1 install -m 600 /dev/null "$data/left-by-root"
  clone pg3
  logs pg3 'could not open file.*left-by-root'
}
fix-clone-fails() { on pg1 rm "$data/left-by-root"; }

superuser-login() { edit s/lab-superuser/wrong/; logs pg3 'password authentication failed for user "postgres"'; }

rest-port-closed() { each ip rule add dport 8008 prohibit; }
fix-rest-port-closed() { each ip rule del dport 8008 prohibit; }

postgres-port-closed() { on pg3 ip rule add to 192.0.2.12 dport 5432 prohibit; }
fix-postgres-port-closed() { on pg3 ip rule del to 192.0.2.12 dport 5432 prohibit; }

bad-connect-address() { edit 's/192.0.2.13:5432/127.0.0.1:5432/'; eventually reports pg3 streaming; }

# signal HOST SIGNAL TITLE
signal() { on "$1" pkill "-$2" -f "^postgres: .*$3"; }
receiver-stalled() { signal pg3 STOP walreceiver; sql pg1 'SELECT txid_current()'; }
fix-receiver-stalled() { signal pg3 CONT walreceiver; }

replay-stalled() { signal pg3 STOP startup; sql pg1 'SELECT txid_current()'; }
fix-replay-stalled() { signal pg3 CONT startup; }

server-crashed() { signal pg3 KILL checkpointer; logs pg3 'terminated by signal 9'; eventually serves pg3; }
fix-server-crashed() { stop pg3; start pg3; }

invalid-settings() { on pg1 sh -c "echo 'work_men = 1MB' >>$data/postgresql.base.conf"; }
fix-invalid-settings() { on pg1 sed -i /work_men/d "$data/postgresql.base.conf"; }

recursive-settings() { on pg1 sh -c "echo \"include 'postgresql.base.conf'\" >>$data/postgresql.base.conf"; }
fix-recursive-settings() { on pg1 sed -i '/^include .postgresql.base/d' "$data/postgresql.base.conf"; }

read-only-database() {
  healthy-read-only-archive
  sql pg1 'ALTER DATABASE postgres SET default_transaction_read_only = on'
}
fix-read-only-database() {
  sql pg1 'BEGIN READ WRITE; ALTER DATABASE postgres RESET ALL; COMMIT'
  fix-healthy-read-only-archive
}

# No replica may be synchronous, so none may be promoted.
no-failover-candidate() {
  for host in pg2 pg3; do on $host sh -c "echo 'tags: {nosync: true}' >>$yml; systemctl reload patroni"; done
  for host in pg2 pg3; do eventually on pg1 sh -c "etcdctl get /service/main/members/$host | grep nosync"; done
  configure '{"synchronous_mode": true}'
  eventually on pg1 sh -c 'etcdctl get /service/main/sync | grep leader'
}
fix-no-failover-candidate() { for host in pg2 pg3; do on $host sh -c "sed -i /^tags/d $yml; systemctl reload patroni"; done; }
