# Runs the commands of replacement/base.py, which restore and upgrade share. Needs root.

# replacement PLAN COMMAND [ARGUMENT…]
replacement() {
  discover || return 2
  member_program replace "$patroni_config" "$@"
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
