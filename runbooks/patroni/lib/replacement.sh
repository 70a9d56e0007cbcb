# Runs the commands of replacement.py, and of the programs that extend it. Needs root.

# with_replacement [MODULE SOURCE]… -- ARGUMENT…
with_replacement() {
  in_member "$patroni_python" -c "$modules_py" member "$member_py" access "$access_py" \
    server "$server_py" places "$places_py" carry "$carry_py" backrest "$backrest_py" \
    replacement "$replacement_py" "$@"
}

# replacement PLAN COMMAND [ARGUMENT…]
replacement() {
  discover || return 2
  with_replacement -- "$patroni_config" "$@"
}

is_systemd_service() {
  discover || return 2
  test "$patroni_manager" = systemd
}

# Patroni reads its directories only when it starts. PostgreSQL must be down.
restart_paused_patroni() {
  discover || return 2
  systemctl restart "$@" -- "$patroni_unit"
}
