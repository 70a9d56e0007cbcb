# Keeps `stash` away from the files with which its own rollback would have to log in and to use sudo. Needs files.sh and sshd.sh
# before it, and stash.sh.
#
# In:  reprise_by_ssh   not empty if the engine reaches this host by SSH

# shellcheck disable=SC2154,SC2034,SC3013 # variables are shared with the other files; all shells have -ef

_sudoers=/etc/sudoers

# Refuses the pattern `line` if it matches a file with the login's keys or sudo rules, or a link or directory on the way to it.
reprise_spare_login() {
  if [ -n "${SUDO_USER-}" ]; then
    login=$SUDO_USER
    reprise_with "$(reprise_list_sudo_files)" reprise_spare_files 'use sudo'
  fi
  [ -n "${reprise_by_ssh-}" ] || return 0
  login=${SUDO_USER:-$(id -un 2> /dev/null)} || return 0
  reprise_with "$(reprise_list_key_files)" reprise_spare_files 'log in'
}

# reprise_spare_files PURPOSE FILE…
reprise_spare_files() {
  purpose=$1
  shift
  for spared; do
    [ -s "$spared" ] || continue
    for part in "$spared" "$(readlink -f -- "$spared")"; do
      while [ -n "$part" ]; do
        if [ "${part%/*}/" -ef "$directory" ] && reprise_matches "${part##*/}"; then
          echo "refused: $line would move $spared, which the rollback needs to $purpose as $login;" \
            "change that file with \`write\`, or log in as another user" >&2
          exit 64
        fi
        part=${part%/*}
      done
    done
  done
}

# Prints the files that let the login start a shell through sudo: those with such a rule, with an alias that the rule uses, or with a
# default that spares the login a terminal or a password, and those that include them. Each rule counts, since it may be the one
# without a password.
#
# In the awk program, `expand` returns the words of a text and of its aliases, and adds the aliases' files to `used`.
reprise_list_sudo_files() {
  [ -r "$_sudoers" ] || return 0
  reprise_read_sudoers "$_sudoers" '' | names=$(reprise_list_login_names) LC_ALL=C awk '
    function expand(text, depth, word, count, n, all) {
      count = split(text, word, /[ \t,:"=()]+/)
      for (n = 1; n <= count; n++) {
        all = all " " word[n] " "
        if (word[n] in alias && depth < 8) { used = used aliasFiles[word[n]]; all = all expand(alias[word[n]], depth + 1) }
      }
      return all
    }
    function isLogin(text, word, n) {
      for (n = split(expand(text), word, " "); n > 0; n--) if (word[n] ~ /^(ALL$|\+)/ || tolower(word[n]) in names) return 1
      return 0
    }
    function counts(text, who, what) {
      if (text ~ /^Defaults/) {
        if (text !~ /![ \t]*(requiretty|authenticate)/) return 0
        return !sub(/^Defaults:/, "", text) || isLogin(text)
      }
      gsub(/[ \t]*,[ \t]*/, ",", text)
      who = what = text
      sub(/[ \t]+[^ \t]+[ \t]*=.*/, "", who); sub(/^[^=]*=/, "", what)
      gsub(/\([^)]*\)/, "", what)
      return isLogin(who) && expand(what) ~ " (ALL|(/usr)?/bin/(sh|[*])?) "
    }
    BEGIN { for (n = split(tolower(ENVIRON["names"]), part); n > 0; n--) names[part[n]] = 1 }
    /^\// { chain = chain $0 "\n"; next }
    { text = substr($0, 2); sub(/(^|[ \t])#([^0-9].*)?$/, "", text) }
    sub(/^(User|Runas|Host|Cmn?d)_Alias[ \t]+/, "", text) {
      for (n = split(text, part, /[ \t]:|:[ \t]/); n > 0; n--) {
        name = part[n]; sub(/=.*/, "", name); gsub(/[ \t]/, "", name); sub(/^[^=]*=/, "", part[n])
        alias[name] = alias[name] " " part[n]; aliasFiles[name] = aliasFiles[name] chain
      }
      text = ""
    }
    text ~ /=|^Defaults/ { rule[++rules] = text; files[rules] = chain }
    { chain = "" }
    END {
      for (n = 1; n <= rules; n++) {
        used = files[n]
        if (counts(rule[n]) && expand(rule[n])) printf "%s", used
      }
    }' | sort -u
}

# Prints the words by which a rule may name the login.
reprise_list_login_names() {
  printf '%s\n' "$login" "#$(id -u -- "$login")"
  id -Gn -- "$login" | sed 's/[^ ][^ ]*/%&/g'
  id -G -- "$login" | sed 's/[^ ][^ ]*/%#&/g'
} 2> /dev/null

# Prints each line of the sudoers file $1 and of those that it includes, behind a `>`. The paths of its file and of the files that
# include that come first, one a line. $2 has those for $1.
reprise_read_sudoers() (
  case $_newline$2 in *"$_newline$1$_newline"*) exit 0 ;; esac
  [ -f "$1" ] && [ -r "$1" ] || exit 0
  # shellcheck disable=SC2162 # a backslash continues a line
  while read keyword words || [ -n "$keyword" ]; do
    included=${words#\"}
    included=${included%\"}
    case $included in /*) ;; *) included=${1%/*}/$included ;; esac
    case $keyword in
      [@#]include) reprise_read_sudoers "$included" "$2$1$_newline" ;;
      [@#]includedir)
        for included in "${included%/}"/*; do
          case ${included##*/} in *.* | *~) ;; *) reprise_read_sudoers "$included" "$2$1$_newline" ;; esac
        done
        ;;
      *) printf '%s\n' "$2$1" ">$keyword $words" ;;
    esac
  done < "$1"
)

# Prints the paths at which sshd may look for the login's keys.
reprise_list_key_files() {
  account=$(getent passwd "$login" 2> /dev/null || grep "^$login:" /etc/passwd) || account=
  _main=/etc/ssh/sshd_config
  names=$(reprise_list_sshd "$_main" global 0 | awk '
    { scope = $2; sub(/^[^\t]*\t/, "") }
    tolower($0) ~ /^authorizedkeysfile[ \t=]/ && (scope == "block" || !found++) { sub(/^[A-Za-z]*[ \t=]*/, ""); print }
    END { if (!found) print ".ssh/authorized_keys .ssh/authorized_keys2" }')
  # Behind sudo, HOME is another user's.
  for home in "$(printf '%s\n' "$account" | cut -d : -f 6)" "$([ -n "${SUDO_USER-}" ] || printf %s "${HOME-}")"; do
    [ -n "$home" ] || continue
    reprise_split_sshd "$names" | home=$home login=$login account=$account awk '
      BEGIN { split(ENVIRON["account"], field, ":"); token["h"] = ENVIRON["home"]; token["u"] = ENVIRON["login"]; token["U"] = field[3]; token["%"] = "%" }
      {
        sub(/^~/, "%h")
        for (path = ""; at = index($0, "%"); $0 = substr($0, at + 2)) path = path substr($0, 1, at - 1) token[substr($0, at + 1, 1)]
        path = path $0
        print (path ~ /^\// ? "" : token["h"] "/") path
      }'
  done
}
