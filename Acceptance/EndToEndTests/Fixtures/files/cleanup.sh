# systemd-tmpfiles cleans a private /var/tmp, with an age that every file has reached.
# shellcheck shell=sh disable=SC2154,SC2034 # the harness sets and exports the variables

mount -t tmpfs none /var/tmp

clean() {
  : > /var/tmp/unprotected
  echo 'e /var/tmp - - - 1us' | systemd-tmpfiles --clean -
  [ ! -e /var/tmp/unprotected ] || fail "nothing was cleaned"
}

case_locks_and_backups_survive() {
  uid=65534 XDG_STATE_HOME=/dev/null
  export reprise_locks=cluster reprise_holder=first reprise_who='the first run'
  act reprise_lock
  act reprise_write
  clean
  reprise_holder=second reprise_done=yes
  refused reprise_lock "held by the first run"
  act reprise_undo_write
  equal "$(cat "$file")" old
}

case_a_thinned_stash_is_detected() {
  reprise_to=/var/tmp/aside reprise_globs=$top/service/data
  act reprise_stash
  rm /var/tmp/aside/m1/1.1/data/file
  reprise_done=yes
  refused reprise_unstash "are left in"
}

# A parallel step that has applied its files removes the store's empty directories.
case_a_pending_apply_is_noted_while_another_step_tidies_up() {
  # shellcheck disable=SC2016 # for the script
  act 'reprise_owed=m1
    mkdir() {
      command mkdir "$@"
      case $* in */owed) [ -e "$XDG_STATE_HOME/tidied" ] || { rmdir "$3"; : > "$XDG_STATE_HOME/tidied"; } ;; esac
    }
    reprise_write'
  [ -e state/tidied ] || fail "nothing was tidied"
  equal "$(cat "$file") $(find state -path '*/owed/*' | wc -l)" "new 1"
}
