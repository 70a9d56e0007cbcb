# shellcheck shell=bash
# The PostgreSQL in the members' image: conda-forge's 16 or, without micromamba, Debian's 15.

# fetch_postgres: sets LAB_POSTGRES to conda-forge's prefix, or to nothing for Debian's package.
fetch_postgres() {
  local log=$LAB_CACHE/log/postgres.log status=0
  mkdir -p "${log%/*}"
  LAB_POSTGRES=$(PATH=$LAB_CALLER_PATH:/usr/bin "$LAB_HOME/postgres" 16 2>"$log") || status=$?
  export LAB_POSTGRES
  case $status in
    0) ;;
    "$EXIT_MACHINE") echo "micromamba is missing: the lab runs Debian's PostgreSQL 15 instead of 16." ;;
    *) fail "PostgreSQL 16 could not be installed" "look at $log; is conda-forge reachable?" "$EXIT_MACHINE" ;;
  esac
}

# postgres_key: changes when the image needs another PostgreSQL.
postgres_key() {
  cat "$LAB_HOME/lib/postgres.sh"
  [[ -z $LAB_POSTGRES ]] || printf '%s\n' "$LAB_POSTGRES"/conda-meta/*.json
}

# add_postgres ROOT: PostgreSQL where the official image has it, its user, its locale.
add_postgres() {
  local root=$1
  echo 'en_US.UTF-8 UTF-8' >"$root/etc/locale.gen"
  chroot "$root" locale-gen
  chroot "$root" groupadd --system --gid 999 postgres
  chroot "$root" useradd --system --uid 999 --gid 999 --home-dir /var/lib/postgresql \
    --shell /bin/bash postgres
  chroot "$root" install -d -o 999 -g 999 /var/lib/postgresql
  if [[ -n $LAB_POSTGRES ]]; then add_conda_postgres "$root"; else add_debian_postgres "$root"; fi
  chroot "$root" install -d -o 999 -g 999 -m 700 /var/lib/postgresql/data
  chroot "$root" install -d -o 999 -g 999 -m 2775 /run/postgresql
}

# add_conda_postgres ROOT: the programs have their prefix built in, so it keeps its path.
add_conda_postgres() {
  install -d "$1$LAB_POSTGRES" "$1/usr/lib/postgresql"
  cp -a "$LAB_POSTGRES"/{bin,lib,share} "$1$LAB_POSTGRES/"
  chmod -R a+rX "$1$LAB_POSTGRES"
  ln -s "$LAB_POSTGRES" "$1/usr/lib/postgresql/16"
}

# add_debian_postgres ROOT: also as 16, because the site's install script names that directory.
add_debian_postgres() {
  install -d "$1/etc/postgresql-common/createcluster.d"
  echo 'create_main_cluster = false' >"$1/etc/postgresql-common/createcluster.d/lab.conf"
  printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$1/usr/sbin/policy-rc.d"
  DEBIAN_FRONTEND=noninteractive chroot "$1" apt-get install -y --no-install-recommends postgresql-15
  chroot "$1" apt-get clean
  ln -s 15 "$1/usr/lib/postgresql/16"
}
