# Root works below `service`, which belongs to another account. The harness checks that `victim` is untouched.
# shellcheck shell=sh disable=SC2154,SC2034,SC2016 # the harness sets and exports the variables, and runs the code

swap="mv $top/service/data $top/service/moved; ln -s ../victim $top/service/data"

case_write_and_undo() {
  act reprise_write
  equal "$(cat "$file") $(stat -c %u "$file")" "new 65534"
  act 'reprise_compare_write; reprise_undo_write'
  equal "$(cat "$file") $(ls -A service/data)" "old file"
}

case_stash_survives_recursive_chown() {
  act reprise_stash
  equal "$(ls -A service/data)" ""
  chown -R 65534 service
  act reprise_unstash
  equal "$(cat "$file") $(ls -A service)" "old data"
}

case_stash_across_filesystems() {
  use_other_filesystem
  act reprise_stash
  echo newer > "$file"
  act reprise_unstash
  equal "$(cat "$file") $(cat "$reprise_to"/m1/displaced.*/file)" "old newer"
}

case_purge_follows_no_link() {
  reprise_to=$top/service
  act reprise_stash
  ln -s ../victim/file service/m1.purged
  act reprise_purge_stash
  [ ! -e service/m1 ]
  refused reprise_unstash "removed for good"
}

case_purge_refuses_a_renamed_directory() {
  reprise_to=$top/service
  act reprise_stash
  mv service/m1 service/hidden
  cp -a victim service/m1
  refused reprise_purge_stash "not this step's stash"
  equal "$(cat service/m1/file)" precious
}

case_forged_origin() {
  act reprise_stash
  echo "$top/victim" > service/.reprise-stash/m1/1.from
  refused reprise_unstash "is not the stash of"
}

case_report_creates_its_directory() {
  reprise_report_path=$top/service/reports/today/report.md
  act reprise_report_write
  equal "$(cat "$reprise_report_path")" new
}

case_swap_between_check_and_open() {
  for action in reprise_write reprise_stash reprise_report_write; do
    sed 's/^reprise_pin() {/original_pin() {/' library > hooked
    refused ". ./hooked; reprise_pin() { $swap; original_pin \"\$@\"; }; $action" "was swapped"
    rm service/data
    mv service/moved service/data
  done
}

case_swap_during_write() {
  act "content() { $swap; echo new; }; reprise_write"
  equal "$(cat service/moved/file) $(cat state/reprise/kept-files/r1/*/was/file)" "new old"
  refused reprise_undo_write "symbolic link"
}

case_file_swapped_before_its_backup() {
  cp -a "$file" service/theirs
  chown 0 "$file"
  refused "content() { mv $top/service/theirs $file; echo new; }; reprise_write" "was swapped"
  act reprise_undo_write
  equal "$(cat "$file") $(stat -c %u "$file")" "old 65534"
}

case_swap_during_stash() {
  use_other_filesystem
  act "reprise_owe() { $swap; }; reprise_stash"
  equal "$(cat "$reprise_to/m1/1.1/file")" old
  refused reprise_unstash "symbolic link"
}

case_swap_during_undo() {
  rm "$file"
  act reprise_write
  act "reprise_owe() { $swap; }; reprise_undo_write"
  equal "$(ls -A service/moved)" ""
}

case_rename_before_undo() {
  cp -a victim service/roots
  act reprise_write
  act reprise_stash
  mv service/data service/moved
  mv service/roots service/data
  refused reprise_unstash "not the directory that the step changed"
  refused reprise_undo_write "not the directory that the step changed"
  equal "$(cat "$file")" precious
}
