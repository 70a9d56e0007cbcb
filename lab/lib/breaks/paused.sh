# shellcheck shell=bash
# Maintenance in progress: the cluster is paused, and PostgreSQL on one replica was stopped on purpose.

apply() {
  a_healthy_cluster
  patronictl "$(leader)" pause --wait
  in_host "$(a_replica)" docker exec patroni pg_ctl stop -D /var/lib/postgresql/data
}

paused_with_a_stopped_member() {
  [[ $(member_list db-master-01) == *stopped*'Maintenance mode: on'* ]]
}

symptoms() {
  show 'maintenance mode, and a member that is stopped' paused_with_a_stopped_member
}
