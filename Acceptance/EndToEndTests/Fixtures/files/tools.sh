# Whatever tools the host has, access is never widened. lab/host supplies them.
# shellcheck shell=sh disable=SC2154,SC2034 # the harness sets and exports the variables

# Leaves only BusyBox's cp, ls, df, mkdir and sync to the actions, and none of the programs named.
busybox_without() {
  mkdir bin
  ln -s /usr/bin/* bin/
  for name in cp ls df mkdir sync; do ln -sf /usr/bin/busybox "bin/$name"; done
  for name; do rm -f "bin/$name"; done
  HOST_SHELL="/usr/bin/env PATH=$top/bin /usr/bin/dash"
}

permissions() { getfacl -cnp "$file"; }

survives() {
  before=$(permissions)
  act "$1"
  [ ! -e "$file" ] || equal "$(permissions)" "$before"
  act "$2"
  equal "$(cat "$file") $(permissions)" "old $before"
}

both_survive() {
  survives reprise_write 'reprise_compare_write; reprise_undo_write'
  use_other_filesystem
  reprise_mark=m2
  survives reprise_stash reprise_unstash
}

with_acl() { chmod 600 "$file" && setfacl -m u:12345:rw "$file"; }
with_default_acl() { chmod 640 "$file" && setfacl -d -m u:12345:rw service/data; }

case_acl() {
  with_acl
  both_survive
}

case_default_acl() {
  with_default_acl
  python3 -c "import os; os.setxattr('$file', 'user.a', b'')"
  both_survive
}

case_acl_with_getfattr() {
  busybox_without getfacl setfacl
  with_acl
  both_survive
}

case_acl_with_getfacl() {
  busybox_without getfattr setfattr
  with_acl
  ln -s file service/data/link
  both_survive
  equal "$(readlink service/data/link)" file
}

case_default_acl_with_getfacl() {
  busybox_without getfattr setfattr
  with_default_acl
  both_survive
}

case_no_tool_shows_an_acl() {
  busybox_without getfattr setfattr getfacl setfacl
  ln -s /usr/bin/busybox bin/getfattr
  both_survive
  reprise_mark=m3 reprise_key=t3
  with_acl
  refused reprise_write "mask of an ACL"
  refused reprise_stash "masks of ACLs"
  chmod 644 "$file" && setfacl -b "$file" && setfacl -d -m u:12345:rw service/data
  refused reprise_write "default ACL"
  refused reprise_stash "default ACL"
  equal "$(cat "$file") $(ls -A service/data)" "old file"
}

# Whether this host's cp can do it or not, nothing may be stashed that can't come back.
case_default_acl_without_acl_tools() {
  with_default_acl
  mkdir bin
  ln -s /usr/bin/* bin/
  rm bin/[gs]etfacl bin/[gs]etfattr
  HOST_SHELL="/usr/bin/env PATH=$top/bin /usr/bin/dash"
  use_other_filesystem
  before=$(permissions)
  if act reprise_stash; then act reprise_unstash; fi
  equal "$(cat "$file") $(permissions)" "old $before"
}

case_new_file_gets_the_group_of_its_directory() {
  busybox_without
  rm "$file"
  chgrp 12345 service/data && chmod 2775 service/data
  act reprise_write
  equal "$(stat -c %g "$file")" 12345
}

case_bind_mount_is_a_mount_point() {
  busybox_without
  mount -o bind service/data service/data
  refused reprise_stash "is a mount point"
}

# No file can be renamed out of a subvolume, although it is no mount.
case_subvolume_is_another_filesystem() {
  truncate -s 200M image
  /usr/sbin/mkfs.btrfs -q image > /dev/null
  mount -o loop image service
  btrfs subvolume create service/data
  echo old > "$file"
  reprise_to=$top/service/aside
  mkdir bin
  # shellcheck disable=SC2016 # for the script
  printf '#!/bin/sh\n/usr/bin/cp "$@" || exit\n[ "$1" != -a ] || echo damaged > file\n' > bin/cp
  chmod +x bin/cp
  PATH=$top/bin:$PATH refused reprise_stash "differs in content"
  equal "$(cat "$file")" old
  survives reprise_stash reprise_unstash
}

case_only_the_files_are_flushed() {
  mkdir bin
  cat > bin/sync << END
#!/bin/sh
exec strace -qq -A -o $top/calls -e trace=sync,fsync,fdatasync -e inject=sync:retval=0 /usr/bin/sync "\$@"
END
  chmod +x bin/sync
  PATH=$top/bin:$PATH act reprise_write
  equal "$(grep -c '^sync(' calls || :)" 0
  grep -q '^f.*sync(' calls
}
