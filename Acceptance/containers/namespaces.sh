#!/bin/bash
# namespaces.sh DIRECTORY: prints the pid of a process in new namespaces and keeps them until standard
# input ends, so that even a killed test leaves nothing. Then removes their cgroups and DIRECTORY.
set -eu
state=$1
name=${state##*/}
hierarchies=$(findmnt --raw --noheadings --types cgroup,cgroup2 --output TARGET,FSTYPE,FS-OPTIONS |
  grep ^/sys/fs/cgroup | sed 's/,release_agent=[^,]*//')

list_cgroups() {
  local controllers path target
  if [[ -e /sys/fs/cgroup/cgroup.controllers ]]; then
    # In version 2, a cgroup with processes, such as the caller's, hands no controller down.
    echo "/sys/fs/cgroup/$name"
    return
  fi
  while IFS=: read -r _ controllers path; do
    controllers=${controllers#name=}
    target=/sys/fs/cgroup/${controllers:-unified}
    [[ ! -d $target ]] || echo "$target${path%/}/$name"
  done </proc/self/cgroup
}

clean_up() {
  local deadline=$((SECONDS + 30))
  rm -rf "$state"
  for cgroup in "${cgroups[@]}"; do
    # An nsenter outlives its command by a moment.
    until [[ ! -d $cgroup ]] || find "$cgroup" -depth -type d -delete 2>/dev/null; do
      ((SECONDS < deadline)) || exit 1
      sleep 0.05
    done
  done
}

outside() {
  mapfile -t cgroups < <(list_cgroups)
  trap clean_up EXIT
  mkdir "${cgroups[@]}"
  (
    for cgroup in "${cgroups[@]}"; do
      if [[ -e $cgroup/cpuset.effective_cpus ]]; then
        cat "$cgroup/../cpuset.cpus" >"$cgroup/cpuset.cpus"
        cat "$cgroup/../cpuset.mems" >"$cgroup/cpuset.mems"
      fi
      echo 0 >"$cgroup/cgroup.procs"
    done
    exec unshare --mount --net --uts --ipc --cgroup "$0" "$state" furnish
  )
}

furnish() {
  mount -t tmpfs tmpfs /run
  umount --lazy /sys
  mount -t sysfs -o ro sysfs /sys
  mount -t tmpfs tmpfs /sys/fs/cgroup
  while read -r target type options; do
    mount --mkdir -t "$type" -o "$options" "$type" "$target"
  done <<<"$hierarchies"
  if [[ -e /sys/fs/cgroup/cgroup.controllers ]]; then
    mkdir /sys/fs/cgroup/engine
    echo 0 >/sys/fs/cgroup/engine/cgroup.procs
  fi
  hostname lab
  ip link set lo up
  exec unshare --pid --kill-child "$0" "$state" init
}

init() {
  read -r self _ </proc/self/stat
  mount -t proc proc /proc
  # Engines tune the kernel when they start.
  mount --bind -o ro /proc/sys /proc/sys
  mount -t tmpfs tmpfs /dev/shm
  mkdir /run/etc /run/etc.work
  mount -t overlay -o lowerdir=/etc,upperdir=/run/etc,workdir=/run/etc.work overlay /etc
  for directory in /var/{lib,log,cache} /etc/{docker,containerd,containers,cni}; do
    mkdir -p "$state$directory"
    mount --mkdir --bind "$state$directory" "$directory"
  done
  echo "$self"
  # While bash waits for this, it reaps the orphans.
  cat >/dev/null
}

"${2:-outside}"
