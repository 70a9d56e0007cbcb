# shellcheck shell=sh disable=SC2154 # inputs and the directories of code arrive as variables
# Querying Patroni and PostgreSQL. Callers pass the members' addresses: naming a group here would make
# every runbook of the site need its hosts.

# site_program RUNNER PROGRAM ARGUMENT…: runs a program of src/__main__.py in a container.
site_program() (
  runner=$1
  shift
  with_code "$site_code $patroni_code" "$runner" python3 "$@" </dev/null
)
in_container() { timeout 90 docker exec -i patroni "$@"; }
in_container_as_client() { timeout 20 docker exec -i -e PGUSER -e PGPASSWORD patroni "$@"; }
in_image() { run_in_image "$image" "$@"; }
in_image_with_volumes() { run_in_image --volumes-from patroni:ro "$image" "$@"; }
run_in_image() {
  test -f "$config" || return 2
  await_docker
  docker run -i --rm --pull never --network host --entrypoint env \
    --mount "type=bind,source=$config,target=/etc/patroni/patroni.yml,readonly" "$@"
}

# Runs a program in the site's image, with the configuration that is on disk.
python_in_image() { site_program in_image "$@"; }
# Runs a read-only program in Patroni's container, which may still mount a configuration that has
# since been replaced. If that fails, uses a new container with the same mounts, for the certificates.
python_in_member() {
  if answer=$(site_program in_container "$@" 2>/dev/null); then
    printf '%s\n' "$answer"
  elif container_exists patroni >/dev/null; then
    site_program in_image_with_volumes "$@"
  else
    python_in_image "$@"
  fi
}
ask_patroni() { python_in_member query "$@"; }
# Runs a PostgreSQL client in the container, as the superuser or as PGUSER.
client() { site_program in_container_as_client client superuser "$@"; }

cluster_list() { timeout 30 docker exec patroni patronictl -c /etc/patroni/patroni.yml list 2>&1; }
# One line for each address: name, system identifier, "Leader" or "Replica", and state.
members() { ask_patroni status "$@"; }
# Whether one of the members at these addresses leads and all the others stream.
whole_cluster() {
  said=$(members "$@") || return 2
  leaders=$(printf '%s\n' "$said" | grep -c ' Leader running$' || :)
  replicas=$(printf '%s\n' "$said" | grep -c ' Replica streaming$' || :)
  printf '%s Leader, %s Replicas en streaming\n%s\n' "$leaders" "$replicas" "$said"
  test "$leaders:$replicas" = "1:$(($# - 1))"
}
leads() { ask_patroni status | grep -q ' Leader running$'; }
# Whether this member leads or streams. A timeout or a TLS error is not a no.
in_cluster() {
  said=$(ask_patroni status 2>/dev/null) || return 2
  case $said in
    *' Leader running' | *' Replica streaming') ;;
    *' Leader '* | *' Replica '* | *'(down)') return 1 ;;
    *) return 2 ;;
  esac
}
is_missing() {
  if in_cluster; then return 1; elif [ "$?" != 1 ]; then return 2; fi
}
# Patroni keeps a copy of the dynamic configuration in the data directory.
paused_on_disk() { grep -qs '"pause": *true' "$base/data/patroni.dynamic.json"; }
# Whether the cluster at these addresses is in maintenance mode.
paused() {
  said=$(ask_patroni pause "$@") || return 2
  case $said in
    paused) ;;
    active) return 1 ;;
    *) paused_on_disk || return 1 ;;
  esac
}
# Whether no PostgreSQL here takes writes. One that does not say, or runs without Patroni, is taken to.
nobody_writes() {
  if running; then
    # Docker and the client fail with the same statuses as pg_isready, but don't print its `ADDRESS - ANSWER`.
    readiness=$(client pg_isready 2>/dev/null) || case $?:$readiness in
      [12]:*' - '*) return 0 ;;
      *) return 1 ;;
    esac
    test "$(client psql -tAc 'select pg_is_in_recovery()')" = t
  else
    in_use || { test "$?" = 1; return; }
    return 1
  fi
}
# Stops this member and moves its data away, unless it has become the Leader since it was cloned.
withdraw_clone() {
  if ! nobody_writes; then
    echo "PostgreSQL accepte des écritures ici : rien n'est arrêté ni déplacé. Changer d'abord de Leader : patronictl switchover" >&2
    return 1
  fi
  stop_patroni
  set_aside "$base/data"
}
