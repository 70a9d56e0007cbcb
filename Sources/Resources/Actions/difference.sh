# For `plan`: reports whether and how `write` or `upload` would change the file. Changes nothing. Needs
# files.sh, inode.sh and write.sh before it, and upload.sh for `upload`.
#
# In:  the inputs of those scripts, including `content`, and
#      reprise_context  number of context lines around each change
#      reprise_has_secrets  not empty if the engine will search the file for secrets
#      reprise_is_entry not empty for a file of an uploaded directory
#
# Prints two lines of `MODE USER:GROUP`, current (empty if there is no file) and resulting, then the output of
# `diff -u`. The first line begins with `-` if others can't reach the file. With reprise_has_secrets, a line `=` and the start of the present file follow.
# Exits with 0 if there is nothing to do, 1 if the file would change or its `apply` is pending.

# shellcheck disable=SC2154 # `_path`, `_directory` and `reprise_…` come from the others and the engine

# Sets _is to the file's current mode and owner, and _will to the resulting ones.
reprise_foresee_rights() {
  _is=
  if [ -e "$_path" ]; then
    # Names come last, because a group name may contain spaces.
    # shellcheck disable=SC2046
    set -- $(stat -c '%a %u %g %U %G' -- "$_path")
    _bits=$((0$1)) _owner=$2 _group=$3 _user=$4
    shift 4
    _is="$(printf %o "$_bits") $_user:$*"
    # User and group may be given as numbers.
    _wanted=${reprise_owner%%:*}
    case $_wanted in '' | "$_owner") ;; *) _user=$_wanted ;; esac
    _wanted=${reprise_owner#"$_wanted"}
    case $_wanted in '' | ":$_group") ;; *) set -- "${_wanted#:}" ;; esac
    _will=$_user:$*
  else
    reprise_find_default_mode
    _bits=$((0$_default_mode)) _will=$reprise_owner
    if [ -z "${reprise_local-}" ]; then reprise_closed=${reprise_closed:+go-rwx}; fi
  fi
  if [ -n "$reprise_mode" ]; then
    _bits=$((0$reprise_mode))
  else
    case $reprise_closed in *g*) _bits=$((_bits & ~070)) ;; esac
    case $reprise_closed in *o*) _bits=$((_bits & ~07)) ;; esac
  fi
  _will="$(printf %o "$_bits") $_will"
}

# Prints how standard input differs from the file $1. Fails if they differ.
reprise_differ() {
  if [ "$(stat -L -c %s -- "$1")" -gt 4000000 ]; then
    echo '\ Too large to diff.'
  elif ! command -v diff > /dev/null; then
    echo '\ diff is not installed on this host.'
  else
    head -c 4000001 | LC_ALL=C diff -U "$reprise_context" -- "$1" -
    return
  fi
  [ "$(reprise_digest)" = "$(reprise_digest < "$1")" ]
}

