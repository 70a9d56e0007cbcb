# Runs the commands of restore and upgrade, which commands.py lists. Needs root.

# replacement PLAN COMMAND [ARGUMENT…]
replacement() {
  discover </dev/null || return 2
  volume_mode=rw member_program command replace "$patroni_config" "$@"
}

# survey_member KIND COMMAND KEEP_COPIES STANZA PATIENCE ARGUMENT…: the command `survey` prints the member's plan.
survey_member() {
  discover || return 2
  mounts=null
  if [ "$patroni_manager" = docker ]; then mounts=$(container_property '{{json .Mounts}}'); fi
  kind=$1 asked=$2 copies=$3 named=$4 seconds=${5%.*}
  shift 5
  replacement "$kind" "$asked" "$@" "$reprise_run" "$copies" "$named" "$seconds" "$mounts"
}

# not_refused COMMAND…: any other failure is left to the survey, which a resume can repeat.
not_refused() { "$@" || test $? != 1; }

# Patroni reads its directories only when it starts. PostgreSQL must be down.
# shellcheck disable=SC2120 # the runbook passes --no-block
restart_paused_patroni() {
  discover || return 2
  if [ "$patroni_manager" = systemd ]; then
    systemctl reset-failed -- "$patroni_unit" 2>/dev/null || :
    systemctl restart "$@" -- "$patroni_unit"
  else
    stop_container "$patroni_container" 60
    start_patroni >/dev/null
  fi
}

# Patroni exits if it is resumed with other data than the DCS names.
keep_patroni_running() {
  patroni_runs && return
  # An unknown state is no reason for a restart.
  test $? = 1 || return 2
  restart_paused_patroni
}

# is_edited PLAN PROGRAM FILE
is_edited() {
  wanted=$(replacement "$1" edited "$2" <"$3") || return 2
  test "$wanted" = "$(cat -- "$3")"
}

# reconfigure PLAN: points a replica's Patroni to the new version. It is no `write` step, because no
# replica may have to wait for another.
reconfigure() {
  is_changed=
  for program in patroni pgbackrest; do
    files=$(replacement "$1" files "$program" </dev/null)
    while IFS= read -r file; do
      test -n "$file" || continue
      test -e "$file.before-$reprise_run" || ln -- "$file" "$file.before-$reprise_run"
      cp -a -- "$file" "$file.new-$reprise_run"
      replacement "$1" edited "$program" <"$file" >"$file.new-$reprise_run"
      sync -- "$file.new-$reprise_run"
      mv -- "$file.new-$reprise_run" "$file"
      is_changed=yes
    done <<TEXT
$files
TEXT
  done
  if has_twin new || has_twin before; then is_changed=yes; fi
  swap_container 60
  if [ -n "$is_changed" ]; then restart_paused_patroni; else keep_patroni_running; fi
}

# withdraw PLAN: undoes `step_aside` and `reconfigure`.
withdraw() {
  replacement "$1" put-back
  is_changed=
  files=$(replacement "$1" files patroni pgbackrest </dev/null)
  while IFS= read -r file; do
    test -e "$file.before-$reprise_run" || continue
    # Somebody may have edited it since.
    cp -a -- "$file" "$file.undone-$reprise_run"
    # mv refuses two names of one file, which these are until `reconfigure` has replaced it.
    if cmp -s -- "$file.before-$reprise_run" "$file"; then
      rm -- "$file.before-$reprise_run"
    else
      mv -- "$file.before-$reprise_run" "$file"
    fi
    is_changed=yes
  done <<TEXT
$files
TEXT
  if has_twin before; then is_changed=yes; fi
  unswap_container 60
  if [ -n "$is_changed" ]; then restart_paused_patroni; fi
  replacement "$1" correct-standby
}

# bring_back PLAN ORIGIN KEEP_COPIES TURN PRIMARY: all that a replica does to get the new data.
bring_back() {
  progress=$(replacement "$1" step-aside "$2")
  if [ "$progress" = replaced ]; then keep_patroni_running; else reconfigure "$1"; fi
  replacement "$1" rejoin "$2" "$3" "$4" "$5"
}

# leftovers PLAN: on one line, what the run has kept on this host.
leftovers() {
  files=$(replacement "$1" files patroni pgbackrest </dev/null)
  replacement "$1" leftovers </dev/null || return
  while IFS= read -r file; do
    test ! -e "$file.before-$reprise_run" || printf ' %s' "$file.before-$reprise_run"
  done <<TEXT
$files
TEXT
  former=$(former_container)
  if [ -n "$former" ]; then printf ' %s' "$former"; fi
}
