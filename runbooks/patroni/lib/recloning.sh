# Runs the commands of recloning.py. Needs root.

# reclone COMMAND [ARGUMENT…]
reclone() {
  discover || return 2
  in_member "$patroni_python" -c "$modules_py" member "$member_py" access "$access_py" \
    storage "$storage_py" server "$server_py" places "$places_py" recloning "$recloning_py" \
    -- "$patroni_config" "$reprise_run" "$@" </dev/null
}
