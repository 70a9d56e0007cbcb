# Keeps `stash` away from the keys with which its own rollback would have to log in. Needs files.sh and sshd.sh before it, and
# stash.sh.
#
# In:  reprise_by_ssh   not empty if the engine reaches this host by SSH

# shellcheck disable=SC2154,SC2034,SC3013 # variables are shared with the other files; all shells have -ef

# Refuses the pattern `line` if it matches a file with the login's keys, or a link or directory on the way to it.
reprise_spare_login() {
  [ -n "${reprise_by_ssh-}" ] || return 0
  login=${SUDO_USER:-$(id -un 2> /dev/null)} || return 0
  reprise_with "$(reprise_list_key_files)" reprise_spare_keys
}

reprise_spare_keys() {
  for keys; do
    [ -s "$keys" ] || continue
    for part in "$keys" "$(readlink -f -- "$keys")"; do
      while [ -n "$part" ]; do
        if [ "${part%/*}/" -ef "$directory" ] && reprise_matches "${part##*/}"; then
          echo "refused: $line would move $keys, which the rollback needs to log in as $login;" \
            "change that file with \`write\`, or log in as another user" >&2
          exit 64
        fi
        part=${part%/*}
      done
    done
  done
}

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
