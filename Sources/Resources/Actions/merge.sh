# Takes the lines of a `line` edit back from a version of the file that others have changed since: people, or hosts that share
# the file but not its history. Needs files.sh, inode.sh, history.sh, edit.sh and undo.sh.
#
# In:  reprise_siblings   after a decision: what `cksum` prints for each line that the step has set on another host
#
# It works on copies in the directory `merge` of the record _kept:
#      old, new   the file before and after the edit
#      found      the version to take the lines from, which `result` then holds without them

# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables are shared with the other files

# Whether the record _kept is a line edit whose lines can be taken back from the file as it is now. Sets _own_edits to those of
# its edits that changed something: a line that the step has only found may be another host's.
reprise_can_merge() {
  [ -e "$_kept/edits" ] && [ "$_now" != 'no file' ] || return 1
  _merge=$_kept/merge
  rm -rf -- "$_merge"
  reprise_make_private "$_merge"
  if [ -e "$_kept/had" ]; then cat -- "$_kept/was/$_name"; fi > "$_merge/old" || return 1
  reprise_read_edits "$_kept"
  reprise_try_edits "$reprise_edits" "$_merge/old" > "$_merge/new" || return 1
  # An earlier release may have put a line elsewhere.
  reprise_digest_file "$_merge/new"
  _left_state=$(grep -e "^$_digest " -- "$_kept/left") || return 1
  _left_state=${_left_state##*"$_newline"} _own_edits='' _untried=$reprise_edits$_newline _new_sum=$_digest
  while [ -n "$_untried" ]; do
    _tried=$_untried _untried=${_untried#*"$_newline"*"$_newline"*"$_newline"*"$_newline"}
    _others=$_own_edits$_untried
    if [ "$(reprise_try_edits "${_others%?}" "$_merge/old" | reprise_digest)" != "$_new_sum" ]; then
      _own_edits=$_own_edits${_tried%"$_untried"}
    fi
  done
  _own_edits=${_own_edits%?}
  reprise_merge "$_file"
}

# Prints the file $2 with the edits $1, of which there may be none.
reprise_try_edits() (
  reprise_edits=$1 _is_repeat=yes
  if [ -n "$1" ]; then reprise_edit "$2"; else cat -- "$2"; fi
) 2> /dev/null

# Makes `result` from the version $1. The step's edits come first, so that the old line also replaces another value.
reprise_merge() {
  rm -rf -- "$_merge/found"
  cp -a -- "$1" "$_merge/found" && [ ! -L "$_merge/found" ] && [ -f "$_merge/found" ] || return 1
  reprise_try_edits "$_own_edits" "$_merge/found" > "$_merge/edited" || return 1
  if reprise_has_replaced_sibling; then
    reprise_take_back "$_merge/found" only-own
  elif reprise_is_alike "$_merge/edited" "$_merge/found"; then
    # `before` may have moved a line away from the one that it has replaced.
    reprise_take_back "$_merge/found" ''
  else
    reprise_take_back "$_merge/edited" ''
  fi > "$_merge/result"
}

# Whether the step has replaced a line that it had set on another host. That host's rollback has the original.
reprise_has_replaced_sibling() {
  [ -n "${reprise_siblings-}" ] || return 1
  LC_ALL=C awk 'FILENAME == ARGV[1] { stays[$0] = 1; next } !($0 in stays) { sub(/\r$/, ""); print }' "$_merge/new" "$_merge/old" | (
    while IFS= read -r _line; do
      case $_newline$reprise_siblings$_newline in *"$_newline$(printf %s "$_line" | cksum)$_newline"*) exit 0 ;; esac
    done
    exit 1
  )
}

# Whether nobody has changed the lines that the record _kept and the later ones have set or removed.
reprise_has_own_lines() {
  reprise_may_restore_rights || return 1
  # An interrupted action or rollback may not have left them in the file.
  if [ -z "${reprise_done-}" ] && reprise_is_alike "$_merge/result" "$_merge/found"; then return 0; fi
  for _edit in $_later; do
    reprise_read_edits "${_kept%/*}/$_edit"
    reprise_try_edits "$reprise_edits" "$_merge/edited" > "$_merge/next" || return 1
    mv -f -- "$_merge/next" "$_merge/edited"
  done
  reprise_is_alike "$_merge/edited" "$_merge/found"
}

# Whether two files have the same lines, in any order.
reprise_is_alike() {
  LC_ALL=C awk 'FNR == 1 && substr($0, 1, 3) == "\357\273\277" { $0 = substr($0, 4) }
    { sub(/\r$/, ""); times[$0] += FILENAME == ARGV[1] ? 1 : -1 }
    END { for (line in times) if (times[line]) exit 1 }' "$1" "$2"
}

# Whether the step has changed the mode or owner of an existing file. Sets _old_state.
reprise_has_set_rights() {
  IFS= read -r _old_state < "$_kept/before"
  [ -e "$_kept/had" ] && [ "${_old_state#* }" != "${_left_state#* }" ]
}

# Neither the lines of others nor those that come back may become more readable without a decision.
reprise_may_restore_rights() {
  if reprise_has_set_rights; then
    [ "${_now#* }" = "${_left_state#* }" ] && ! reprise_is_wider "${_old_state#* }" "${_now#* }"
  else
    [ ! -e "$_kept/had" ] || ! reprise_is_wider "${_now#* }" "${_old_state#* }"
  fi
}

# Whether the mode, owner and group $1 let somebody read whom $2 do not.
reprise_is_wider() {
  case $2 in ???????r*) return 1 ;; esac
  case $1 in ???????r*) return 0 ;; ????r*) case $2 in ????-*) return 0 ;; esac ;; esac
  [ "${1#* }" != "${2#* }" ]
}

