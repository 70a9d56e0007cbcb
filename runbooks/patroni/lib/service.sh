# Runs the commands of service/command.py. Needs root.

# probe_service COMMAND [WORKED]
probe_service() {
  # A host that had no running member owes nothing.
  # shellcheck disable=SC2016 # awk's fields
  test $# = 1 || filter "$2" awk -v host="$host" '$1 == host && NF > 1 { found = 1 } END { exit !found }' || return 0
  discover || return 2
  member_program command service "$patroni_config" "$host_address
$may_stop
$pgbouncers ${host_pgbouncers:-}" "$@" </dev/null && return
  set -- $?
  return $(($1 == 3 ? ${reprise_give_up:-1} : $1))
}
