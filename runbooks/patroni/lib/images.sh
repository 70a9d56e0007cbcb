# Replaces a member's container by one of another image. Needs root.
#
# The successor is created as NAME.new-RUN. It then takes the name, and the former container stays
# as NAME.before-RUN.

# in_image IMAGE FUNCTION [ARGUMENT…]: while it runs, the member's programs are those of the image.
# An empty IMAGE stands for the member's own.
in_image() (
  if [ -n "$1" ]; then patroni_image=$1 patroni_beside=yes && forget_member; fi
  shift
  discover </dev/null || exit 2
  "$@"
)

# twin new|before: the name of the member's successor, or of its former container.
twin() { echo "${patroni_container%.new-*}.$1-$reprise_run"; }

has_twin() {
  discover || return 2
  test "$patroni_manager" = docker && docker container inspect -- "$(twin "$1")" >/dev/null 2>&1
}

image_id() { docker image inspect -f '{{.Id}}' -- "$1" 2>/dev/null; }
successor_image() { docker container inspect -f '{{.Image}}' -- "$(twin new)"; }

# fits_image IMAGE: whether the image is empty, or one that this member can be moved to.
fits_image() {
  test -n "$1" || return 0
  discover || return 2
  test "$patroni_manager" = docker || { echo "this member does not run in a container" >&2; return 1; }
  image_id "$1" >/dev/null || { echo "the image is not on this host: docker pull $1" >&2; return 1; }
  successor_request "$1" >/dev/null || return 1
}

successor_request() {
  present=$(docker image inspect -f '{{json .}}' -- "$(container_property '{{.Image}}')") || return 2
  in_image "$1" print_request "$1" <<TEXT
$(container_property '{{json .}}')
$present
TEXT
}
print_request() { member_program successor "$patroni_config" "$1"; }

# create_successor IMAGE: no option of `docker create` copies a container, so this calls Docker's API.
create_successor() {
  discover || return 2
  if has_twin new || [ "$(image_id "$1")" = "$(container_property '{{.Image}}')" ]; then return 0; fi
  request=$(successor_request "$1") || return
  response=$({
    printf 'POST /containers/create?name=%s HTTP/1.0\r\nHost: docker\r\n' "$(twin new)"
    printf 'Content-Type: application/json\r\nContent-Length: %s\r\n\r\n%s' "${#request}" "$request"
    # Docker may cancel a request whose connection is half closed.
    for _ in $(seq 100); do if has_twin new; then break; else sleep 0.2; fi; done
  } | docker system dial-stdio) || true
  has_twin new || { printf 'Docker did not create the container:\n%s\n' "$response" >&2; return 1; }
}

remove_successor() { if has_twin new; then docker rm -- "$(twin new)" >/dev/null; fi; }

# stop_container NAME SECONDS: as process 1, some versions of Patroni ignore the image's stop signal.
stop_container() {
  if docker kill --signal TERM -- "$1" >/dev/null 2>&1; then
    timeout "$2" docker wait -- "$1" >/dev/null || echo "Patroni has not stopped within $2 s" >&2
  fi
  docker stop -t 10 -- "$1" >/dev/null
}

# exchange_containers FROM TO SECONDS: the twin FROM takes the member's name, and the member's container
# becomes the twin TO, stopped for good. The name is free only for a moment, since a unit may be waiting for it.
exchange_containers() {
  discover || return 2
  name=${patroni_container%.new-*}
  if has_twin "$1"; then
    if ! has_twin "$2"; then
      policy=$(container_property '{{with .HostConfig.RestartPolicy}}{{or .Name "no"}}:{{.MaximumRetryCount}}{{end}}')
      if [ "$policy" != no:0 ]; then docker update --restart "${policy%:0}" -- "$(twin "$1")" >/dev/null; fi
      docker update --restart no -- "$name" >/dev/null
      docker rename -- "$name" "$(twin "$2")"
    fi
    docker rename -- "$(twin "$1")" "$name"
  fi
  if has_twin "$2"; then stop_container "$(twin "$2")" "$3"; fi
  # The other image may have Python and the configuration elsewhere.
  forget_member
}

# swap_container SECONDS, unswap_container SECONDS: neither starts the container that has the name afterwards.
swap_container() { if has_twin new || has_twin before; then exchange_containers new before "$1"; fi; }
unswap_container() { if has_twin before; then exchange_containers before new "$1"; fi; }

# former_container: what to remove later, if the run has replaced the container.
former_container() {
  if has_twin before; then
    echo "container $(twin before)"
  elif test "$patroni_manager" = docker && image_id "$(former_image)" >/dev/null; then
    echo "image $(former_image)"
  fi
}

former_image() { echo "reprise-before-$reprise_run:${patroni_container%.new-*}"; }

# Compose finds its containers by labels, which can't be changed. It could start the former one on the member's volumes.
has_composed_twin() {
  has_twin before || return
  project=$(docker container inspect -f '{{index .Config.Labels "com.docker.compose.project"}}' -- "$(twin before)") || return 2
  test -n "$project"
}

# The image keeps the container's own layer.
retire_composed_twin() {
  has_composed_twin || return 0
  docker commit -- "$(twin before)" "$(former_image)" >/dev/null
  docker rm -- "$(twin before)" >/dev/null
}
