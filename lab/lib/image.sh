# shellcheck shell=bash
# The root file systems that the images are made from. The one of postgres:16 has a Debian and a PyPI
# of its own inside, so that the site's Dockerfile builds unchanged where there is no network.

# image_key KIND: changes when that root file system has to be made anew.
image_key() {
  {
    cat "$LAB_HOME"/lib/{packages,image}.sh "$LAB_HOME/image/db/postgres-16/docker-entrypoint.sh"
    [[ $1 != db ]] || postgres_key
  } | sha256sum | cut -c1-16
}

# make_image_archive KIND: leaves $LAB_CACHE/KIND.tar, for the images of the hosts of that kind.
make_image_archive() {
  local archive=$LAB_CACHE/$1.tar key root=$LAB_CACHE/image-root
  key=$(image_key "$1")
  [[ -e $archive && $(cat "$archive.key" 2>/dev/null) == "$key" ]] && return 0
  fetch_wheels
  say "making the root file system of the images of the $1 hosts"
  rm -rf "$root" "$archive" "$archive.key"
  # In a shell of its own, that ends at the first error.
  # shellcheck disable=SC2016 # expanded there
  quietly "$LAB_CACHE/log/image.log" bash -c '
    for part in common packages postgres image; do . "$LAB_HOME/lib/$part.sh"; done
    set -e; "$@"' image "make_${1}_root" "$root" ||
    fail "the root file system could not be made" "look at $LAB_CACHE/log/image.log"
  tar -C "$root" --exclude=./dev/* -cf "$archive.new" .
  mv "$archive.new" "$archive"
  rm -rf "$root"
  printf '%s\n' "$key" >"$archive.key"
}

# apt_sources: the files in which this machine says where its packages come from.
apt_sources() {
  find /etc/apt/sources.list /etc/apt/sources.list.d -type f -size +0 \
    \( -name '*.list' -o -name '*.sources' \) 2>/dev/null
}

# make_debian ROOT PACKAGE…: a small Debian 12 from the machine's own apt sources.
make_debian() {
  local root=$1 sources
  shift
  mapfile -t sources < <(apt_sources)
  mmdebstrap --variant=minbase --include="$(join , "$@")" \
    --aptopt='APT::Install-Recommends "0"' --dpkgopt='path-exclude=/usr/share/doc/*' \
    --dpkgopt='path-exclude=/usr/share/man/*' --skip=cleanup/apt/lists bookworm "$root" \
    "${sources[@]}"
}

# make_proxy_root ROOT: HAProxy and PgBouncer; each container runs one of them.
make_proxy_root() {
  make_debian "$1" "${PROXY_PACKAGES[@]}"
  rm -rf "$1"/var/lib/apt/lists/* "$1"/var/cache/apt/*
}

# make_db_root ROOT: what stands for postgres:16.
make_db_root() {
  local root=$1
  make_debian "$root" "${IMAGE_PACKAGES[@]}"
  add_postgres "$root"
  chroot "$root" apt-get install -y --download-only --no-install-recommends \
    "${DOCKERFILE_PACKAGES[@]}"
  add_own_debian "$root"
  add_own_pypi "$root"
  install -m 755 "$LAB_HOME/image/db/postgres-16/docker-entrypoint.sh" "$root/usr/local/bin/"
}

# join SEPARATOR WORD…
join() {
  local IFS=$1
  shift
  echo "$*"
}

# add_own_debian ROOT: the downloaded packages and the stand-ins as an apt repository in /srv.
add_own_debian() {
  local root=$1 repository=$1/srv/debian name
  mkdir -p "$repository"
  mv "$root"/var/cache/apt/archives/*.deb "$repository/"
  for name in "${STAND_IN_PACKAGES[@]}"; do
    make_stand_in "$name" "$repository"
  done
  index_packages "$repository" >"$repository/Packages"
  rm -rf "$root"/etc/apt/sources.list* "$root"/var/lib/apt/lists/*
  mkdir -p "$root/var/lib/apt/lists/partial"
  echo 'deb [trusted=yes] file:/srv/debian ./' >"$root/etc/apt/sources.list"
  echo 'APT::Install-Recommends "0";' >"$root/etc/apt/apt.conf.d/90lab"
}

# make_stand_in NAME DIRECTORY: a package without content.
make_stand_in() {
  local work
  work=$(mktemp -d)
  mkdir -p "$work/DEBIAN"
  printf '%s\n' "Package: $1" 'Version: 16.14-0lab' 'Architecture: all' \
    'Maintainer: the lab <root@localhost>' \
    'Description: stand-in; PostgreSQL is in the image already' >"$work/DEBIAN/control"
  dpkg-deb --build --root-owner-group "$work" "$2/${1}_16.14-0lab_all.deb"
  rm -rf "$work"
}

# index_packages DIRECTORY: the repository's Packages file.
index_packages() {
  local file
  for file in "$1"/*.deb; do
    dpkg-deb --field "$file"
    printf 'Filename: ./%s\nSize: %s\nSHA256: %s\n\n' "$(basename "$file")" \
      "$(stat -c %s "$file")" "$(sha256sum "$file" | cut -d' ' -f1)"
  done
}

# add_own_pypi ROOT: the wheelhouse, and pip told to look nowhere else.
add_own_pypi() {
  mkdir -p "$1/srv/wheels"
  cp "$LAB_CACHE"/wheels/*.whl "$1/srv/wheels/"
  printf '[global]\nno-index = true\nfind-links = /srv/wheels\n' >"$1/etc/pip.conf"
}
