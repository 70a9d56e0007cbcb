#!/bin/bash
# States of outages.sh in which pg3 is delayed, cascading or fed from the archive on purpose.
# shellcheck disable=SC2154 # hosts.sh sets the variables

# unusual TAGS RECOVERY_CONF
unusual() { edit "/^postgresql:/a\\  recovery_conf: {$2}
  \$a tags: {$1}"; eventually reports pg3 '"state": "running"'; }
received() { holds pg3 "pg_last_wal_receive_lsn() >= '$1'"; }

healthy-cascading() {
  unusual 'replicatefrom: pg2' ''
  eventually holds pg2 "bool_or(state = 'streaming') FROM pg_stat_replication"
  eventually holds pg1 "count(*) = 1 FROM pg_stat_replication"
}

healthy-nostream() {
  unusual 'nostream: true' 'restore_command: pgbackrest --stanza=main archive-get %f %p'
  local position
  position=$(sql pg1 'SELECT pg_current_wal_lsn()')
  write_wal 1
  eventually holds pg3 "pg_last_wal_replay_lsn() >= '$position'"
}

archive-recovery-stalled() {
  unusual 'nostream: true' 'restore_command: "false"'
  write_wal 3
  eventually holds pg1 "now() - last_archived_time > '32s' FROM pg_stat_archiver"
}
fix-archive-recovery-stalled() { revert; clone pg3; }

healthy-delayed() {
  unusual 'failover_priority: 0' 'recovery_min_apply_delay: 8h'
  write_wal 3
  eventually received "$(sql pg1 'SELECT pg_current_wal_flush_lsn()')"
}

# It asks for no WAL until it has replayed what it has.
healthy-delayed-restarted() {
  healthy-delayed
  stop pg3
  start pg3
  eventually holds pg3 "wait_event = 'RecoveryApplyDelay' FROM pg_stat_activity WHERE backend_type = 'startup'"
  eventually reports pg3 '"state": "running"'
  write_wal 4
}

delayed-replica-stranded() { healthy-delayed; stop pg3; remove_wal; start pg3; eventually reports pg3 '"state": "running"'; }
fix-delayed-replica-stranded() { stop pg3; on pg3 mv "$yml.orig" "$yml"; clone pg3; }

delayed-replica-stopped() { healthy-delayed; stop pg3; }

# Each of the two replicas follows the other.
replication-detached() {
  on pg2 sh -c "echo 'tags: {replicatefrom: pg3}' >>$yml; systemctl reload patroni"
  eventually holds pg3 "bool_or(state = 'streaming') FROM pg_stat_replication"
  on pg3 sh -c "echo 'tags: {replicatefrom: pg2}' >>$yml; systemctl reload patroni"
  eventually holds pg2 "bool_or(state = 'streaming') FROM pg_stat_replication"
}
fix-replication-detached() { fix-no-failover-candidate; eventually holds pg1 'count(*) = 2 FROM pg_stat_replication'; }
