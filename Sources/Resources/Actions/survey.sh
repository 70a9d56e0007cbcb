# For `reprise test --on`: finds the files that changed between two snapshots. A snapshot is a file list in
# /var/tmp, owned by the login user. reprise_survey names the series, reprise_look numbers the snapshot.

# Runs find as root if sudo needs no password, otherwise as the login user.
reprise_find() {
  # The list of places is split into words on purpose.
  # shellcheck disable=SC2086
  set -- $reprise_places "$@"
  if [ "$(id -u)" != 0 ] && sudo -n true 2>/dev/null; then
    sudo -n find "$@" 2>/dev/null || :
  else
    find "$@" 2>/dev/null || :
  fi
}

# Takes a snapshot and prints the host's time in milliseconds. Records size and time for large files, and a
# checksum for the others.
reprise_look() {
  umask 077
  list=/var/tmp/reprise-test-$reprise_survey.$reprise_look
  own='( -name .reprise-stash -o -path */reprise/* -o -path */var/tmp/reprise-* -o -name .cache )'
  set -f
  # shellcheck disable=SC2086
  {
    reprise_find $own -prune -o -type d -printf 'is\t%p\t%y %m %U:%G\t%C@\n' \
      -o -type f -size +2048k -printf 'is\t%p\t%y %m %U:%G %s %T@\t%C@\n' \
      -o -printf 'is\t%p\t%y %m %U:%G %l\t%C@\n'
    reprise_find $own -prune -o -type f ! -size +2048k -exec sha256sum '{}' + |
      awk '{ print "has\t" substr($0, 67) "\t" substr($0, 1, 64) "\t" }'
  } >"$list"
  set +f
  test -s "$list" || { echo "nothing is at $reprise_places, or find does not support -printf"; return 1; }
  date +%s%3N
}

# Prints a line for each difference between the snapshots reprise_from and reprise_to: the kind of change, its
# time according to the snapshot reprise_when, and the path.
reprise_compare() {
  lists=/var/tmp/reprise-test-$reprise_survey
  awk -F '\t' -v from="$lists.$reprise_from" -v to="$lists.$reprise_to" -v times="$lists.$reprise_when" '
    function say(what, path, place) {
      if (told[path]++) return
      place = path
      while (!(place in when) && place ~ /\/./) sub(/\/[^\/]*$/, "", place)
      printf "%s\t%.0f\t%s\n", what, when[place] * 1000, path
    }
    BEGIN {
      while ((getline <times) > 0) if ($1 == "is") when[$2] = $4
      close(times)
      while ((getline <from) > 0) old[$1 "\t" $2] = $3
      close(from)
      while ((getline <to) > 0) {
        key = $1 "\t" $2
        seen[key] = 1
        if (!(key in old)) { if ($1 == "is") say("new", $2) } else if (old[key] != $3) say("changed", $2)
      }
      for (key in old) if (!(key in seen) && key ~ /^is/) say("gone", substr(key, 4))
    }' | head -n 200
}

reprise_forget() { rm -f "/var/tmp/reprise-test-$reprise_survey".*; }
