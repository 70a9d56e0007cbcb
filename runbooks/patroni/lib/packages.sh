# Updates the packages of a PostgreSQL server. Needs root.

# server_packages PROGRAM: the installed packages that are built from the same source as PROGRAM.
server_packages() {
  if owner=$(dpkg-query --search "$1" 2>/dev/null); then
    # shellcheck disable=SC2016 # dpkg's own variables
    origin=$(dpkg-query --show --showformat '${source:Package}' "${owner%%: *}") &&
      listed=$(dpkg-query --show --showformat '${source:Package} ${db:Status-Status} ${binary:Package}\n') ||
      return 2
  elif origin=$(rpm --query --queryformat '%{SOURCERPM}' --file "$1" 2>/dev/null); then
    listed=$(rpm --query --all --queryformat '%{SOURCERPM} installed %{NAME}\n') || return 2
  else
    echo "no package owns $1" >&2
    return 1
  fi
  # An interrupted installation leaves packages in other states.
  # shellcheck disable=SC2016 # awk's fields
  filter "$listed" awk -v origin="$origin" '$1 == origin && $2 !~ /^(not-|config-)/ { print $3 }'
}

# Package scripts would stop Patroni's server, and start their own on its port or data directory.
# needrestart would restart Patroni and etcd.
without_restarts() { SYSTEMD_OFFLINE=1 NEEDRESTART_SUSPEND=1 DEBIAN_FRONTEND=noninteractive "$@"; }

# install_packages PROGRAM [VERSION]
install_packages() {
  packages=$(server_packages "$1") || return
  if dpkg-query --search "$1" >/dev/null 2>&1; then apt_install "$2"; else dnf_install "$2"; fi
}

apt_install() {
  apt-get -q update || echo "Continuing with the package lists that could be read." >&2
  wanted=$1
  set --
  for package in $packages; do
    if [ -n "$wanted" ]; then
      # shellcheck disable=SC2016 # awk's fields
      build=$(filter "$(apt-cache madison "$package")" awk -v wanted="$wanted-" \
        '/Packages$/ && index($3, wanted) == 1 { print $3; exit }')
      test -n "$build" || { echo "no repository has $package $wanted" >&2; return 1; }
      package=$package=$build
    fi
    set -- "$@" "$package"
  done
  # After a power cut in dpkg, apt refuses to work until this has run. If this fails, apt may still cope.
  if [ -n "$(ls /var/lib/dpkg/updates)" ]; then
    without_restarts dpkg --force-confdef --force-confold --configure --pending || :
  fi
  without_restarts apt-get -q --yes --only-upgrade --no-remove ${wanted:+--allow-downgrades} \
    -o DPkg::Lock::Timeout=300 -o DPkg::Options::=--force-confdef -o DPkg::Options::=--force-confold \
    install "$@"
}

dnf_install() {
  wanted=$1
  if [ -n "$wanted" ]; then set -- install; else set -- upgrade; fi
  for package in $packages; do set -- "$@" "$package${wanted:+-$wanted}"; done
  without_restarts dnf --assumeyes --refresh "$@"
}
