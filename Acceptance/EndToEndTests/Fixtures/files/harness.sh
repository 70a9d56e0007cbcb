# Usage: HOST_SHELL=bash sh -eu harness.sh CASES NAME, as root in an empty directory and a private mount namespace.
# Runs the function case_NAME of the file CASES against the real action scripts.
# shellcheck shell=sh disable=SC1090

top=$PWD
for part in files acl inode history write plain sshd hba edit turn merge compare undo login carry stash report lock difference; do
  cat "${0%/*}/../../../../Sources/Resources/Actions/$part.sh"
done > library
echo 'content() { echo new; }' >> library
cp "${0%/*}/../../../../Sources/Resources/Actions/upload.sh" upload
chmod 755 . library
mkdir -m 777 state
mkdir -p service/data victim
echo old > service/data/file
echo precious > victim/file
chown -R 65534:65534 service
file=$top/service/data/file
export XDG_STATE_HOME="$top/state" reprise_run=r1 reprise_mark=m1 reprise_key=t1 reprise_path="$file" \
  reprise_globs="$top/service/data/*" reprise_report_path="$file" reprise_report=new reprise_context=3 \
  reprise_mode='' reprise_owner='' reprise_closed='' reprise_done='' reprise_to='' reprise_idle='' \
  reprise_report_section=''
uid=0

# Runs the code $1 after the action scripts, in a process of its own, as the user `uid`.
act() {
  # shellcheck disable=SC2086 # `busybox sh` is two words
  /usr/bin/setpriv --reuid "$uid" --regid "$uid" --clear-groups $HOST_SHELL -euc ". ./library; $1"
}

fail() {
  echo "FAILED: $*"
  exit 1
}

equal() { [ "$1" = "$2" ] || fail "got [$1], expected [$2]"; }

# Requires that the code $1 fails with a message that contains $2.
refused() {
  if message=$(act "$1" 2>&1); then fail "$1 succeeded: $message"; fi
  case $message in *"$2"*) ;; *) fail "$1 printed [$message], expected [$2]" ;; esac
}

# Sends stashes to another filesystem.
use_other_filesystem() {
  mkdir service/spare
  mount -t tmpfs none service/spare
  reprise_to=$top/service/spare/aside
}

. "$1"
"case_$2"
equal "$(ls -A victim) $(cat victim/file)" "file precious"
