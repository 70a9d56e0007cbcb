# Sets and removes lines of a text file. Needs files.sh, sshd.sh and hba.sh before it.
#
# In:  reprise_edits   four lines for each edit: `set` or `remove`, `[` and an INI section, an extended regular expression,
#                      and the line. Any but the first may be empty. After `set`, a blank and another expression name the line
#                      above which it must stand
#      _is_repeat      not empty if a rollback repeats the edits, which other files must not prevent
#
# Every edit sees the file as it was, and none touches a line that another one sets. So a second pass changes nothing.
#
# INI dialects differ in how a value continues and in which spellings of a key are the same. The file's name tells some
# of them. Where an edit depends on the dialect and that is not known, the edit is refused.

# shellcheck disable=SC2154 # `_path` and `reprise_…` come from the other files and the engine

# Prints the file $1 with the edits.
reprise_edit() {
  _status=0
  {
    reprise_find_matches "$1"
    reprise_list_sshd_context "$1"
    echo
    # awk can't hold NUL, or see whether the last line has its line break.
    tr '\000' '\001' < "$1" && printf '\n.\n'
  } | reprise_apply_edits || _status=$?
  case $_status in
    0) return 0 ;;
    3) echo "$_path is binary or UTF-16: \`line\` edits text in UTF-8 or a one-byte encoding" ;;
    4) echo "$_path ends its lines with CR alone: \`line\` needs LF or CRLF" ;;
    5) echo "$_path is not UTF-8, so a line with characters beyond ASCII would mix two encodings" ;;
    6) echo "the value to change in $_path may have several lines: name the next one too, with \`line\` to keep it or \`no line\` to remove it" ;;
    7) echo "the name of a section for $_path is empty" ;;
    8) echo "$_path has the key in another spelling, which may be the same key: use that spelling, or \`matching\`" ;;
    9) echo "the key in $_path is indented below an empty value, and may be part of that: use \`matching\`" ;;
    10) echo "no line of $_path matches the pattern of \`before\`" ;;
    11) echo "$_path has this setting only in a Match block: indent the line to edit it there, or move it above the blocks" ;;
    12) ;;
    13) echo "the rule would not take effect in $_path, since an earlier one decides its connections otherwise: add \`before\`" ;;
    *) echo "$_path can't be read, or a pattern for it is invalid" ;;
  esac >&2
  exit 65
}

