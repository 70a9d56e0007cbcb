# Takes the lines of a `line` edit back from a version of the file that others have changed since: people, or hosts that share
# the file but not its history. Needs files.sh, inode.sh, history.sh, edit.sh and undo.sh.
#
# In:  reprise_siblings   after a decision: what `cksum` prints for each line that the step has set on another host
#
# It works on copies in the directory `merge` of the record _kept:
#      old, new   the file before and after the edit
#      found      the version to take the lines from, which `result` then holds without them
#      edited     `found`, in which the step's lines that were gone are set again
#      lost       those lines, each after the line that opens its block
#      heard      the note of earlier rollbacks (undo.sh), and
#      told       what this one adds to it. An entry has two lines: `<` or `>` with a missing line, and then the line that has come back
#                 below or above it; or `+` with the line that opens a block for the lines of others, and then `blank` if an empty
#                 line was added with that

# shellcheck disable=SC2154,SC2034,SC2030,SC2031 # variables are shared with the other files

# Whether the record _kept is a line edit whose lines can be taken back from the file as it is now.
reprise_can_merge() {
  [ -e "$_kept/edits" ] && [ "$_now" != 'no file' ] || return 1
  _merge=$_kept/merge
  rm -rf -- "$_merge"
  reprise_make_private "$_merge"
  if [ -e "$_kept/had" ]; then cat -- "$_kept/was/$_name"; fi > "$_merge/old" || return 1
  if ! { cat -- "$_kept/edited" > "$_merge/new" 2> /dev/null && reprise_is_new_left; }; then
    reprise_read_edits "$_kept"
    # An earlier release may have put a line elsewhere.
    reprise_try_edits "$reprise_edits" "$_merge/old" > "$_merge/new" && reprise_is_new_left || return 1
  fi
  reprise_merge "$_file"
}