# For files that are up to date: exits with 1 if an earlier run has left their `apply` pending, else with 0.
reprise_foresee_apply() {
  if [ -z "${reprise_owed-}" ]; then exit 0; fi
  reprise_find_note "$reprise_path"
  set -- "$_note".*
  if [ ! -e "$1" ]; then exit 0; fi
  _debtor=${1##*.}
  echo "\\ Up to date, but run ${_debtor%-*} changed it without applying it: the next run applies it."
  exit 1
}

# Whether others can't enter the file's directory, or one above it. Of those above, the ones that hold the home or the
# directory where the action starts don't count.
reprise_is_in_private_directory() {
  set -- "${_above:-/}"
  while [ -n "${1%/*}" ]; do
    case ${HOME-}/$_newline$reprise_start/ in "${1%/*}"/* | *"$_newline${1%/*}"/*) break ;; esac
    set -- "${1%/*}" "$@"
  done
  case $(stat -L -c %a: -- "$@") in *[0246]:*) ;; *) return 1 ;; esac
}

reprise_foresee() {
  reprise_target
  _above=$_directory
  reprise_lacks_parents || reprise_directory
  reprise_no_strangers
  _old=/dev/null
  if [ -e "$_path" ]; then
    reprise_regular "$_file"
    _old=$_file
  fi
  if [ ! -r "$_old" ]; then
    echo "$_path can't be read" >&2
    exit 77
  fi
  reprise_foresee_rights
  _closed=
  if [ -n "$_is" ] && reprise_is_in_private_directory; then _closed=-; fi
  printf '%s\n' "$_closed$_is" "$_will"
  exec 3>&1
  # A pipeline returns only its last command's status, so both sides report on descriptor 4.
  _ends=$(
    {
      {
        set -e
        (cd -- "$reprise_start" 2> /dev/null || cd || exit; content) 3>&- 4>&-
        echo whole >&4
      } | {
        reprise_differ "$_old" >&3 || echo changed >&4
        cat > /dev/null
      }
    } 4>&1
  )
  case $_ends in
    *whole*) ;;
    *)
      echo "its content can't be generated now" >&2
      exit 65
      ;;
  esac
  if [ "$_ends$_is" = "whole$_will" ]; then
    reprise_foresee_apply
  fi
  if [ ! -w "${_above:-/}" ]; then
    echo "$(id -un) can't write in ${_above:-/}" >&2
    exit 77
  fi
  if [ "$_above" != "$_directory" ]; then printf '%s\n' "\\ Creates the directory $_directory."; fi
  if [ -e "$_file" ]; then reprise_foresee_obstacles; fi
  if [ -n "${reprise_in_container-}" ] && [ -n "${reprise_is_entry-}" ]; then reprise_foresee_backup; fi
  if [ -n "${reprise_has_secrets-}" ]; then
    echo =
    head -c 65536 -- "$_old" || :
  fi
  exit 1
}

reprise_foresee_backup() {
  _store=$(reprise_volume_store) || _store=
  if [ -n "$_store" ] && { reprise_is_own "$_store" || [ -w "${_store%/*}" ]; }; then return 0; fi
  reprise_warn_of_backup "${XDG_STATE_HOME:-${HOME-}/.local/state}/reprise/kept-files" '\ '
}

# Refuses what the action would refuse, as far as that is known without creating a file.
reprise_foresee_obstacles() {
  reprise_look "$_file"
  if [ "$reprise_uid" -ne 0 ]; then
    _groups=$(id -G)
    if [ -g "$_parent" ]; then _groups="$_groups $(stat -c %g -- "$_parent")"; fi
    case "$_owner: $_groups " in
      "$reprise_uid:"*" $_group "*) ;;
      *) reprise_owner_obstacle "$_file" ;;
    esac
  fi
  reprise_read_attributes "$_file"
  reprise_check_rename "$_path" "$_links"
  reprise_require_no_obstacle "$_path"
}

# For an `upload` whose text comes in pieces (UploadedText.swift).
reprise_foresee_text() {
  content() {
    printf %s "$reprise_content" "${reprise_content_1-}" "${reprise_content_2-}" "${reprise_content_3-}" \
      "${reprise_content_4-}" "${reprise_content_5-}"
  }
  reprise_foresee
}

# For a step whose outcome depends on an earlier one: exits with 66 if its directory, or the file to edit, is missing now.
# Runs no code of the runbook.
reprise_foresee_place() {
  case $reprise_path in /*) ;; *) return 0 ;; esac
  reprise_walk "$reprise_path"
  _path=$_real
  reprise_pin_target
  reprise_lacks_parents || reprise_directory
  if [ -n "${reprise_edits-}" ] && [ -z "${reprise_creates-}" ] && [ ! -e "$_file" ]; then
    echo "$_path does not exist" >&2
    exit 66
  fi
}

# For an `upload` that is binary or too large to compare line by line.
reprise_foresee_bytes() {
  reprise_has_secrets=
  content() { :; }
  reprise_differ() {
    if reprise_is_it "$1"; then return 0; fi
    echo '\ Too large or binary: only its checksum was compared.'
    return 1
  }
  reprise_foresee
}
