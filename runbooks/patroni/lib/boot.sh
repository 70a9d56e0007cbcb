# A host that has just booted takes logins before its services are up.

# await_after_boot COMMAND…: waits for it to succeed, but only until the host is 50 s old, since a check has 60 s.
# Never fails: the caller's next command says what is missing.
await_after_boot() {
  while has_just_booted && ! "$@" >/dev/null 2>&1; do sleep 1; done
}

# Goes by the age of process 1, because a host may share its kernel with others.
has_just_booted() {
  awk 'NR == 1 { now = $1 } NR == 2 { exit now - $22 / 100 >= 50 }' /proc/uptime /proc/1/stat 2>/dev/null
}
