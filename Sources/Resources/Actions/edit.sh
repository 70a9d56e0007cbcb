# Sets and removes lines of a text file. Needs files.sh before it.
#
# In:  reprise_edits   four lines for each edit: `set` or `remove`, `[` and an INI section, an extended regular expression,
#                      and the line. Any but the first may be empty
#
# Every edit sees the file as it was, and none touches a line that another one sets. So a second pass changes nothing.

# shellcheck disable=SC2154 # `_path` and `reprise_…` come from the other files and the engine

# Prints the file $1 with the edits.
reprise_edit() {
  _status=0
  {
    reprise_find_matches "$1"
    echo
    # awk can't hold NUL, or see whether the last line has its line break.
    tr '\000' '\001' < "$1" && printf '\n.\n'
  } | reprise_apply_edits || _status=$?
  case $_status in
    0) return 0 ;;
    3) echo "$_path is binary or UTF-16: \`line\` edits text in UTF-8 or a one-byte encoding" ;;
    4) echo "$_path ends its lines with CR alone: \`line\` needs LF or CRLF" ;;
    5) echo "$_path is not UTF-8, so a line with characters beyond ASCII would mix two encodings" ;;
    6) echo "the value to change in $_path has several lines: \`line\` would leave the others behind" ;;
    7) echo "the name of a section for $_path is empty" ;;
    *) echo "$_path can't be read, or a pattern for it is invalid" ;;
  esac >&2
  exit 65
}

# For each edit with a pattern, prints `eNUMBER` and the matching lines as `grep -n` does. Prints `!` on an error.
reprise_find_matches() {
  _edits=$reprise_edits$_newline _count=0
  while [ -n "$_edits" ]; do
    _count=$((_count + 1))
    _edits=${_edits#*"$_newline"*"$_newline"}
    _pattern=${_edits%%"$_newline"*}
    _edits=${_edits#*"$_newline"*"$_newline"}
    if [ -z "$_pattern" ]; then continue; fi
    echo "e$_count"
    LC_ALL=C awk 'NR == 1 && substr($0, 1, 3) == "\357\273\277" { $0 = substr($0, 4) } { sub(/\r$/, ""); print }' < "$1" |
      LC_ALL=C grep -anE -e "$_pattern" || [ $? -eq 1 ] || echo '!'
  done
}

reprise_apply_edits() {
  reprise_edits=$reprise_edits LC_ALL=C awk '
    function trim(text) { sub(/^[ \t]+/, "", text); sub(/[ \t]+$/, "", text); return text }
    function key(text) { sub(/=.*/, "", text); return trim(text) }
    function covers(e, n) { return section[e] == "" || within[n] == section[e] && !(n in header) }
    function fits(e, n) {
      if (!covers(e, n) || n in taken) return 0
      if (text[n] == line[e] && (verb[e] == "set" || line[e] != "")) return 1
      if (n in wanted) return 0
      if (pattern[e] != "") return ((e, n) in matches)
      return section[e] != "" && line[e] != "" && (verb[e] == "set" || !index(line[e], "=")) && key(text[n]) == key(line[e])
    }
    function load(n, name, rest) {
      if (text[count--] != ".") exit 2
      if (substr(text[1], 1, 3) == "\357\273\277") { mark = "\357\273\277"; text[1] = substr(text[1], 4) }
      if (substr(text[1], 1, 2) == "\377\376" || substr(text[1], 1, 2) == "\376\377") exit 3
      if (count == 1 && index(text[1], "\r")) exit 4
      for (n = 1; n <= count; n++) {
        if (index(text[n], "\001")) exit 3
        ending[n] = n == count ? "" : sub(/\r$/, "", text[n]) ? "\r\n" : "\n"
        match(text[n], /^[ \t]*/); indent = RLENGTH
        isComment = text[n] ~ /^[ \t]*([#;].*)?$/
        if (!isComment && owner && indent > ownerIndent && (!index(text[n], "=") || text[owner] ~ /=[ \t]*$/)) {
          spans[owner] = 1
        } else if (!isComment && text[n] !~ /^[ \t]*\[.*\][ \t]*([#;].*)?$/) {
          owner = index(text[n], "=") ? n : 0; ownerIndent = indent
        } else if (!isComment) {
          owner = 0
          name = text[n]; sub(/^[ \t]*\[/, "", name); sub(/\][ \t]*([#;].*)?$/, "", name); name = trim(name); header[n] = 1
        }
        within[n] = name ""
        if (!isComment) last[name] = n
        rest = text[n]
        if (isWide) gsub("[\302-\337][\200-\277]|[\340-\357][\200-\277][\200-\277]|[\360-\364][\200-\277][\200-\277][\200-\277]", "", rest)
        if (isWide && rest ~ "[\200-\377]") exit 5
      }
      eol = count > 1 ? ending[1] : "\n"
      if (text[count] == "") count--
    }
    function set(e, n) {
      for (n = count; n > 0 && !fits(e, n); n--) continue
      if (n > 0) {
        if (section[e] != "" && n in spans && text[n] != line[e]) exit 6
        taken[n] = 1
        if (text[n] != line[e] && ending[n] == "") ending[n] = eol
        text[n] = line[e]
      } else if ((section[e], line[e]) in done) return
      else if (section[e] == "") added[count + 1] = added[count + 1] line[e] eol
      else if (section[e] in last) added[last[section[e]]] = added[last[section[e]]] line[e] eol
      else {
        if (!(section[e] in fresh)) order[++sections] = section[e]
        fresh[section[e]] = fresh[section[e]] line[e] eol
      }
    }
    function emit(more) {
      if (more == "") return
      printf "%s%s", isOpen ? eol : "", more
      isOpen = more !~ /\n$/; isBlank = more == eol; hasText = 1
    }
    isBody { text[++count] = $0 ""; next }
    $0 == "" { isBody = 1; next }
    $0 == "!" { isBroken = 1; next }
    /^e/ { current = substr($0, 2) + 0; next }
    { matches[current, $0 + 0] = 1 }
    END {
      if (isBroken) exit 2
      edits = split(ENVIRON["reprise_edits"] "\n", part, "\n") / 4
      for (e = 1; e <= edits; e++) {
        verb[e] = part[4 * e - 3]; section[e] = substr(part[4 * e - 2], 2) ""; pattern[e] = part[4 * e - 1] ""; line[e] = part[4 * e] ""
        if (part[4 * e - 2] == "[") exit 7
        if (verb[e] == "set" && (section[e] line[e]) ~ "[\200-\377]") isWide = 1
      }
      load()
      for (e = 1; e <= edits; e++) for (n = 1; n <= count && verb[e] == "set"; n++) if (covers(e, n) && text[n] == line[e]) wanted[n] = 1
      for (e = 1; e <= edits; e++) if (verb[e] == "set") { set(e); done[section[e], line[e]] = 1 }
      for (e = 1; e <= edits; e++) for (n = 1; n <= count && verb[e] == "remove"; n++) if (!(n in wanted) && fits(e, n)) gone[n] = e
      for (n in gone) if (section[gone[n]] != "" && n in spans) exit 6
      printf "%s", mark
      for (n = 1; n <= count + 1; n++) {
        if (n <= count && !(n in gone)) emit(text[n] ending[n])
        emit(added[n])
      }
      for (n = 1; n <= sections; n++) emit((hasText && !isBlank ? eol : "") "[" order[n] "]" eol fresh[order[n]])
    }'
}
