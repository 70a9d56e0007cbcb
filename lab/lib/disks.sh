# shellcheck shell=bash
# The hosts' disks: sparse images on an XFS of the lab's own, whose files share blocks, so that a
# copy of a disk takes no time and no space.

# make_store: the file system that holds all disks.
make_store() {
  truncate -s 60G "$LAB_STATE/store.img"
  quietly "$LAB_STATE/run/mkfs.log" mkfs.xfs -q -f -K -m reflink=1 "$LAB_STATE/store.img" ||
    fail "the lab's file system could not be made in $LAB_STATE" "is there room? see df $LAB_STATE"
}

# make_root_disk NAME: an empty root disk. It needs no journal: a power cut of a host takes its
# processes, never the kernel that writes its disk.
make_root_disk() {
  local image=$LAB_STORE/disks/$1.root.img
  in_keeper truncate -s 16G "$image"
  in_keeper mkfs.ext4 -q -F -O '^has_journal' \
    -E lazy_itable_init=1,nodiscard -m 0 "$image"
}

# make_data_disk NAME: the XFS volume of a db host; it belongs to the containers' user.
make_data_disk() {
  local image=$LAB_STORE/disks/$1.data.img
  in_keeper truncate -s 1G "$image"
  printf '/dev/null\n0 0\nd--700 999 999\n$\n' >"$LAB_STATE/run/data-volume"
  in_keeper mkfs.xfs -q -f -K -p "$LAB_STATE/run/data-volume" "$image"
}

# copy_image FROM TO: shares the blocks.
copy_image() {
  in_keeper cp --reflink=always "$1" "$2"
}

# golden_key KIND: changes when the first disk of that kind has to be made anew.
golden_key() {
  {
    image_key "$1"
    cat "$LAB_HOME/lib/disks.sh"
    find "$LAB_HOME/image/$1" -type f -print0 | sort -z | xargs -0 cat
  } | sha256sum | cut -c1-16
}

# make_golden_disk KIND: leaves $LAB_CACHE/KIND.img, a root disk whose Docker Engine has the images
# that image/KIND/build makes.
make_golden_disk() {
  local kind=$1 golden=$LAB_CACHE/$1.img name=builder-$1 key build
  key=$(golden_key "$kind")
  [[ -e $golden && $(cat "$golden.key" 2>/dev/null) == "$key" ]] && return 0
  make_image_archive "$kind"
  say "building the images of the $kind hosts"
  rm -f "$golden" "$golden.key"
  make_root_disk "$name"
  add_host_files "$name"
  in_keeper mount -o loop "$LAB_STORE/disks/$name.root.img" "$LAB_STORE/roots"
  build=$LAB_STORE/roots/upper/var/tmp/build
  in_keeper mkdir -p "${build%/*}"
  in_keeper cp -R "$LAB_HOME/image/$kind" "$build"
  in_keeper cp "$LAB_CACHE/$kind.tar" "$build/root.tar"
  in_keeper umount "$LAB_STORE/roots"
  start_host "$name" 10.0.0.9
  await_boot "$name"
  quietly "$LAB_CACHE/log/golden.log" in_host "$name" /bin/sh -c '
    cd /var/tmp/build && ./build && cd / && rm -rf /var/tmp/build && systemctl stop docker && sync' ||
    fail "the images could not be built" "look at $LAB_CACHE/log/golden.log"
  cut_power "$name"
  in_keeper cp --sparse=always "$LAB_STORE/disks/$name.root.img" "$golden.new"
  in_keeper rm "$LAB_STORE/disks/$name.root.img"
  mv "$golden.new" "$golden"
  printf '%s\n' "$key" >"$golden.key"
}

# make_disks: a fresh disk for every host. Hosts of a kind share the blocks of the first one's.
make_disks() {
  local name kind
  for kind in db proxy; do
    in_keeper cp --sparse=always "$LAB_CACHE/$kind.img" "$LAB_STORE/$kind.img" || return
  done
  for name in "${LAB_HOSTS[@]}"; do
    kind=$(kind_of "$name")
    if [[ $kind == plain ]]; then
      make_root_disk "$name" || return
    else
      copy_image "$LAB_STORE/$kind.img" "$LAB_STORE/disks/$name.root.img" || return
    fi
    ! is_db_host "$name" || make_data_disk "$name" || return
  done
}
