# The short path of `write` gives what the general one gives, and leaves unusual files to it.
# shellcheck shell=sh disable=SC2154,SC2034,SC2016 # the harness sets and exports the variables

file=$top/etc/file reprise_path=$top/etc/file
export reprise_content=new

# Everything that a write leaves, beside the file and in the store.
outcome() {
  find etc state -exec stat -c '%n %A %u %g' {} + | sort
  getfattr -R -d -m - -e hex etc state | sort
  find etc state -type f ! -name inode -exec grep -H '' {} + | sort
}

# Runs the set-up $1, the write $2 and its rollback.
story() (
  rm -rf etc state/*
  mkdir etc && echo old > "$file" && chown -R "$uid:$uid" etc
  eval "$1"
  act "${code-:}; $2" 2>&1 || echo "status $?"
  outcome
  lsattr etc 2>&1 || :
  act 'reprise_compare_write; reprise_undo_write' 2>&1 || echo "status $?"
  outcome
)

# Requires the same story from both paths. $1 is the one that `reprise_write` must take with GNU's tools.
takes() {
  story "$2" reprise_write > short
  story "$2" reprise_write_any > general
  diff short general || fail "after $2"
  act reprise_has_gnu_tools && [ ! -d /sys/fs/selinux ] || return 0
  case $(story "$2" 'reprise_write_any() { echo handed over; }; reprise_write') in
    *'handed over'*) equal "general after $2" "$1 after $2" ;;
    *) equal "short after $2" "$1 after $2" ;;
  esac
}

case_ordinary_files() {
  for uid in 0 65534; do
    takes short 'chmod 640 "$file"; setfattr -n user.a -v b "$file"; export reprise_owed=m1'
    takes short 'rm "$file"'
    takes short 'echo new > "$file"'
    takes short 'echo new > "$file"; reprise_mode=0400'
    takes short 'code="content() { echo half; exit 3; }"'
  done
}

case_owners() {
  takes general 'chown 12345 "$file"; reprise_owner=0:0'
  takes short 'chgrp 12346 "$file"; setcap cap_net_bind_service=ep "$file"'
  takes short 'chgrp 12346 "$file"; reprise_owner=12345 reprise_mode=0750'
  takes short 'rm "$file"; chgrp 12346 etc; chmod g+s etc'
  uid=65534
  takes general 'chgrp 12346 "$file"'
}

case_unusual_files() {
  takes general 'ln "$file" etc/other'
  takes general 'mv "$file" etc/other; ln -s other "$file"'
  takes general 'setfacl -m u:12345:r "$file"'
  takes general 'chattr +d "$file"'
  takes general 'chmod u+s "$file"'
  takes general 'reprise_closed=o-rwx'
  takes general 'unset reprise_content; code="content() { find etc -maxdepth 1 -type f; }"'
  mount -o bind "$file" "$file"
  refused reprise_write 'mount point'
}

case_directories_that_others_can_change() {
  takes general 'chmod g+w etc'
  takes general 'chmod 1777 etc'
  takes general 'setfacl -d -m u:12345:r etc'
  takes general 'chown 12345 .'
}

case_handing_over_halfway() {
  uid=65534
  takes general 'setcap cap_net_bind_service=ep "$file"'
  takes general 'act "reprise_key=t0; reprise_write"'
}

# Parallel line edits wait for each other by a lock on that directory.
case_an_unchanged_file_leaves_the_store_in_place() {
  mkdir -p etc state/reprise/kept-files && echo new > "$file"
  exec 7< state/reprise/kept-files
  act reprise_write
  equal "$(readlink /proc/self/fd/7)" "$top/state/reprise/kept-files"
}

case_a_killed_write_leaves_nothing() {
  mkdir etc && echo old > "$file"
  for next in reprise_undo_write reprise_write; do
    refused 'content() { echo secret; kill -9 $$; }; reprise_write' ''
    equal "$(cat "$file") $(find etc -maxdepth 1 -name '.reprise*' ! -perm /077 | wc -l)" 'old 1'
    act "$next"
    equal "$(ls -A etc)" file
  done
}

case_a_cancelled_write_leaves_no_file_beside_its_own() {
  mkdir etc && echo old > "$file"
  refused 'reprise_sync() { kill $$; }; reprise_write' ''
  equal "$(cat "$file") $(find etc -maxdepth 1 -type f)" 'old etc/file'
}
