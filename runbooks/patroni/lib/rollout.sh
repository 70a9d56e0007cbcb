# The commands of commands_py, one of lib/rollout_*.py, on this host's member. Needs root.

# rollout SURVEY COMMAND [ARGUMENT…]
rollout() {
  discover || return 2
  in_member "$patroni_python" -c "$modules_py" member "$member_py" access "$access_py" \
    topology "$topology_py" rollout "$rollout_py" commands "$commands_py" \
    -- "$patroni_config" "$@" </dev/null
}
