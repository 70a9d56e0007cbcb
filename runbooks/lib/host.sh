# shellcheck shell=sh disable=SC2154 # inputs arrive as environment variables
# The container and the volumes of a member. A predicate returns 0 for yes, 1 for no, 2 for cannot tell.

await_docker() { await_after_boot docker version; }
need_docker() {
  await_docker
  said=$(docker info 2>&1 >/dev/null) || { printf '%s\n' "$said"; return 2; }
}
# Whether there is a container of that name.
container_exists() {
  need_docker || return
  docker container inspect "$1" >/dev/null 2>&1 || return 1
}
image_exists() {
  need_docker || return
  docker image inspect "$1" >/dev/null 2>&1 || return 1
}
# Prints a predicate's answer for an output. Fails if it cannot tell.
answer_of() {
  if "$@" >&2; then echo true; elif [ "$?" = 1 ]; then echo false; else return 2; fi
}
# Whether the container runs.
running() {
  container_exists patroni || return
  state=$(docker inspect -f '{{.State.Running}}' patroni) || return 2
  test "$state" = true
}
# Whether a PostgreSQL runs on this host, in whichever container or in none, or another container uses the
# data, and replace_running does not allow stopping it.
in_use() {
  if [ "$replace_running" = true ]; then return 1; fi
  await_docker
  others=$(docker ps --filter volume="$base/data" --format '{{.Names}}') || return 2
  case $others in '' | patroni) ;; *) echo "utilisent $base/data : $others"; return 0 ;; esac
  postgres_runs
}
# Looks twice: Patroni briefly runs "postgres --version" when it starts.
postgres_runs() {
  pgrep -x postgres >/dev/null || return
  sleep 1
  process=$(pgrep -o -x postgres) || return
  echo "PostgreSQL est le processus $process"
}
# Whether the data directory holds a database that replace_data does not allow replacing. initdb writes
# pg_control early, and the directory of its second database only near its end: half an initdb is none.
database() {
  if [ "$replace_data" = true ]; then return 1; fi
  test -d "$base/data" || return 2
  if [ ! -e "$base/data/global/pg_control" ]; then return 1; fi
  for directory in "$base"/data/base/*; do
    case $directory in
      */base/1 | */base/'*') ;;
      *) return 0 ;;
    esac
  done
  return 1
}
# The identifier of the database on disk, by which pg_control begins.
identifier() { { od -An -tu8 -N8 "$base/data/global/pg_control" 2>/dev/null || :; } | tr -d ' '; }
# Stops the container by the signal that Patroni ends PostgreSQL by. The stop signal of the image is
# SIGINT, which Patroni 3.3.0 as process 1 ignores: docker stop alone waits, then kills both.
stop_patroni() {
  container_exists patroni || { test "$?" = 1; return; }
  if docker kill --signal TERM patroni >/dev/null 2>&1; then
    timeout 60 docker wait patroni >/dev/null ||
      echo "Patroni ne s'est pas terminé en 60 s : il est tué"
  fi
  docker stop --time 10 patroni
}
remove_patroni() {
  container_exists patroni || { test "$?" = 1; return; }
  docker rm -f patroni
}
start_container() {
  await_docker
  docker start patroni
}
# new_container IMAGE COMMAND [OPTION…]: `docker run` or `docker create`, as the site does it, from a local image.
new_container() {
  origin=$1
  shift
  docker "$@" --pull never --name patroni --hostname "$(hostname)" --network host \
    --restart unless-stopped -u postgres \
    -v "$base/data:/var/lib/postgresql/data" -v "$base/raft:$base/raft" \
    -v "$base/archive:$base/archive" -v "$config:/etc/patroni/patroni.yml:ro" "$origin"
}
# Replaces whichever container has the name by one of that image.
start_patroni() {
  remove_patroni
  new_container "$1" run -d
}
# While the name is free, the site's unit makes a container at each boot, and that would run on volumes that are
# being moved. So a placeholder has the name: a container that is never started.
create_placeholder() {
  if image_exists "$image"; then new_container "$image" create --label "reprise.placeholder=$reprise_run"; fi
}
is_placeholder() {
  test "$(docker inspect -f '{{index .Config.Labels "reprise.placeholder"}}' patroni 2>/dev/null)" = "$reprise_run"
}
# Keeps the container under another name. Can be repeated, also after a boot has made a new container. The site's
# unit always restarts: where it keeps trying, it is told to stop that.
set_container_aside() {
  need_docker
  if [ "$(systemctl is-active patroni-docker 2>/dev/null)" = activating ]; then
    systemctl stop patroni-docker
  fi
  if running; then stop_patroni; fi
  if container_exists "patroni-$reprise_run" || is_placeholder; then
    remove_patroni
  elif container_exists patroni; then
    docker rename patroni "patroni-$reprise_run"
  fi
  create_placeholder
}
bring_container_back() {
  need_docker
  if container_exists "patroni-$reprise_run"; then
    remove_patroni
    docker rename "patroni-$reprise_run" patroni
  elif is_placeholder; then
    remove_patroni
  fi
}
# $stash_dir, or its nearest parent that exists.
stash_ancestor() {
  place=$stash_dir
  while [ ! -e "$place" ]; do place=$(dirname "$place"); done
  printf '%s\n' "$place"
}
# Whether the emptied volume can hold the Leader's data, plus a tenth and 64 MiB for WAL. $1 has lines
# HOST<tab>KiB.
clone_fits() {
  size=$(printf '%s\n' "$1" | cut -f 2 | sort -n | tail -n 1)
  if [ "${size:-0}" = 0 ]; then echo "taille du Leader inconnue"; return 2; fi
  needed=$((size + size / 10 + 65536))
  free=$(df -Pk "$base/data" | awk 'NR == 2 { print $4 }')
  freed=$({ du -sk "$base/data" || :; } | cut -f 1)
  # Moving the data within its filesystem frees nothing.
  if [ "$(stat -Lc %d "$base/data")" = "$(stat -Lc %d "$(stash_ancestor)")" ]; then freed=0; fi
  echo "$((needed / 1024)) Mio à cloner, $(((free + freed) / 1024)) Mio disponibles"
  test "$((free + freed))" -gt "$needed"
}
# Whether $stash_dir has room for what lies in these directories, and for $1 KiB more.
room_for() {
  reserve=$1
  shift
  needed=$(du -sk "$@" | awk '{ sum += $1 } END { print sum + 0 }') || true
  free=$(df -Pk "$(stash_ancestor)" | awk 'NR == 2 { print $4 }') || true
  echo "$((free / 1024)) Mio libres, $((needed / 1024)) Mio à mettre de côté, $((reserve / 1024)) Mio de réserve"
  test "$free" -gt "$((needed + reserve))"
}
# in_directory DIR COMMAND…: runs the command there. The service account owns DIR's parent, so a link
# in its place is followed only if root made it.
in_directory() {
  (
    expected=$(realpath "${1%/*}")/${1##*/}
    target=$(find "$1" -maxdepth 0 -type l -user 0 -printf %l)
    if [ -n "$target" ]; then expected=$(cd "${1%/*}" && realpath "$target"); fi
    cd -P "$1" || exit
    if [ "$PWD" != "$expected" ]; then echo "$1 mène à $PWD : refusé" >&2; exit 1; fi
    shift
    "$@"
  )
}
# Moves a file, or the contents of a directory, to a new directory of this run.
set_aside() {
  if [ ! -e "$1" ]; then return 0; fi
  mkdir -p "$stash_dir/failed-$reprise_run"
  failed=$(mktemp -d "$stash_dir/failed-$reprise_run/${1##*/}-XXXXXX")
  if [ -d "$1" ]; then
    in_directory "$1" find . -mindepth 1 -maxdepth 1 -exec mv -t "$failed" {} +
  else
    in_directory "${1%/*}" mv "./${1##*/}" "$failed/"
  fi
}
# Whether the password that the install script will print is the one that is masked.
known_password() {
  # shellcheck source=/dev/null
  . "$(dirname "$installer")/../../credentials/postgres.env"
  test "$superuser_password" = "${POSTGRES_PASSWORD:-${POSTGRES_SUPERPASS:-}}"
}
