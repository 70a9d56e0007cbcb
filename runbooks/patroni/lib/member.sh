# Operating this host's member. Needs root.

member_access() {
  discover || return 2
  in_member "$patroni_python" -c "$modules_py" member "$member_py" access "$access_py" -- "$patroni_config" "$@"
}
# setting KEY: a value of the local configuration, such as postgresql.data_dir.
setting() { member_access setting "$@"; }
# rest METHOD PATH [JSON]: prints the response. Returns 1 unless the status is 2xx, and 2 without a response.
rest() { member_access rest "$@"; }
# field PATH KEY: one value of a GET response, as in `field /patroni role`.
field() { member_access field "$@"; }
# pg PROGRAM ARGUMENT…: a PostgreSQL program, connected to this member as the superuser.
pg() { member_access pg "$@"; }
# sql STATEMENT [DATABASE]
sql() { pg psql -XAtqw -v ON_ERROR_STOP=1 -c "$1" ${2:+-d "$2"}; }
ctl() {
  discover || return 2
  in_member "${patroni_program}ctl" ${patroni_config:+-c "$patroni_config"} "$@"
}
# patroni_service start|stop|restart
patroni_service() {
  discover || return 2
  if [ -n "$patroni_unit" ]; then
    systemctl "$1" -- "$patroni_unit"
  elif [ "$1" = start ]; then
    docker start -- "$patroni_container"
  else
    docker "$1" -t 120 -- "$patroni_container"
  fi
}
patroni_runs() {
  discover || return 2
  if [ "$patroni_manager" = systemd ]; then
    service_state=$(unit_property ActiveState) || return 2
  else
    service_state=$(container_property '{{.State.Status}}') || return 2
  fi
  case $service_state in inactive | failed | exited | created | dead) return 1 ;; esac
}
