# Runs the commands of rollout_program, a program in the package `rollout`. Needs root.

# rollout SURVEY COMMAND [ARGUMENT…]
rollout() {
  discover || return 2
  member_program "$rollout_program" "$patroni_config" "$@" </dev/null
}
