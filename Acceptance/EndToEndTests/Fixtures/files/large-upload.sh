# A large upload is moved into place instead of copied, if nobody can tell the difference.
# shellcheck shell=sh disable=SC2154,SC2034 # the harness sets and exports the variables

# A filesystem that has flags, whatever the tests run on.
truncate -s 200M image
mkfs.ext4 -q image
mkdir disk
mount -o loop image disk
mkdir -m 777 disk/received disk/app
export reprise_size=8000000 reprise_local=big
head -c "$reprise_size" /dev/urandom > big
reprise_sha256=$(sha256sum < big | cut -c 1-64)
export reprise_sha256
received=$top/disk/received/1_1.tu

metadata() (
  cd "${1%/*}" || exit
  stat -c '%a %u %g %h' "${1##*/}"
  getfattr -d -m - -e hex "${1##*/}" | sed 1d
  lsattr "${1##*/}" | cut -d ' ' -f 1
)

receive() {
  (umask 077 && cat big > "$received")
  chown "$uid:$uid" "$received"
  inode=$(stat -c %i "$received")
}

# Requires that the received file is installed like one from a pipe, and that it was $1: moved or copied.
is_installed() {
  reprise_path=$top/disk/app/piped
  # shellcheck disable=SC2002 # the pipe is the point
  cat big | act '. ./upload; reprise_upload'
  reprise_path=$top/disk/app/file
  act '. ./upload; reprise_upload' < "$received"
  cmp big "$reprise_path"
  equal "$(metadata "$reprise_path")" "$(metadata disk/app/piped)"
  equal "$(ls -A disk/app)" "$(printf 'file\npiped')"
  how=copied
  [ "$(stat -c %i "$reprise_path")" != "$inode" ] || how=moved
  # Only GNU's cp can be trusted to prepare a file for the move.
  if cp --version 2>&1 | grep -q 'GNU coreutils'; then equal "$how" "$1"; fi
}

case_it_gets_the_group_and_acl_of_its_new_directory() {
  setfacl -d -m u:777:rw disk/received
  setfacl -d -m u:12345:r disk/app
  chgrp 12345 disk/app
  chmod g+s disk/app
  receive
  is_installed moved
}

case_it_loses_the_acl_of_the_state_directory() {
  uid=65534
  setfacl -d -m u:777:rw disk/received
  receive
  is_installed moved
}

case_it_replaces_a_file_and_is_rolled_back() {
  echo old | tee disk/app/file > disk/app/piped
  chown 12345:777 disk/app/*
  setfattr -n user.origin -v here disk/app/*
  receive
  is_installed moved
  act 'reprise_compare_write; reprise_undo_write'
  equal "$(cat disk/app/file)" old
}

case_a_group_that_only_inheritance_gives() {
  uid=65534
  chgrp 12345 disk/app
  chmod g+s disk/app
  receive
  is_installed copied
}

case_an_inherited_flag() {
  chattr +d disk/app
  receive
  is_installed copied
}

case_another_filesystem() {
  received=$top/state/1_1.tu
  receive
  is_installed copied
}

case_a_late_writer_does_not_reach_the_installed_file() {
  receive
  exec 3<> "$received"
  is_installed copied
  echo late >&3
  cmp big disk/app/file
}

case_a_corrupt_file_is_refused() {
  receive
  printf corrupt 1<> "$received"
  reprise_path=$top/disk/app/file
  refused '. ./upload; reprise_upload' "differs from big" < "$received"
  equal "$(ls -A disk/app)" ""
}

# Requires that the file is not transferred, and that the action then fails with a message that contains $1.
is_refused_before_the_transfer() {
  if act '. ./upload; reprise_upload_wanted' 2> /dev/null; then fail "$reprise_path is transferred"; fi
  refused '. ./upload; reprise_upload' "$1" < /dev/null
}

case_a_file_that_would_be_refused_is_not_transferred() {
  reprise_path=$top/disk/app/file
  act '. ./upload; reprise_upload_wanted'
  chmod 1777 disk/app
  install -o 12345 /dev/null "$reprise_path"
  is_refused_before_the_transfer 'in a world-writable directory'
  chmod 755 disk/app
  uid=65534
  is_refused_before_the_transfer 'nobody may not write in'
}
