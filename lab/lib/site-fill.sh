#!/bin/bash
# Runs in a mount namespace of its own: puts the site's files onto one host's root disk.
# site-fill.sh NAME
set -eu
# shellcheck source=lab/lib/common.sh
. "$LAB_HOME/lib/common.sh"
# shellcheck source=lab/lib/config.sh
. "$LAB_HOME/lib/config.sh"
set -e
name=$1
secrets=$LAB_STATE/secrets
disk=$LAB_STORE/roots
mount -o loop,noatime "$LAB_STORE/disks/$name.root.img" "$disk"
mkdir -p "$disk"/{upper,work,docker}
root=$disk/upper

# fill DIRECTORY: copies it over the host's root, with root's ownership. /var/run is never among
# the paths: in a root it is an absolute link.
fill() {
  [[ -d $LAB_HOME/$1 ]] || return 0
  cp -R --preserve=mode "$LAB_HOME/$1/." "$root/"
}

fill site/common
if [[ $name == builder-* ]]; then
  # It serves nobody, so any key will do.
  mkdir -p "$root/etc/ssh"
  ssh-keygen -q -t ed25519 -N '' -f "$root/etc/ssh/ssh_host_ed25519_key"
  umount "$disk"
  exit 0
fi
echo "$name" >"$root/etc/hostname"
{
  echo '127.0.0.1 localhost'
  for other in "${LAB_HOSTS[@]}"; do
    echo "$(address_of "$other") $other"
  done
} >"$root/etc/hosts"
install -m 600 "$secrets/$name" "$root/etc/ssh/ssh_host_ed25519_key"
install -m 644 "$secrets/$name.pub" "$root/etc/ssh/ssh_host_ed25519_key.pub"
install -d -m 700 "$root/root" "$root/root/.ssh"
install -m 600 "$secrets/id_ed25519.pub" "$root/root/.ssh/authorized_keys"

fill "site/$(kind_of "$name")"
if is_db_host "$name"; then
  install -d -o 999 -g 999 "$root"/opt/keybuzz/postgres/{,archive,config,logs,status}
  install -d -o 999 -g 999 -m 700 "$root"/opt/keybuzz/postgres/{data,raft}
  install -d "$root/opt/keybuzz/patroni/logs"
  install -m 644 "$LAB_HOME/image/db/patroni-4.1.0/Dockerfile" "$root/opt/keybuzz/patroni/"
  # As at the site: world-readable despite its passwords, with a private copy that nothing reads.
  config=$root/opt/keybuzz/patroni/config/patroni.yml
  render_patroni_config "$name" >"$config"
  chown 999:999 "$config"
  chmod 644 "$config"
  install -D -m 600 "$config" "$root/etc/patroni/patroni.yml"
fi
fill "site/$name"
if [[ $(kind_of "$name") == proxy ]]; then
  with_credentials <"$LAB_HOME/site/proxy/etc/pgbouncer/userlist.txt" \
    >"$root/etc/pgbouncer/userlist.txt"
  chmod 600 "$root/etc/pgbouncer/userlist.txt"
fi
if [[ $name == install-01 ]]; then
  # Most of the site's scripts prefer keybuzz_infra; that of Option A uses only the default keys.
  install -m 600 "$secrets/id_ed25519" "$root/root/.ssh/keybuzz_infra"
  install -m 600 "$secrets/id_ed25519" "$root/root/.ssh/id_ed25519"
  install -m 644 "$secrets/id_ed25519.pub" "$root/root/.ssh/id_ed25519.pub"
  install -m 644 "$secrets/known_hosts" "$root/root/.ssh/known_hosts"
  install -d -m 700 "$root/opt/keybuzz-installer/credentials"
  install -m 600 "$secrets/postgres.env" "$root/opt/keybuzz-installer/credentials/postgres.env"
fi
umount "$disk"
