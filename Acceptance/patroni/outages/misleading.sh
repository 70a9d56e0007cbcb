#!/bin/bash
# Outages of outages.sh in which a probe fails, or one look at the present misleads.
# shellcheck disable=SC2154 # hosts.sh sets the variables

# After a failover all members go down, and the DCS loses its keys. Only pg2 has the last rows.
blackout() {
  stop pg3
  on pg1 systemctl kill --signal KILL patroni
  on pg2 etcdctl del /service/main/leader
  eventually leads pg2
  eventually sql pg2 'CREATE TABLE last_rows AS SELECT generate_series(1, 500)'
  on pg2 systemctl kill --signal KILL patroni
  exits pg2
  on pg2 etcdctl del --prefix /service
}
fix-blackout() { for host in pg1 pg2 pg3; do eventually holds $host 'count(*) = 500 FROM last_rows'; done; }

repeated-demotions() {
  for _ in 1 2; do
    began=$(date +%s)
    each systemctl kill --signal STOP etcd
    logs pg1 'Demoting self \((offline|immediate)'
    each systemctl kill --signal CONT etcd
    eventually holds pg1 "pg_postmaster_start_time() > to_timestamp($began)"
    settle
  done
}

restored-without-wal() {
  stop pg3
  on pg3 rm -r "$data"
  on pg3 env -C / runuser -u postgres -- "$bin/pg_basebackup" -d "$replicator" -c fast -X none -D "$data"
  remove_wal
  start pg3
  logs pg3 'already been removed'
}
fix-restored-without-wal() { clone pg3; }

rest-certificate-expired() {
  each sh -ec 'cd /etc/patroni; cp rest.crt valid.crt
    openssl x509 -in valid.crt -signkey rest.key -set_serial 2 -days -1 >rest.crt; systemctl reload patroni'
  for host in pg1 pg2 pg3; do
    eventually on $host sh -c "openssl s_client $host:8008 </dev/null 2>&1 | grep expired"
  done
}
fix-rest-certificate-expired() { each sh -c 'cat /etc/patroni/valid.crt >/etc/patroni/rest.crt; systemctl reload patroni'; }

sshd-down-on-synchronous-standby() {
  unusual 'nosync: true' ''
  synchronous false
  eventually on pg1 sh -c 'etcdctl get /service/main/sync | grep pg2'
  on pg2 systemctl stop ssh
}
fix-sshd-down-on-synchronous-standby() { on pg2 systemctl start ssh; revert; }

consumer-blocks-shutdown() {
  parameter wal_level '"logical"'
  eventually reports pg1 pending_restart
  rest pg1 /restart -d '{}'
  eventually all_serve
  hold pg1 1 "$bin/pg_recvlogical" -d postgres --slot feed --create-slot --start -f /dev/null
  eventually holds pg1 "state = 'streaming' FROM pg_stat_replication WHERE application_name = 'pg_recvlogical'"
  sql pg1 'ALTER SYSTEM SET wal_sender_timeout = 0'
  sql pg1 'SELECT pg_reload_conf()'
  on pg1 systemctl kill --signal STOP held
  sql pg1 'CREATE TABLE unread AS SELECT 1'
  on pg1 systemd-run patronictl -c "$yml" restart --force main pg1
  eventually on pg1 grep stopping "$data/postmaster.pid"
}
fix-consumer-blocks-shutdown() { on pg1 systemctl kill --signal KILL held; }

tablespace-missing() {
  on pg1 install -d -o postgres -m 700 /var/lib/postgresql/fast
  sql pg1 "CREATE TABLESPACE fast LOCATION '/var/lib/postgresql/fast'"
  for host in pg2 pg3; do
    eventually on $host sh -c "journalctl -qu patroni | grep -c 'FATAL.*postgresql/fast' | grep -vx '[012]'"
  done
}
fix-tablespace-missing() { each install -d -o postgres -m 700 /var/lib/postgresql/fast; }

postmaster-hangs() { on pg1 pkill -STOP -F "$data/postmaster.pid"; }
fix-postmaster-hangs() { on pg1 pkill -CONT -F "$data/postmaster.pid"; }

standby-source-lost() {
  configure '{"standby_cluster": {"host": "127.0.0.1", "port": 5999}}'
  logs pg1 'port 5999 failed'
  eventually rest pg1 /standby-leader
  for host in pg2 pg3; do eventually serves $host; done
}
fix-standby-source-lost() { configure '{"standby_cluster": null}'; }

clone-in-progress() {
  edit 's/checkpoint: fast/&, max-rate: 64k/'
  clone pg3
  eventually on pg3 test -e "$data/backup_label"
}
fix-clone-in-progress() { stop pg3; on pg3 mv "$yml.orig" "$yml"; on pg3 rm -rf "$data"; start pg3; }

promotion-hangs() {
  on pg2 sh -c "echo 'tags: {nofailover: true}' >>$yml; systemctl reload patroni"
  unusual '' "restore_command: 'while test -e /run/away; do sleep 1; done; false'"
  eventually serves pg3
  on pg3 touch /run/away
  stop pg1
  logs pg3 'promoted self'
}
fix-promotion-hangs() { on pg3 rm /run/away; start pg1; }

# Its client port stays open.
dcs-member-isolated() {
  on pg3 systemctl stop etcd
  for end in sport dport; do on pg3 ip rule add $end 2380 prohibit; done
  on pg3 systemctl start --no-block etcd
  eventually on pg3 sh -c 'ss -ltn | grep :2379'
  eventually on pg1 etcdctl put probe 1
}
fix-dcs-member-isolated() { for end in sport dport; do on pg3 ip rule del $end 2380 prohibit; done; }
