# Runs the commands of rollout_program, a program of commands.py. Needs root.

# rollout SURVEY COMMAND [ARGUMENT…]. For a container with a successor, the successor is what is installed.
rollout() {
  discover || return 2
  case $2 in
    installed | provides) if has_twin new; then in_image "$(successor_image)" roll "$@"; return; fi ;;
    updated) if has_twin new; then echo "the container has yet to be replaced" >&2; return 1; fi ;;
  esac
  roll "$@"
}

# has_pools SURVEY: prints whether a PgBouncer is to be paused.
has_pools() { case $1 in *'"pools": {'*) echo true ;; *) echo false ;; esac; }

roll() {
  member_program command "$rollout_program" "$patroni_config" "$@" </dev/null && return
  set -- $?
  return $(($1 == 3 ? ${reprise_give_up:-1} : $1))
}
