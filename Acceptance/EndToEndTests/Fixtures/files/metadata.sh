# A replaced file keeps everything but its content, or the action is refused and has nothing to undo.
# shellcheck shell=sh disable=SC2154,SC2034 # the harness sets and exports the variables

metadata() {
  stat -c '%a %u %g %h' "$file"
  getfattr --absolute-names -d -m - -e hex "$file"
  lsattr "$file"
}

is_preserved() {
  touch -t 202001010000 "$file"
  before=$(metadata) modified=$(stat -c %Y "$file")
  act reprise_write
  equal "$(cat "$file") $(metadata)" "new $before"
  act 'reprise_compare_write; reprise_undo_write'
  equal "$(cat "$file") $(metadata) $(stat -c %Y "$file")" "old $before $modified"
  act reprise_report_write
  equal "$(cat "$file") $(metadata)" "new $before"
}

is_refused() {
  before=$(metadata)
  refused reprise_write "$1"
  act 'reprise_compare_write; reprise_undo_write'
  act 'content() { echo old; }; reprise_write'
  equal "$(cat "$file") $(metadata) $(ls -A service/data)" "old $before file"
}

make_immutable() {
  trap 'chattr -i "$file"' EXIT
  chattr +i "$file"
}

case_everything_as_root() {
  chmod 6750 "$file"
  setfacl -m u:12345:r "$file"
  setfattr -n user.origin -v 'a b' "$file"
  setcap cap_net_bind_service=ep "$file"
  chattr +dA "$file"
  reprise_owner=65534:65534
  is_preserved
}

case_read_only_setuid_file_of_a_user() {
  uid=65534
  setfattr -n user.origin -v here "$file"
  chmod 4550 "$file"
  is_preserved
}

case_default_acl_is_not_added() {
  setfacl -d -m u:12345:rw service/data
  is_preserved
}

case_group_inherited_from_the_directory() {
  uid=65534
  chgrp 12345 service/data "$file"
  chmod g+s service/data
  # BusyBox's mkdir drops the bit, which only the group's members can set again.
  if mkdir --help 2>&1 | grep -q BusyBox; then is_refused "owner and group"; else is_preserved; fi
}

case_foreign_group() {
  uid=65534
  chgrp 12345 "$file"
  refused reprise_foresee "owner and group"
  is_refused "owner and group"
}

case_capability_of_a_user() {
  uid=65534
  setcap cap_net_bind_service=ep "$file"
  is_refused capabilities
}

case_setuid_does_not_pass_to_root() {
  chmod 4755 "$file"
  reprise_owner=root
  refused reprise_write set-ID
}

case_hard_link() {
  ln "$file" other
  refused reprise_foresee "2 hard links"
  is_refused "2 hard links"
}

case_immutable() {
  make_immutable
  is_refused immutable
}

case_immutable_without_lsattr() {
  make_immutable
  refused 'lsattr() { return 127; }; reprise_write' "mv: "
  act 'reprise_compare_write; reprise_undo_write'
}

case_bind_mount() {
  mount -o bind "$file" "$file"
  is_refused "mount point"
}

case_stash_of_an_immutable_file() {
  use_other_filesystem
  echo other > service/data/other
  make_immutable
  refused reprise_stash "mv: "
  act reprise_compare_stash
  act reprise_unstash
  equal "$(cat "$file") $(cat service/data/other) $(find service/data | wc -l)" "old other 3"
}

case_stash_would_lose_the_group() {
  uid=65534
  use_other_filesystem
  chgrp 12345 "$file"
  refused reprise_stash "owner or mode"
  act reprise_unstash
  equal "$(stat -c %g "$file")" 12345
}

case_a_colleagues_report_is_updated_in_place() {
  uid=65534
  chown 12345:65534 "$file"
  chmod 644 "$file"
  refused reprise_report_write "its owner and group"
  chmod 664 "$file"
  before=$(metadata)
  for section in a b c; do act "reprise_report_section=$section; reprise_report_write" & done
  wait
  equal "$(head -n 1 "$file") $(grep -cx new "$file") $(metadata) $(ls -A service/data)" "old 3 $before file"
}
