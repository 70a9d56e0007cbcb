# The comparison before a rollback finds the backups that are gone, and a rollback goes on only after a decision.
# shellcheck shell=sh disable=SC2154,SC2034,SC2016

records=$top/state/reprise/kept-files/r1

# Requires that the comparison $1 and the rollback $2 both report the loss, until the operator has decided.
misses() {
  reprise_done=yes
  refused "$1" "can't restore"
  refused "$2" "can't restore"
  status=0
  reprise_leave=yes reprise_partly=197 act "$2" || status=$?
  equal "$status" 197
}

# Uploads a directory that replaces the files `file` and `other`, and adds `added`.
upload_directory() {
  for part in upload lot tree; do cat "${0%/*}/../../../../Sources/Resources/Actions/$part.sh"; done >> library
  echo old > service/data/other
  sum=$(echo new | sha256sum)
  {
    echo d/755/0//
    for name in added file other; do echo "f/644/4/${sum%% *}/$name"; done
    printf '\nnew\nnew\nnew\n'
  } > parcel
  sum=$(sha256sum < parcel)
  reprise_path=$top/service/data/
  reprise_local=site/ reprise_parcel=sent reprise_size=$(wc -c < parcel) reprise_sha256=${sum%% *} act reprise_upload_tree < parcel
  reprise_done=yes
  act reprise_compare_tree
}

case_the_old_version_of_a_file() {
  act reprise_write
  rm "$records/t1-1/was/file"
  misses reprise_compare_write reprise_undo_write
  equal "$(cat "$file")" new
}

case_the_whole_record_of_a_file() {
  act reprise_write
  rm -r "$records"
  act reprise_compare_write
  misses reprise_recheck_write reprise_undo_write
}

case_a_file_that_is_as_before_needs_no_backup() {
  act reprise_write
  rm "$records/t1-1/was/file"
  echo old > "$file"
  reprise_done=yes
  act 'reprise_compare_write; reprise_undo_write'
}

case_nothing_of_a_directory() {
  upload_directory
  act reprise_undo_tree
  equal "$(cat service/data/* | xargs)" "old old"
}

case_one_file_of_a_directory() {
  upload_directory
  find "$records" -path '*/was/*' -name file -delete
  misses reprise_compare_tree reprise_undo_tree
  equal "$(cat service/data/* | xargs)" "new old"
}

case_the_list_of_a_directory() {
  upload_directory
  rm -r "$records/t1-tree"
  misses reprise_compare_tree reprise_undo_tree
}

case_one_file_of_a_stash() {
  echo old > service/data/other
  act reprise_stash
  rm service/.reprise-stash/m1/1.1/file
  misses reprise_compare_stash reprise_unstash
  equal "$(ls service/data)" other
}

case_a_purged_stash() {
  act reprise_stash
  act reprise_purge_stash
  misses reprise_compare_stash reprise_unstash
  equal "$(ls -A service)" data
}

case_a_whole_stash() {
  act reprise_stash
  rm -r service/.reprise-stash
  misses reprise_compare_stash reprise_unstash
}

case_a_stash_that_was_moved_along_is_missed_only_when_it_is_due() {
  act reprise_stash
  mv service elsewhere
  reprise_done=yes
  act reprise_compare_stash
  refused reprise_recheck_stash "can't restore"
}
