# Runs the commands of replacement/recloning.py. Needs root.

# reclone COMMAND [ARGUMENT…]
reclone() {
  discover || return 2
  member_program command reclone "$patroni_config" "$reprise_run" "$@" </dev/null
}