# In the private directory: makes ./$_name the version $1 without the lines of the record _kept, and with those of the records $2.
reprise_resume_from() {
  [ -e "$1" ] && reprise_merge "$1" || return 0
  reprise_inherit_nothing
  rm -f -- "./$_name"
  reprise_create "./$_name" "$(cat -- "$_kept/flags" 2> /dev/null)"
  cat -- "$_merge/result" > "./$_name"
  if reprise_has_set_rights; then
    reprise_copy_metadata "$_kept/was/$_name" "./$_name" "$(awk '{ print $3 ":" $4 }' "$_kept/before")"
  else
    reprise_copy_metadata "$1" "./$_name"
    # Otherwise one user's content would get another user's permissions.
    [ "$(stat -c %u -- "$_merge/found")" = "$_owner" ] || reprise_refuse "$_path was swapped"
  fi
  reprise_require_no_obstacle "$_path"
  for _repeated in $2; do reprise_repeat_edits "${_kept%/*}/$_repeated"; done
}

# Prints the file $1 without the lines that `new` has added to `old`, and with those that it has removed. If $2 is not empty, a
# replaced line comes back only for the step's own.
#
# In the awk program, the files are 1 (old), 2 (new) and 3:
#   align       sets to[n] to the line of the file b that is the line n of `new`. It goes by lines that are unique in both
#   isOpening   whether the line begins a section or a `Match` block. It stays while others have lines in that
#   undo        takes back one change: the lines from..upTo of `new` have replaced first..last of `old`
reprise_take_back() {
  for _version in "$_merge/old" "$_merge/new" "$1"; do
    cat -- "$_version" && printf '\n\001\n'
  done | LC_ALL=C awk -v isOnlyOwn="$2" '
    function bare(f, n, line) { line = text[f, n]; sub(/\r$/, "", line); return line "" }
    function isUnique(b, line) { return line != "" && times[2, line] == 1 && times[b, line] == 1 }
    function align(b, to, i, j, d, line, m, n) {
      for (i = j = 1; i <= size[2] && j <= size[b];) {
        if (bare(2, i) == bare(b, j)) { to[i++] = j++; continue }
        m = size[2] + 1; n = size[b] + 1
        for (d = 0; i + d <= size[2] && d < m - i + n - j; d++) {
          line = bare(2, i + d)
          if (isUnique(b, line) && at[b, line] >= j && i + d + at[b, line] < m + n) { m = i + d; n = at[b, line] }
        }
        for (d = 1; m - d >= i && n - d >= j && bare(2, m - d) == bare(b, n - d); d++) to[m - d] = n - d
        alignRest(b, to, i, m - d, j, n - d)
        i = m; j = n
      }
      to[0] = 0; to[size[2] + 1] = size[b] + 1
    }
    function alignRest(b, to, i, lastI, j, lastJ, n) {
      for (; i <= lastI; i++) {
        for (n = j; n <= lastJ && bare(b, n) != bare(2, i); n++) continue
        if (n <= lastJ) { to[i] = n; j = n + 1 }
      }
    }
    function findStray(line, n) {
      for (n = size[3]; n > 0; n--) if (!(n in known) && bare(3, n) == line) { known[n] = 1; return n }
      return 0
    }
    function undo(from, upTo, first, last, n, found, place, isLost) {
      place = -1
      for (n = from; n <= upTo; n++) {
        found = n in now ? now[n] : bare(2, n) == "" ? 0 : findStray(bare(2, n))
        if (found) gone[found] = 1; else isLost = 1
        if (place < 0 && n in now) place = found
      }
      if (isLost && isOnlyOwn) return
      if (place < 0 && !((from - 1) in now) && (upTo + 1) in now) place = now[upTo + 1] - 1
      for (n = from - 1; place < 0; n--) if (n in now) place = now[n]
      for (n = first; n <= last; n++) { back[place, ++backs[place]] = text[1, n]; isLast[place] = n == size[1] }
    }
    function isOpening(n) { return bare(3, n) ~ /^[ \t]*(\[.*\][ \t]*$|[Mm][Aa][Tt][Cc][Hh][ \t])/ }
    function keepOpenings(n, isUsed) {
      for (n = size[3]; n > 0; n--) {
        if (!isOpening(n)) { if (!(n in gone) && !(n in shared) && bare(3, n) !~ /^[ \t]*([#;].*)?$/) isUsed = 1; continue }
        if (isUsed && n in gone && !backs[n]) { delete gone[n]; if (bare(3, n - 1) == "") delete gone[n - 1] }
        isUsed = 0
      }
    }
    function emit(line) { printf "%s%s", hasText ? "\n" : "", line; hasText = 1 }
    BEGIN { f = 1 }
    $0 == "\001" { if (text[f, size[f]] == "") size[f]--; else isOpen[f] = 1; f++; next }
    !size[f] && substr($0, 1, 3) == "\357\273\277" { $0 = substr($0, 4); mark[f] = "\357\273\277" }
    { text[f, ++size[f]] = $0 ""; times[f, bare(f, size[f])]++; at[f, bare(f, size[f])] = size[f] }
    END {
      if (f != 4) exit 2
      align(1, was); align(3, now)
      for (n = 1; n <= size[2]; n++) if (n in now) { known[now[n]] = 1; if (n in was) shared[now[n]] = 1 }
      previous = 0
      for (n = 1; n <= size[2] + 1; n++) if (n in was) { undo(previous + 1, n - 1, was[previous] + 1, was[n] - 1); previous = n }
      keepOpenings()
      printf "%s", mark[3]
      for (n = 0; n <= size[3]; n++) {
        if (n && !(n in gone)) { emit(text[3, n]); lacksBreak = n == size[3] && isOpen[3] }
        for (m = 1; m <= backs[n]; m++) { emit(back[n, m]); lacksBreak = isOpen[1] && isLast[n] }
      }
      if (hasText && !lacksBreak) print ""
    }'
}
