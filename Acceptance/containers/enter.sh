#!/bin/sh
# enter.sh PID COMMAND…: runs the command in the cgroups and namespaces of that process.
set -eu
pid=$1
shift
top=/proc/$pid/root/sys/fs/cgroup
if [ -e "$top/engine" ]; then
  echo 0 >"$top/engine/cgroup.procs"
else
  for members in "$top"/*/cgroup.procs; do echo 0 >"$members"; done
fi
# nsenter forks, and whoever kills it means the command.
exec nsenter --target "$pid" --mount --pid --net --uts --ipc --cgroup setpriv --pdeathsig KILL "$@"
