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
# The WAL and each tablespace may have a volume of their own.
has_linked_directories() {
  data=$(setting postgresql.data_dir) || return 2
  # shellcheck disable=SC2016 # expanded by the inner shell
  in_member sh -c 'for link in "$1/pg_wal" "$1"/pg_tblspc/*; do
    test ! -L "$link" || test -n "$(ls "$link/")" || { echo "$(readlink "$link") is empty or missing"; exit 1; }
  done' sh "$data" </dev/null
}
