# Reads sshd's configuration as sshd does, and tells edit.sh where a setting takes effect. Needs files.sh before it.
#
# sshd takes the first value of most keywords, and reads an included file in the place of its `Include`. Every line after a
# `Match` belongs to that block, up to the end of its file, and overrides the global value. So a global line goes above the first
# `Match`, and above any other value of its keyword. A line is global unless it is indented, or its step sets a `Match` before it.

# shellcheck disable=SC2154,SC2034,SC3013 # variables are shared with the other files; all shells have -ef

# Prints the settings around the file _path, whose text is in $1, if that is sshd's main file or a drop-in.
reprise_list_sshd_context() {
  case $_path in
    */sshd_config) _main=$_path ;;
    */sshd_config.d/*.conf) _main=${_path%/sshd_config.d/*}/sshd_config ;;
    *) return 0 ;;
  esac
  _edited=$1
  reprise_list_sshd "$_main" global 0
}

# Prints `s SCOPE FILE<tab>LINE` for each setting of the file $1 and of those that it includes. SCOPE is `global`, `all` under
# `Match all`, or `block`; it begins as $2. $3 is the depth. An unreadable file has the LINE `?`.
# If _edited is set, the settings of _path are left out: `@ N` stands for an `Include` in its line N, and `@ -1` for its end.
reprise_list_sshd() (
  _text=$1 _scope=$2 _is_edited='' _number=0 _return=$(printf '\r')
  if [ -n "${_edited-}" ] && { [ "$1" = "$_path" ] || [ "$1" = "$reprise_path" ] || [ "$1" -ef "$_path" ]; }; then
    [ "$2" != block ] || exit 0
    _text=$_edited _is_edited=yes
  elif [ ! -f "$1" ] || [ "$3" -gt 16 ]; then
    exit 0
  elif [ ! -r "$1" ]; then
    printf 's %s %s\t?\n' "$2" "$1"
    exit 0
  fi
  while read -r _line || [ -n "$_line" ]; do
    _number=$((_number + 1)) _line=${_line%"$_return"}
    _keyword=${_line%%[!A-Za-z0-9]*}
    _words=${_line#"$_keyword"}
    _words=${_words#"${_words%%[!=[:blank:]]*}"}
    case $_keyword in
      '') ;;
      [Mm][Aa][Tt][Cc][Hh]) case $2:${_words%%[[:blank:]]*} in global:[Aa][Ll][Ll] | all:[Aa][Ll][Ll]) _scope=all ;; *) _scope=block ;; esac ;;
      [Ii][Nn][Cc][Ll][Uu][Dd][Ee])
        if [ -n "$_is_edited" ]; then echo "@ $_number"; fi
        reprise_list_included "$_words" | while IFS= read -r _included; do reprise_list_sshd "$_included" "$_scope" "$(($3 + 1))"; done
        ;;
      *) [ -n "$_is_edited" ] || printf 's %s %s\t%s\n' "$_scope" "$1" "$_line" ;;
    esac
  done < "$_text"
  if [ -n "$_is_edited" ]; then echo '@ -1'; fi
)

# Prints the files that an `Include` with the arguments $1 reads, in order. The edited one may not exist yet.
reprise_list_included() {
  reprise_split_sshd "$1" | while IFS= read -r _glob; do
    case $_glob in /*) ;; *) _glob=${_main%/*}/$_glob ;; esac
    (
      IFS=
      # shellcheck disable=SC2086 # the pattern is to be expanded; without IFS it is not split
      printf '%s\n' $_glob
      # shellcheck disable=SC2254 # it is a pattern
      case ${_edited:+$reprise_path} in $_glob) printf '%s\n' "$reprise_path" ;; esac
    ) | LC_ALL=C sort -u
  done
}

# Prints the arguments $1 of a keyword, one a line and without their quotes.
reprise_split_sshd() {
  printf '%s\n' "$1" | awk '{
    while (match($0, /("[^"]*"|[^ \t"])+/) && substr($0, RSTART, 1) != "#") {
      word = substr($0, RSTART, RLENGTH); $0 = substr($0, RSTART + RLENGTH); gsub(/"/, "", word); print word
    }
  }'
}

# Sets _sshd_rules to the part of the awk program of edit.sh that knows sshd:
#   outer…[o]         the settings of other files. outerAt is 0 before this file, -1 after it, or the line of the `Include`
#   isCumulative      all values of the keyword count
#   isUnordered       some releases of OpenSSH take the last value or refuse a second, so there must be only one
#   isOnlyGlobal      `Match all` does not override the keyword
#   rival             the first line that gives the keyword of the edit e a value, itself or by including another value
#   placeGlobal       the line to replace, or -1 once it has added the line and removed it from further down
#   requireEffect     reads the result as sshd would, and exits with 12 if a line of the step loses to another
reprise_define_sshd_rules() {
  # shellcheck disable=SC2016 # this is awk
  _sshd_rules='
    /^s / && !isBody {
      outerAt[++outers] = outerPlace + 0; outerScope[outers] = $2
      outerFile[outers] = substr($0, length($2) + 4); sub(/\t.*/, "", outerFile[outers])
      outerText[outers] = substr($0, index($0, "\t") + 1)
      next
    }
    /^@ / && !isBody { outerPlace = $2; next }
    function keyword(text, word) {
      sub(/^[ \t]+/, "", text); word = text; sub(/[ \t=].*/, "", word); word = tolower(word)
      if (word == "subsystem") { text = setting(text); sub(/ .*/, "", text); return word " " text }
      if (word ~ /^(challengeresponse|skey)authentication$/) return "kbdinteractiveauthentication"
      sub(/acceptedkeytypes$/, "acceptedalgorithms", word)
      return word == "keepalive" ? "tcpkeepalive" : word == "dsaauthentication" ? "pubkeyauthentication" : word
    }
    function setting(text) {
      sub(/^[ \t]*[^ \t=]*[ \t=]*/, "", text); sub(/[ \t]#.*/, "", text); gsub(/["\r]/, "", text); gsub(/[ \t]+/, " ", text)
      text = trim(text)
      return text == "without-password" ? "prohibit-password" : tolower(text) ~ /^(yes|no)$/ ? tolower(text) : text
    }
    function isCumulative(word) { return word ~ /^(acceptenv|(allow|deny)(groups|users)|host(certificate|key)|include|listenaddress|logverbose|port)$/ }
    function isUnordered(word) { return word ~ /^(fingerprinthash|ipqos|(persource)?maxstartups|persourcenetblocksize|streamlocalbindmask|subsystem .*)$/ }
    function isOnlyGlobal(word) {
      if (word ~ /^(addressfamily|ciphers|compression|debianbanner|host(certificate|key|keyalgorithms)|include|kexalgorithms|listenaddress)$/) return 1
      if (word ~ /^(gssapi(cleanupcredentials|keyexchange|strictacceptorcheck)|ignoreuserknownhosts|versionaddendum|xauthlocation)$/) return 1
      return word ~ /^(logingracetime|macs|permituserenvironment|pidfile|port|print(lastlog|motd)|strictmodes|syslogfacility|tcpkeepalive|use(dns|pam))$/
    }
    function findGlobals(e, n) {
      if (outerPlace != -1) outers = 0
      for (firstMatch = 1; firstMatch <= count && keyword(text[firstMatch]) != "match"; firstMatch++) continue
      for (lastGlobal = firstMatch - 1; firstMatch <= count && lastGlobal > 0 && isBare(lastGlobal); lastGlobal--) continue
      for (e = 1; e <= edits; e++) {
        if (verb[e] != "set") continue
        if (keyword(line[e]) == "match") return
        if (section[e] == "" && line[e] ~ /^[A-Za-z]/) global[e] = 1
      }
    }
    function includesOther(e, n, o) {
      for (o = 1; o <= outers; o++) {
        if (outerAt[o] != n || outerScope[o] == "block") continue
        if (outerText[o] == "?") return 1
        if (keyword(outerText[o]) == keyword(line[e])) return setting(outerText[o]) != setting(line[e])
      }
      return 0
    }
    function rival(e, n) {
      if (isCumulative(keyword(line[e]))) return 0
      for (n = 1; n < firstMatch; n++) {
        if (keyword(text[n]) == keyword(line[e])) return n in taken || n in wanted && text[n] != line[e] ? 0 : n
        if (keyword(text[n]) == "include" && includesOther(e, n)) return n
      }
      return 0
    }
    function requireNotInBlock(e, n) {
      for (n = firstMatch + 1; n <= count; n++) if (!isBare(n) && (text[n] == line[e] || (e, n) in matches)) exit 11
    }
    function placeGlobal(e, n, first) {
      first = rival(e)
      if (first && fits(e, first)) return first
      if (n && (!first || n < first)) return n
      if (!n && (!first || keyword(text[first]) == "include")) requireNotInBlock(e)
      if (n && !isBare(n)) gone[n] = e
      n = first ? first - 1 : lastGlobal
      if (!(("", line[e]) in done)) added[n] = added[n] line[e] eol
      return -1
    }
    function dropOtherValues(e, n) {
      if (!isUnordered(keyword(line[e]))) return
      for (n = 1; n < firstMatch; n++) if (keyword(text[n]) == keyword(line[e]) && !(n in taken) && !(n in wanted)) gone[n] = e
    }
    function hear(e, text, scope, file, word, isSame) {
      word = keyword(line[e])
      if (scope == "block" || keyword(text) != word && (text != "?" || heard || isCumulative(word))) return
      isSame = text != "?" && setting(text) == setting(line[e])
      if (text == "?") file = file ", which can not be read, may have a value that"
      else file = (scope == "all" ? "the value under `Match all` in " : "the value in ") file
      if (scope == "all" && !isOnlyGlobal(word)) {
        if (!heardForAll++ || isSame && isCumulative(word)) winner = isSame ? "" : file
      } else if (!heardForAll && !isSame && (isUnordered(word) || !heard && !isCumulative(word))) winner = file
      heard = 1
    }
    function hearOuter(e, n, o) {
      for (o = 1; o <= outers; o++) if (outerAt[o] == n) hear(e, outerText[o], outerScope[o], outerFile[o])
    }
    function hearOwn(e, text, lines, size, n) {
      size = split(text, lines, "\n")
      for (n = 1; n <= size; n++) {
        if (keyword(lines[n]) == "match") ownScope = tolower(setting(lines[n])) == "all" ? "all" : "block"
        else hear(e, lines[n], ownScope, "this file")
      }
    }
    function requireEffect(e, n, name) {
      heard = heardForAll = 0; winner = ""; ownScope = "global"
      hearOuter(e, 0)
      for (n = 0; n <= count + 1; n++) {
        if (n && n <= count && !(n in gone)) { hearOwn(e, text[n]); if (keyword(text[n]) == "include") hearOuter(e, n) }
        hearOwn(e, added[n])
      }
      hearOuter(e, -1)
      if (winner == "") return
      name = line[e]; sub(/[ \t=].*/, "", name)
      print name " would have no effect in " ENVIRON["_path"] ": " winner " wins. Edit or remove that line first" | "cat >&2"
      close("cat >&2")
      exit 12
    }'
}