# For each pattern of an edit, prints `eNUMBER` and the matching lines as `grep -n` does. The number is negative for the
# pattern of `before`. Prints `!` on an error.
reprise_find_matches() {
  _edits=$reprise_edits$_newline _count=0
  while [ -n "$_edits" ]; do
    _count=$((_count + 1))
    _pattern=${_edits%%"$_newline"*}
    case $_pattern in 'set '*) reprise_match "-$_count" "${_pattern#set }" "$1" ;; esac
    _edits=${_edits#*"$_newline"*"$_newline"}
    reprise_match "$_count" "${_edits%%"$_newline"*}" "$1"
    _edits=${_edits#*"$_newline"*"$_newline"}
  done
}

# reprise_match NUMBER PATTERN FILE
reprise_match() {
  [ -n "$2" ] || return 0
  echo "e$1"
  LC_ALL=C awk 'NR == 1 && substr($0, 1, 3) == "\357\273\277" { $0 = substr($0, 4) } { sub(/\r$/, ""); print }' < "$3" |
    LC_ALL=C grep -anE -e "$2" || [ $? -eq 1 ] || echo '!'
}

# In the awk program:
#   head[n]       the line whose value the line n continues
#   doubt[n]      the line that continues the value of n in some dialects only
#   escaped[n]    the line before n ends with a backslash. In a file that may not be INI, nothing else continues a line
#   nested[n]     the line n is indented below a key without a value
#   added[n]      the new lines after the line n. They begin with an empty one if n ends with a backslash
#   placeBefore   the line to replace, or -1 once it has added the line and removed it from further down
#   placed[n]     the line n is set by an edit with `before`. It is no anchor, or two such lines would keep changing places
#   mayBeKey      whether a line that is indented below the line `first` could also be a key or a flag of its own
#   isOpenValue   whether the value that starts in the line `first` lacks a closing bracket or quote before the line n
#   dropRest      removes the lines that continue the line n, but for those that an edit sets
#   indentation   what a new line must keep, so that an indented line after it does not become its continuation
reprise_apply_edits() {
  case $_path in
    */sshd_config | */sshd_config.d/*.conf) _dialect=sshd ;;
    */systemd/* | *.service | *.socket | *.timer | *.mount | *.target | *.network) _dialect=systemd ;;
    */openssl*.cnf | */ssl/*.cnf | */pki/*.cnf) _dialect= ;;
    *.cnf) _dialect=mysql ;;
    */smb.conf | *gitconfig | */.git/config) _dialect=caseless ;;
    *) _dialect= ;;
  esac
  case $_path in *.ini | *.cfg) _is_ini=1 ;; *) _is_ini=0 ;; esac
  reprise_define_sshd_rules
  reprise_define_access_rules
  reprise_edits=$reprise_edits _path=$_path LC_ALL=C awk -v dialect="$_dialect" -v isIni="$_is_ini" -v isRepeat="${_is_repeat-}" "$_sshd_rules$_access_rules"'
    function trim(text) { sub(/^[ \t]+/, "", text); sub(/[ \t]+$/, "", text); return text }
    function withoutTail(text) { sub("([ \t\r]|\302\240)+$", "", text); return text "" }
    function hasKey(text) { return index(text, "=") || dialect == "" && text ~ /:[ \t]|:$/ }
    function key(text) {
      if (dialect == "" && text ~ /^[ \t]*[-A-Za-z0-9_.]+:[ \t]/) sub(/:.*/, "", text)
      else if (!sub(/=.*/, "", text) && dialect == "") sub(/:([ \t].*)?$/, "", text)
      if (dialect == "mysql") sub(/[ \t]#.*/, "", text)
      text = trim(text)
      if (dialect == "mysql") { gsub(/-/, "_", text); sub(/^loose_/, "", text) }
      if (dialect == "caseless") gsub(/[ \t]/, "", text)
      return dialect == "mysql" || dialect == "caseless" ? tolower(text) : text
    }
    function loosely(text) { gsub(/[ \t"]/, "", text); gsub(/-/, "_", text); return tolower(text) }
    function resembles(text, name, before) {
      before = text; sub(/[=:].*/, "", before)
      return text ~ /[=:]/ && (loosely(key(text)) == loosely(name) || loosely(before) == loosely(name))
    }
    function mayBeKey(text, first) {
      if (text ~ /^[ \t]*[A-Za-z0-9_][-A-Za-z0-9_.]*[ \t]*$/) return first !~ /[=:][ \t]*$/
      gsub(/\[[^]]*\]/, "", text)
      return hasKey(text) && text !~ /^[ \t]*-/
    }
    function folded(name, quote) {
      quote = index(name "\"", "\"")
      return dialect == "mysql" || dialect == "caseless" ? tolower(substr(name, 1, quote)) substr(name, quote + 1) : name
    }
    function covers(e, n) { return (e in global) ? n < firstMatch : isInSection(e, n) }
    function isInSection(e, n) {
      return section[e] == "" || folded(within[n]) == folded(section[e]) && !(n in header)
    }
    function placeBefore(e, anchor, n) {
      for (anchor = 1; anchor <= count && !((-e, anchor) in matches && isInSection(e, anchor) && !fits(e, anchor) && !(anchor in placed)); anchor++) continue
      for (n = anchor - 1; n > 0 && !fits(e, n); n--) continue
      if (n) return n
      if (anchor > count && count) exit 10
      for (n = anchor + 1; n <= count; n++) if (fits(e, n) && !isBare(n)) gone[n] = e
      if (!((section[e], line[e]) in done)) added[anchor - 1] = added[anchor - 1] line[e] eol
      return -1
    }
    function isByKey(e) {
      return section[e] != "" && pattern[e] == "" && line[e] != "" && (verb[e] == "set" || !hasKey(line[e]))
    }
    function fits(e, n) {
      if (!covers(e, n) || n in taken || n in head && isByKey(e) && line[e] !~ /^[ \t]/ && hasKey(line[e])) return 0
      if (text[n] == line[e] && (verb[e] == "set" || line[e] != "")) return 1
      if (n in wanted) return 0
      if (verb[e] == "remove" && line[e] != "" && withoutTail(text[n]) == line[e]) return 1
      if (pattern[e] != "") return ((e, n) in matches)
      return isByKey(e) && !(n in head) && key(text[n]) == key(line[e])
    }
    function join(n, isHeader, isDeeper) {
      isDeeper = indent[n] > indent[owner]
      if (isEscaped) {
        escaped[n] = 1
        if (dialect == "systemd" || dialect == "caseless" || isDeeper) head[n] = owner
        else doubt[owner] = n
      } else if (owner && isDeeper && dialect == "" && within[owner] != "" && hasKey(text[owner])) {
        if (!mayBeKey(text[n], text[owner])) head[n] = owner
        else if (!(owner in doubt)) doubt[owner] = n
      } else if (owner && !isHeader && !hasKey(text[n]) && isOpenValue(owner, n)) doubt[owner] = n
    }
    function isOpenValue(first, n, all) {
      if (dialect != "" || within[first] == "") return 0
      while (first < n) all = all text[first++]
      return gsub(/[[{]/, "", all) > gsub(/[]}]/, "", all) || gsub(/"/, "", all) % 2
    }
    function isBare(n) { return text[n] ~ /^[ \t]*([#;].*)?$/ }
    function dropRest(n, isInIni, m) {
      for (m = n + 1; m <= count && (m in head && (isInIni || m in escaped) || isBare(m)); m++) {
        if (m in head && !(m in wanted) && !(m in taken)) gone[m] = 1
      }
    }
    function requireOneValue(n, isInIni, m) {
      if (!(n in doubt) || n in escaped || !isInIni && !(doubt[n] in escaped)) return
      for (m = doubt[n]; m in gone && m <= count;) {
        for (m++; m <= count && (m in head || isBare(m)); m++) continue
        if (m > count || !(m in escaped) && indent[m] <= indent[n]) return
      }
      if (!(m in wanted) && !(m in taken)) exit 6
    }
    function requireOwnKey(e, n) {
      if (n in nested && isByKey(e) && line[e] !~ /^[ \t]/) exit 9
    }
    function requireOneSpelling(e, n, name) {
      if (dialect != "" || !isByKey(e)) return
      name = key(line[e])
      if (verb[e] == "set" && !hasKey(line[e]) && line[e] ~ /^[ \t]*[A-Za-z][-A-Za-z0-9_.]*:[^:\057]+$/) sub(/:.*/, "", name)
      for (n = setAt[e] + 1; n <= count; n++) {
        if (n in head || n in header || n in wanted || n in taken || n in gone || text[n] ~ /^[ \t]*[#;]/) continue
        if (verb[e] == "set" ? !covers(e, n) || !hasKey(line[e]) && name == key(line[e]) : tolower(within[n]) != tolower(section[e])) continue
        if (resembles(text[n], name) && (key(text[n]) != key(line[e]) || !covers(e, n))) exit 8
      }
    }
    function indentation(n, m) {
      for (m = n + 1; m <= count && (m in head || isBare(m)); m++) continue
      return dialect == "" && m <= count && indent[m] > 0 ? substr(text[n], 1, indent[n]) : ""
    }
    function load(n, name, rest, isHeader) {
      if (text[count--] != ".") exit 2
      if (substr(text[1], 1, 3) == "\357\273\277") { mark = "\357\273\277"; text[1] = substr(text[1], 4) }
      if (substr(text[1], 1, 2) == "\377\376" || substr(text[1], 1, 2) == "\376\377") exit 3
      if (count == 1 && index(text[1], "\r")) exit 4
      for (n = 1; n <= count; n++) {
        if (index(text[n], "\001")) exit 3
        ending[n] = n == count ? "" : sub(/\r$/, "", text[n]) ? "\r\n" : "\n"
        match(text[n], /^[ \t]*/); indent[n] = RLENGTH
        isComment = isBare(n)
        isHeader = text[n] ~ /^[ \t]*\[.*\][ \t]*([#;].*)?$/
        if (!isComment) join(n, isHeader)
        if (!isComment && empty && indent[n] > indent[empty]) nested[n] = 1
        else if (!isComment) empty = dialect == "" && text[n] ~ /[=:][ \t]*$/ ? n : 0
        if (!isComment || text[n] ~ /^[ \t]*$/) isEscaped = text[n] ~ /(^|[^\\])(\\\\)*\\$/
        if (!isComment && !(n in head)) owner = isHeader ? 0 : n
        if (isHeader && !(n in head)) {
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
    function set(e, n, new) {
      for (n = count; n > 0 && !fits(e, n); n--) continue
      if (e in anchored) { if ((n = placeBefore(e)) < 0) return }
      else if (e in global && (n = placeGlobal(e, n)) < 0) return
      if (n > 0) {
        requireOwnKey(e, n)
        taken[n] = e; setAt[e] = n
        new = (isByKey(e) && line[e] !~ /^[ \t]/ ? indentation(n) : "") line[e]
        if (text[n] != new && ending[n] == "") ending[n] = eol
        if (!(n in head) && new !~ /\\$/ && (text[n] != new || isByKey(e) && new !~ /[=:][ \t]*$/)) replaced[n] = text[n] != new
        text[n] = new
      } else if ((section[e], line[e]) in done) return
      else if (section[e] == "") added[count + 1] = added[count + 1] line[e] eol
      else if (section[e] in last) {
        n = last[section[e]]
        if (added[n] == "" && (dialect == "systemd" || dialect == "caseless") && text[n] ~ /\\$/ && !(n in taken)) added[n] = eol
        added[n] = added[n] line[e] eol
      } else {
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
        if (verb[e] ~ /^set /) { verb[e] = "set"; anchored[e] = 1 }
        if (verb[e] == "set" && (section[e] line[e]) ~ "[\200-\377]") isWide = 1
      }
      load()
      if (dialect == "sshd") findGlobals()
      for (e = 1; e <= edits; e++) for (n = 1; n <= count && verb[e] == "set"; n++) if (covers(e, n) && text[n] == line[e]) { wanted[n] = 1; if (e in anchored) placed[n] = 1 }
      for (e = 1; e <= edits; e++) if (verb[e] == "set") { set(e); done[section[e], line[e]] = 1 }
      for (e = 1; e <= edits; e++) for (n = 1; n <= count && verb[e] == "remove"; n++) if (!(n in wanted) && fits(e, n)) { requireOwnKey(e, n); gone[n] = e }
      for (e = 1; e <= edits; e++) if (e in global) dropOtherValues(e)
      for (n = 1; n <= count; n++) {
        if (n in head || !(n in gone || n in replaced)) continue
        isInIni = isIni || section[n in gone ? gone[n] : taken[n]] != ""
        if (n in gone || replaced[n]) requireOneValue(n, isInIni)
        dropRest(n, isInIni)
      }
      for (e = 1; e <= edits; e++) requireOneSpelling(e)
      for (e = 1; e <= edits && isRepeat == ""; e++) if (e in global) requireEffect(e)
      if (ENVIRON["_path"] ~ "/pg_hba[.]conf$" && isRepeat == "") {
        for (n = 0; n <= count + 1; n++) result = result (n && n <= count && !(n in gone) ? text[n] "\n" : "") added[n]
        for (e = 1; e <= edits; e++) if (verb[e] == "set") requireReach(e, result)
      }
      printf "%s", mark
      emit(added[0])
      for (n = 1; n <= count + 1; n++) {
        if (n <= count && !(n in gone)) emit(text[n] ending[n])
        emit(added[n])
      }
      for (n = 1; n <= sections; n++) emit((hasText && !isBlank ? eol : "") "[" order[n] "]" eol fresh[order[n]])
    }'
}
