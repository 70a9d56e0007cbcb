# Adds and removes members, with the programs of the package `membership`. Needs root.
# Passwords pass only through variables and pipes, never through a program's arguments.

# planned LINES KEY: the values of the lines KEY<tab>VALUE.
planned() { filter "$1" sed -n "s/^$2	//p"; }

# fact NAME COMMAND…: what the command prints, as a line for membership/installation.py.
fact() {
  printf '%s ' "$1"
  shift
  "$@" | base64 -w 0 || true
  echo
}

etcd_runs() { test "$(unit_property ActiveState etcd.service)" = active; }

# started_by UNIT: the unit's command line.
started_by() { filter "$(unit_property ExecStart "$1")" sed -n 's/.*argv\[\]=\([^;]*\) ;.*/\1/p'; }

# etcd_file PID: etcd's configuration file, or else the last file of variables that its unit reads.
etcd_file() (
  words=$(cat "/proc/$1/cmdline" "/proc/$1/environ" | tr '\0' '\n') || true
  named=$(filter "$words" sed -En '/^--?config-file$/{n;p;}; s/^(--?config-file|ETCD_CONFIG_FILE)=//p')
  test -n "$named" || named=$(unit_property EnvironmentFiles etcd.service | sed 's/ (ignore_errors.*//' | tac) || true
  filter "$named" xargs -d '\n' -I FILE find FILE -maxdepth 0 2>/dev/null | head -n 1 || true
)

# What the programs can't see as Patroni's user.
installation() (
  if [ "$patroni_manager" = docker ]; then
    fact container container_property '{{json .}}'
    fact image docker image inspect -f '{{json .}}' -- "$(container_property '{{.Image}}')"
  fi
  etcd_runs || exit 0
  pid=$(unit_property MainPID etcd.service)
  file=$(etcd_file "$pid")
  test -n "$file" && test "$(cat "/proc/$pid/comm")" != docker || exit 0
  fact etcd_file printf %s "$file"
  fact etcd_text cat -- "$file"
  fact etcd_ownership stat -L -c '%U:%G %a' -- "$file"
  fact etcd_user stat -c %U:%G "/proc/$pid"
  fact etcd_command cat "/proc/$pid/cmdline"
  fact etcd_variables cat "/proc/$pid/environ"
)

# with_installation SURVEY COMMAND [ARGUMENT…]: runs a command that needs this member's files.
with_installation() {
  discover || return 2
  surveyed=$1 verb=$2
  shift 2
  filter "$(installation)" member_program command "$rollout_program" "$patroni_config" "$surveyed" "$verb" "$patroni_config" "$@"
}

# keep_former FILE: a copy that a repeated step does not replace.
keep_former() {
  test ! -e "$1.before-$reprise_run" || return 0
  cp -pL --remove-destination -- "$1" "$1.new-$reprise_run" && sync -- "$1.new-$reprise_run" &&
    mv -- "$1.new-$reprise_run" "$1.before-$reprise_run"
}

# relist [ADDRESS…]: names the DCS's present nodes in this member's files, and none at those addresses.
relist() {
  discover || return 2
  changes=$(with_installation "" relist "$@") || return
  while IFS='	' read -r file digest text; do
    test -n "$file" || continue
    file=$(realpath -- "$file")
    test "$(sha256sum <"$file")" = "$digest  -" ||
      { echo "$file is not as Patroni sees it: restart its container, and resume" >&2; return 1; }
    keep_former "$file"
    cp -a --remove-destination -- "$file" "$file.new-$reprise_run"
    printf %s "$text" | base64 -d >"$file.new-$reprise_run"
    sync -- "$file.new-$reprise_run"
    if [ "$patroni_manager" = docker ]; then
      # A container that mounts the single file would go on seeing one that was renamed away.
      cat -- "$file.new-$reprise_run" 1<>"$file"
      truncate -r "$file.new-$reprise_run" -- "$file"
      sync -- "$file"
      rm -- "$file.new-$reprise_run"
    else
      mv -- "$file.new-$reprise_run" "$file"
    fi
    echo "Updated $file. The former text is in $file.before-$reprise_run."
  done <<TEXT
$(planned "$changes" change)
TEXT
}

# The enabled units that run or start the member's container by its name.
container_units() (
  set +f
  starts="docker (container )?(run .*--name[ =]|start (.* )?)$patroni_container( |\$)"
  for file in /etc/systemd/system/*.wants/*.service; do
    text=$(sed -e :a -e '/\\$/{N;s/\\\n/ /;ba' -e '}' -- "$file" 2>/dev/null) || continue
    if filter "$text" grep -Eq "^ExecStart=.*$starts"; then basename "$file"; fi
  done
)

# has_container NAME [OPTION…]: whether `docker ps` lists it. One that was started with --rm goes when it stops.
has_container() (
  named=$1
  shift
  listed=$(docker ps "$@" --format '{{.Names}}') || exit 2
  filter "$listed" grep -qxF -- "$named"
)

# How Patroni is started here now, for `revive`.
autostarts() {
  discover || return 2
  if [ -n "$patroni_unit" ]; then printf 'patroni-%s ' "$(unit_property UnitFileState)"; fi
  if [ "$patroni_manager" = docker ]; then
    printf 'policy=%s ' "$(container_property '{{or .HostConfig.RestartPolicy.Name "no"}}')"
    printf 'container=%s ' "$patroni_container"
    for wrapper in $(container_units); do printf 'wrapper=%s ' "$wrapper"; done
  fi
  if patroni_runs; then printf 'patroni-runs '; fi
}

# retire SECONDS: stops Patroni for good.
retire() {
  discover || return 2
  if [ -n "$patroni_unit" ]; then systemctl disable --now -- "$patroni_unit"; fi
  if [ "$patroni_manager" = docker ]; then
    docker update --restart no -- "$patroni_container" >/dev/null
    for wrapper in $(container_units); do systemctl disable --now "$wrapper"; done
    if has_container "$patroni_container"; then stop_container "$patroni_container" "$1"; fi
  else
    rollout "" halt "$1"
  fi
}

# retire_etcd NODE: stops etcd for good, if NODE is its ID. Raft's has a colon.
retire_etcd() {
  case $1 in
    *:*) ;;
    *) if [ "$(unit_property LoadState etcd.service)" = loaded ]; then systemctl disable --now etcd.service; fi ;;
  esac
}

# container_in AUTOSTARTS
container_in() { filter " $1" sed -n 's/.* container=\([^ ]*\).*/\1/p'; }

# still_runs AUTOSTARTS
still_runs() {
  if [ -n "$(container_in "$1")" ]; then has_container "$(container_in "$1")"; else patroni_runs; fi
}

# revive AUTOSTARTS: undoes `retire`.
revive() {
  stopped=$(container_in "$1")
  for word in $1; do
    case $word in wrapper=*) systemctl enable "${word#*=}" ;; esac
  done
  if [ -n "$stopped" ] && ! has_container "$stopped" --all; then
    for word in $1; do
      case $word in wrapper=*) systemctl start "${word#*=}" ;; esac
    done
    for _ in $(seq 100); do if has_container "$stopped"; then break; else sleep 0.2; fi; done
  fi
  discover || return 2
  for word in $1; do
    case $word in
      patroni-enabled) systemctl enable -- "$patroni_unit" ;;
      policy=*) docker update --restart "${word#*=}" -- "$patroni_container" >/dev/null ;;
      patroni-runs) start_patroni ;;
    esac
  done
}
