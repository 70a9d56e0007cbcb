# Runs the commands of replacement/recloning.py. Needs root.

# reclone COMMAND [ARGUMENT…]
reclone() {
  discover || return 2
  member_program reclone "$patroni_config" "$reprise_run" "$@" </dev/null
}