# Whether the step has left the file as `new` is. Sets _left_state.
reprise_is_new_left() {
  reprise_digest_file "$_merge/new"
  _left_state=$(grep -e "^$_digest " -- "$_kept/left") || return 1
  _left_state=${_left_state##*"$_newline"}
}

# Prints the file $2 with the edits $1, of which there may be none.
reprise_try_edits() (
  reprise_edits=$1 _is_repeat=yes
  if [ -n "$1" ]; then reprise_edit "$2"; else cat -- "$2"; fi
) 2> /dev/null

# Makes `result` from the version $1. A line of the step that is gone is set again first, so that the old line replaces the value
# that stands in for it.
reprise_merge() {
  rm -rf -- "$_merge/found"
  cp -a -- "$1" "$_merge/found" && [ ! -L "$_merge/found" ] && [ -f "$_merge/found" ] || return 1
  # In this order, since another host may be replacing first the note and then the file.
  reprise_hear_note
  cat -- "$_merge/found" > "$_merge/edited" && reprise_take_back "$_merge/found" '' || return 1
  if [ ! -s "$_merge/lost" ] || reprise_is_taken_back; then return 0; fi
  reprise_try_edits "$(reprise_list_lost_edits)" "$_merge/found" > "$_merge/edited" || cat -- "$_merge/found" > "$_merge/edited" || return 1
  if reprise_has_replaced_sibling; then reprise_take_back "$_merge/found" only-own; else reprise_take_back "$_merge/edited" anywhere; fi
}

# Makes `heard`. The note counts only if it has the file's owner: its text is passed on with the file's permissions.
reprise_hear_note() {
  reprise_name_note
  rm -rf -- "$_merge/heard"
  if [ -f "$_parent/$_note_name" ] && cp -a -- "$_parent/$_note_name" "$_merge/heard" && [ ! -L "$_merge/heard" ] &&
    [ -f "$_merge/heard" ] && [ "$(stat -c %u -- "$_merge/heard")" = "$(stat -c %u -- "$_merge/found")" ]; then return 0; fi
  rm -rf -- "$_merge/heard"
  : > "$_merge/heard"
}

# An interrupted action or rollback may not have left the step's lines in the file.
reprise_is_taken_back() { [ -z "${reprise_done-}" ] && reprise_is_alike "$_merge/result" "$_merge/found"; }

# Prints the edits that set a line of `lost`, and before them the `Match` line on which their place depends.
reprise_list_lost_edits() {
  LC_ALL=C awk 'function trim(text) { sub(/^[ \t]+/, "", text); sub(/[ \t]+$/, "", text); return text }
    function name(text) { sub(/^[ \t]*\[/, "", text); sub(/\][ \t]*([#;].*)?$/, "", text); return tolower(trim(text)) }
    FILENAME == ARGV[1] { if (FNR % 2) block = name($0); else lost["", trim($0)] = lost[block, trim($0)] = 1; next }
    { part[FNR % 4] = $0 }
    FNR % 4 || part[1] !~ /^set/ { next }
    { edit = part[1] "\n" part[2] "\n" part[3] "\n" $0 "\n" }
    (name(part[2]), trim($0)) in lost { printf "%s%s", opening, edit; opening = ""; next }
    tolower($0) ~ /^[ \t]*match[ \t]/ { opening = "set\n\n\n" $0 "\n" }' "$_merge/lost" "$_kept/edits"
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

# Whether nobody has changed the lines that the record _kept and the later ones have set, or the places of those it has removed.
reprise_has_own_lines() {
  reprise_may_restore_rights || return 1
  if reprise_is_taken_back; then
    # An `apply` may have rewritten them before it failed.
    [ ! -s "$_merge/lost" ] || [ -z "${reprise_idle-}" ] || ! (reprise_read_clock && reprise_is_of_run Y "$_path")
    return
  fi
  [ -z "$_is_in_doubt" ] || return 1
  if reprise_are_independent "$_later"; then
    reprise_is_alike "$_merge/edited" "$_merge/found"
  else
    reprise_try_records "$_later" edited && reprise_is_alike "$_merge/edited.again" "$_merge/found"
  fi
}

# Makes $2.again from the copy $2, with the edits of the records $1.
reprise_try_records() {
  cat -- "$_merge/$2" > "$_merge/$2.again" || return 1
  for _tried in $1; do
    reprise_read_edits "${_kept%/*}/$_tried"
    reprise_try_edits "$reprise_edits" "$_merge/$2.again" > "$_merge/next" || return 1
    mv -f -- "$_merge/next" "$_merge/$2.again"
  done
}

# Whether the edits of the records $1 do the same to `result` as to `found`. Repeating them would then only hit lines of others.
reprise_are_independent() {
  [ -n "$1" ] || return 0
  reprise_try_records "$1" found && reprise_try_records "$1" result &&
    reprise_is_alike "$_merge/found" "$_merge/found.again" "$_merge/result.again" "$_merge/result"
}

# Whether the files $1 and $3 together have the same lines as $2 and $4, in any order. The last two may be left out.
reprise_is_alike() {
  LC_ALL=C awk 'FNR == 1 && substr($0, 1, 3) == "\357\273\277" { $0 = substr($0, 4) }
    { sub(/\r$/, ""); times[$0] += FILENAME == ARGV[1] || FILENAME == ARGV[3] ? 1 : -1 }
    END { for (line in times) if (times[line]) exit 1 }' "$@"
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
  _repeat=reprise_repeat_edits
  if reprise_are_independent "$2"; then _repeat=reprise_repeat_rights; fi
  for _repeated in $2; do "$_repeat" "${_kept%/*}/$_repeated"; done
}

# Makes `result` from the file $1, without the lines that `new` has added to `old`, and with those that it has removed. Writes `lost`,
# and sets _is_in_doubt unless every line has a certain place. If $2 is `only-own`, a replaced line comes back only for the step's
# own. If it is `anywhere`, a line of the step also goes from another block.
#
# In the awk program, the files are 1 (old), 2 (new) and 3. A block is a section or a `Match` block.
#   id          a line with the one that opens its block: the same text in another block is another line
#   align       sets to[n] to the line of the file b that is the line n of `new`. It goes by lines that are unique in both
#   isOpening   whether the line begins a block
#   undo        takes back one change: the lines from..upTo of `new` have replaced first..last of `old`
#               A block that comes back goes below the lines of others, so that it does not take them in
#   findGap     sets top and bottom to the known lines around the change from..upTo
#   narrowGap   moves them to the lines between which the note puts the line n of `old`
#   hasStranger whether the gap holds a line of others, which may belong above or below the removed lines
#   isPerHost   whether an edit removes a line by the host's name, and strangers may be the new lines of other hosts. After the
#               comparison they count as such, since restoring the whole file would remove them
#   tellOrder   notes on which side of the line n of `old` the missing lines stand, going from the line m of `new`. Their hosts have
#               never seen it, if it was removed before them
#   settleOpenings  keeps and notes a block that others use, and removes a noted one that nobody uses any more
#   putBack     puts the lines first..last of `old` after the line `place`, or else into their own block
reprise_take_back() {
  _is_in_doubt='' _verdict=0
  _later_edits=$(for _edit in $_later; do cat -- "${_kept%/*}/$_edit/edits"; done)
  : > "$_merge/lost"
  : > "$_merge/told"
  for _version in "$_merge/old" "$_merge/new" "$1"; do
    cat -- "$_version" && printf '\n\001\n'
  done | _kept=$_kept _later_edits=$_later_edits _host=${host-} LC_ALL=C awk -v mode="$2" -v isComparing="${_is_comparing:+1}" '
    function bare(f, n, line) { line = text[f, n]; sub(/\r$/, "", line); return line "" }
    function id(f, n) { return block[f, n] "\n" bare(f, n) }
    function isUnique(b, line) { return line !~ /\n$/ && times[2, line] == 1 && times[b, line] == 1 }
    function align(b, to, i, j, d, line, m, n) {
      for (i = j = 1; i <= size[2] && j <= size[b];) {
        if (id(2, i) == id(b, j)) { to[i++] = j++; continue }
        m = size[2] + 1; n = size[b] + 1
        for (d = 0; i + d <= size[2] && d < m - i + n - j; d++) {
          line = id(2, i + d)
          if (isUnique(b, line) && at[b, line] >= j && i + d + at[b, line] < m + n) { m = i + d; n = at[b, line] }
        }
        for (d = 1; m - d >= i && n - d >= j && id(2, m - d) == id(b, n - d); d++) to[m - d] = n - d
        alignRest(b, to, i, m - d, j, n - d)
        i = m; j = n
      }
      to[0] = 0; to[size[2] + 1] = size[b] + 1
    }
    function alignRest(b, to, i, lastI, j, lastJ, n) {
      for (; i <= lastI; i++) {
        for (n = j; n <= lastJ && id(b, n) != id(2, i); n++) continue
        if (n <= lastJ) { to[i] = n; j = n + 1 }
      }
    }
    function findStray(f, m, isAnywhere, n) {
      for (n = size[3]; n > 0 && bare(f, m) != ""; n--) {
        if (!(n in known) && (isAnywhere ? bare(3, n) == bare(f, m) : id(3, n) == id(f, m))) { known[n] = 1; return n }
      }
      return 0
    }
    function undo(from, upTo, first, last, n, found, place, isLost, start, moved) {
      place = -1
      for (n = from; n <= upTo; n++) {
        found = n in now ? now[n] : findStray(2, n)
        if (!found && bare(2, n) != "") {
          isLost = isInDoubt = 1
          print block[2, n] "\n" bare(2, n) > (ENVIRON["_kept"] "/merge/lost")
          if (mode == "anywhere") found = findStray(2, n, 1)
        }
        if (found) gone[found] = 1
        if (place < 0 && n in now) place = found
      }
      if (first > last || isLost && mode == "only-own") return
      if (place < 0 && !((from - 1) in now) && (upTo + 1) in now) place = now[upTo + 1] - 1
      for (n = from - 1; place < 0; n--) if (n in now) place = now[n]
      if (from > upTo && block[1, last] != block[1, first - 1] "") {
        while (place < size[3] && !((place + 1) in known) && !isOpening(3, place + 1)) place++
      }
      findGap(from, upTo)
      for (start = n = first; n <= last; n++) {
        narrowGap(n)
        if (from > upTo && hasStranger(isOpening(1, first)) && !isPerHost()) isInDoubt = 1
        moved = place < top ? top : place < bottom ? place : bottom - 1
        if (moved != place) { putBack(place, start, n - 1); start = n; place = moved }
        if (from > upTo || isRemoving) { tellOrder("<", n, from - 1, -1); tellOrder(">", n, upTo + 1, 1) }
      }
      putBack(place, start, last)
    }
    function findGap(from, upTo) {
      for (from--; !(from in now); from--) continue
      for (upTo++; !(upTo in now); upTo++) continue
      top = now[from]; gapEnd = now[upTo]
    }
    function narrowGap(n, m) {
      for (m = top + 1; m < gapEnd; m++) if ((">" bare(1, n), bare(3, m)) in heard) top = m
      for (bottom = top + 1; bottom < gapEnd && !(("<" bare(1, n), bare(3, bottom)) in heard); bottom++) continue
    }
    function tellOrder(side, n, m, step) {
      for (; !(m in now); m += step) if (m in was && bare(2, m) != "") order[++orders] = side bare(2, m) "\n" bare(1, n)
    }
    function hasStranger(isAcrossBlocks, n) {
      for (n = top + 1; n < bottom && (isAcrossBlocks || !isOpening(3, n)); n++) {
        if (!(n in known) && !isComment(n) && !index("\n" ENVIRON["_later_edits"] "\n", "\n" bare(3, n) "\n")) return 1
      }
      return 0
    }
    function words(line) { gsub(/[^A-Za-z0-9]+/, " ", line); return " " line " " }
    function isPerHost() { return isNamed && (isAdding || ENVIRON["_later_edits"] != "" || !isComparing) }
    function readEdits(file, n, line, verb) {
      while ((getline line < file) > 0) {
        if (++n % 4 == 1) { verb = line; if (verb == "remove") isRemoving = 1; else isAdding = 1 }
        else if (verb == "remove" && ENVIRON["_host"] != "" && index(words(line), words(ENVIRON["_host"]))) isNamed = 1
      }
    }
    function readNote(file, first, second) { while ((getline first < file) > 0 && (getline second < file) > 0) heard[first, second] = 1 }
    function tell(entry) { print entry > (ENVIRON["_kept"] "/merge/told") }
    function blockAfter(n) {
      while (n > 0 && (!isOpening(3, n) || n in gone)) n--
      return block[3, n] ""
    }
    function putBack(place, first, last, n, inside, opening) {
      inside = blockAfter(place)
      for (n = first; n <= last; n++) {
        if (findStray(1, n)) { isInDoubt = 1; continue }
        if (!isOpening(1, n) && block[1, n] != inside) {
          isInDoubt = 1
          opening = block[1, n] "\n" block[1, n]
          place = block[1, n] == "" ? 0 : times[3, opening] ? at[3, opening] : size[3] + 1
          if (place > size[3] && reopened != opening) back[place, ++backs[place]] = text[1, at[1, reopened = opening]]
        }
        inside = block[1, n]
        back[place, ++backs[place]] = text[1, n]; isLast[place] = n == size[1]
      }
    }
    function isOpening(f, n) { return bare(f, n) ~ /^[ \t]*(\[.*\][ \t]*([#;].*)?$|[Mm][Aa][Tt][Cc][Hh][ \t])/ }
    function isComment(n) { return bare(3, n) ~ /^[ \t]*([#;].*)?$/ }
    function settleOpenings(n, isUsed, isEmpty, hasBlank) {
      isEmpty = 1
      for (n = size[3]; n > 0; n--) {
        if (backs[n]) isEmpty = 0
        if (!isOpening(3, n)) {
          if (!(n in gone) && !isComment(n)) { isEmpty = 0; if (!(n in shared)) isUsed = 1 }
          continue
        }
        hasBlank = bare(3, n - 1) == ""
        if (isUsed && n in gone && !backs[n]) {
          tell("+" bare(3, n) "\n" (hasBlank && (n - 1) in gone ? "blank" : ""))
          delete gone[n]; if (hasBlank) delete gone[n - 1]
        } else if (isEmpty && ("+" bare(3, n), "blank") in heard) { gone[n] = 1; if (hasBlank) gone[n - 1] = 1 }
        else if (isEmpty && ("+" bare(3, n), "") in heard) gone[n] = 1
        isUsed = 0; isEmpty = 1
      }
    }
    function emit(line) { printf "%s%s", hasText ? "\n" : "", line; hasText = 1 }
    BEGIN { f = 1 }
    $0 == "\001" { if (text[f, size[f]] == "") size[f]--; else isOpen[f] = 1; f++; next }
    !size[f] && substr($0, 1, 3) == "\357\273\277" { $0 = substr($0, 4); mark[f] = "\357\273\277" }
    {
      n = ++size[f]; text[f, n] = $0 ""
      block[f, n] = isOpening(f, n) ? bare(f, n) : block[f, n - 1] ""
      times[f, id(f, n)]++; at[f, id(f, n)] = n
    }
    END {
      if (f != 4) exit 2
      readEdits(ENVIRON["_kept"] "/edits"); readNote(ENVIRON["_kept"] "/merge/heard")
      align(1, was); align(3, now)
      for (n = 1; n <= size[2]; n++) if (n in now) { known[now[n]] = 1; if (n in was) shared[now[n]] = 1 }
      previous = 0
      for (n = 1; n <= size[2] + 1; n++) if (n in was) { undo(previous + 1, n - 1, was[previous] + 1, was[n] - 1); previous = n }
      settleOpenings()
      for (n = 1; n <= orders && !isInDoubt; n++) tell(order[n])
      printf "%s", mark[3]
      for (n = 0; n <= size[3] + 1; n++) {
        if (n && n <= size[3] && !(n in gone)) { emit(text[3, n]); lacksBreak = n == size[3] && isOpen[3] }
        for (m = 1; m <= backs[n]; m++) { emit(back[n, m]); lacksBreak = isOpen[1] && isLast[n] }
      }
      if (hasText && !lacksBreak) print ""
      if (isInDoubt) exit 3
    }' > "$_merge/result" || _verdict=$?
  if [ "$_verdict" -eq 3 ]; then _is_in_doubt=yes; else return "$_verdict"; fi
}
