# Preserves ACLs whichever cp a host has. That of uutils, and newer ones of GNU, leave an inherited ACL in place;
# BusyBox's knows none. The group bits of a file with an ACL are its mask, so a copy without the ACL would give the
# group what was meant for named users. Needs files.sh before it.
#
# shellcheck shell=sh disable=SC2154

# BusyBox has a getfattr too, which can't list all attributes.
reprise_has_getfattr() { getfattr -d -m - -e hex / > /dev/null 2>&1; }

reprise_has_getfacl() { command -v getfacl > /dev/null && command -v setfacl > /dev/null; }

# Whether no tool here shows an ACL, and losing one could widen access to the arguments or what is below them: their
# group bits allow more than everyone may do.
reprise_may_hide_acl() {
  if reprise_has_gnu_tools || reprise_has_gnu_cp || reprise_has_getfattr || reprise_has_getfacl; then return 1; fi
  [ -n "$(find "$@" ! -type l \( -perm -040 ! -perm -004 -o -perm -020 ! -perm -002 -o -perm -010 ! -perm -001 \))" ]
}

# Of the current directory. Only GNU's ls is relied on to mark one.
reprise_may_have_default_acl() {
  reprise_has_gnu_tools || return 0
  case $(ls -ld .) in ??????????+*) return 0 ;; *) return 1 ;; esac
}

# In a private directory: whether a copy made here would keep the directory's default ACL, which overrides the umask.
reprise_copies_inherit_acl() {
  reprise_may_have_default_acl || return 1
  (umask 777 && : > ./.reprise-probe) || exit
  set -- "$(stat -c %a ./.reprise-probe)"
  rm -f ./.reprise-probe
  [ "$1" != 0 ] || return 1
  # GNU's cp 9.1 removes the inherited ACL, and 9.7 does not: try it with a file that every host has.
  case $(cp --version 2>&1) in *'GNU coreutils'*) ;; *) return 0 ;; esac
  set -- "$(cp --attributes-only --preserve=mode /etc/passwd ./.reprise-probe 2> /dev/null && ls -ld ./.reprise-probe)"
  rm -f ./.reprise-probe
  case $1 in '' | ??????????+*) return 0 ;; *) return 1 ;; esac
}

# Removes that default ACL from the private directory, or fails.
reprise_stop_inheriting() {
  reprise_copies_inherit_acl || return 0
  setfacl -k . 2> /dev/null || setfattr -x system.posix_acl_default . 2> /dev/null || :
  ! reprise_copies_inherit_acl
}

# Gives the copies $2… in this directory the ACLs and extended attributes of their originals in the directory $1.
reprise_complete_copies() (
  if reprise_has_gnu_cp; then exit 0; fi
  _from=$1
  shift
  if reprise_has_getfattr; then
    _listing=$(cd -P -- "$_from" && getfattr -R -P -h -d -m - -e hex -- "$@") || exit
    [ -z "$_listing" ] || printf '%s\n' "$_listing" | setfattr -h --restore=-
  elif reprise_has_getfacl; then
    # A link has no ACL, and getfacl 2.4 fails if one is named.
    for _entry; do
      shift
      [ -L "$_entry" ] || set -- "$@" "$_entry"
    done
    [ "$#" -gt 0 ] || exit 0
    _listing=$(cd -P -- "$_from" && getfacl -R -P -s -n -- "$@") || exit
    [ -z "$_listing" ] || printf '%s\n' "$_listing" | setfacl --restore=-
  fi
)
