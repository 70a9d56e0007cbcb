# Operating this host's member. Needs root.

member_access() {
  discover || return 2
  member_program access "$patroni_config" "$@" </dev/null
}
# setting KEY: a value of the local configuration, such as postgresql.data_dir.
setting() { member_access setting "$@"; }
# rest METHOD PATH [JSON]: prints the response. Returns 1 unless the status is 2xx, and 2 without a response.
rest() { member_access rest "$@"; }
# sql STATEMENT: runs it on this member, as the superuser.
sql() { member_access pg psql -XAtqw -v ON_ERROR_STOP=1 -c "$1"; }
start_patroni() {
  discover || return 2
  if [ -n "$patroni_unit" ]; then
    systemctl start -- "$patroni_unit"
  else
    docker start -- "$patroni_container"
  fi
}
