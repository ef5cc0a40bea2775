# shellcheck shell=bash
# A Docker engine for one script, in place of ../Neighbours/common.sh. It has no route out, and shares nothing with an engine of the
# machine: its socket is the usual one, but on a private /run. The programs are taken from PATH.
set -euo pipefail

# remove_remains DIRECTORY CGROUP: processes, mounts and networks end with the namespaces, and these two do not.
remove_remains() {
  local end=$((SECONDS + 60))
  until find /sys/fs/cgroup -depth -type d \( -name "$2" -o -path "*/$2/*" \) -delete 2>/dev/null; do
    [ "$SECONDS" -lt "$end" ] || { echo "The cgroup $2 is still in use." >&2; break; }
    sleep 0.2
  done
  rm -rf --one-file-system "$1"
}

if [ -z "${ENGINE_CGROUP:-}" ]; then
  NEIGHBOUR_DIRECTORY=$(mktemp -d)
  export NEIGHBOUR_DIRECTORY ENGINE_CGROUP=praetor-docker-${NEIGHBOUR_DIRECTORY##*.}
  chmod 755 "$NEIGHBOUR_DIRECTORY"
  # A trap would miss SIGKILL. This process has a session of its own, and cleans up when every other has closed the pipe.
  clean_up="$(declare -f remove_remains); cat; remove_remains \"\$@\""
  exec {running}> >(exec setsid bash -c "$clean_up" - "$NEIGHBOUR_DIRECTORY" "$ENGINE_CGROUP")
  cleaner=$! status=0
  setpriv --pdeathsig KILL unshare --net --ipc --pid --fork --kill-child --mount-proc bash "$0" "$@" || status=$?
  exec {running}>&-
  wait "$cleaner"
  exit "$status"
fi

api=$(realpath "$(dirname "$0")/../../api")
# shellcheck source=job.sh
source "$api/../tests/Release/job.sh"
# shellcheck source=../Neighbours/common.sh
source "$api/../tests/Neighbours/common.sh"
unset "${!DOCKER_@}" "${!COMPOSE_@}" PRAETOR_IMAGE

show_logs() {
  local container
  tail -n 5 ./*.log
  for container in $(docker ps --all --format '{{.Names}}'); do
    echo "==> $container <=="
    docker logs --tail 15 "$container" 2>&1
  done
}
trap '[ $? = 0 ] || show_logs' EXIT

start_engine() {
  # The engine keeps a key in /etc/docker, and would read the machine's settings there.
  mount -t tmpfs tmpfs /etc/docker
  mount -t tmpfs tmpfs /run
  # containerd's plugin "opt" would make a directory in /opt.
  printf '%s\n' 'version = 2' 'disabled_plugins = ["io.containerd.grpc.v1.cri", "io.containerd.internal.v1.opt"]' >containerd.toml
  containerd --config containerd.toml --root "$PWD/containerd" >containerd.log 2>&1 &
  eventually test -S /run/containerd/containerd.sock
  # A relative parent keeps the containers within the limits of this script's own cgroup.
  # Unknown names go to the engine's bridge, which refuses them, and not to the machine's resolvers.
  dockerd --data-root "$PWD/docker" --containerd /run/containerd/containerd.sock --exec-opt native.cgroupdriver=cgroupfs \
    --cgroup-parent "$ENGINE_CGROUP" --dns 172.17.0.1 >docker.log 2>&1 &
  patience=30 eventually docker info
}

# Makes $PRAETOR_COMPOSE the command `docker compose`.
add_compose_plugin() {
  mkdir -p .docker/cli-plugins
  ln -s "$PRAETOR_COMPOSE" .docker/cli-plugins/docker-compose
}

# load_image: sets $image to the name of the variant that starts as root.
load_image() {
  # shellcheck disable=SC2034  # the scripts use it
  image=$(docker load --input "$(released 'praetor_*_linux_x64.root.oci.tar')" | sed -n 's/^Loaded image: //p')
}

address_of() { docker inspect --format '{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' "$1"; }

remove_containers() { docker ps --all --quiet | xargs --no-run-if-empty docker rm --force --volumes >/dev/null; }

is() {
  local printed
  printed=$("${@:2}") || return
  [ "$printed" = "$1" ] || { echo "$printed"; return 1; }
}

check "an engine starts" start_engine
echo "        Docker $(docker version --format '{{.Server.Version}}')"
