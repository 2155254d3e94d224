# shellcheck shell=bash
# Runs the image without a container engine, each container in a network namespace of its own. These namespaces reach
# each other and nothing else. For scripts that source it from the repository's root; needs root.
set -euo pipefail
export BUILDAH_ISOLATION=chroot
store=$PWD/target/deploy
work=$(mktemp -d)
net=cairn$$
declare -A jobs_of=()

buildah() { command buildah --storage-driver vfs --root "$store/images" --runroot "$store/run" "$@"; }

fail() {
  echo "$*" >&2
  exit 1
}

step() { echo "$(date +%T) $*"; }

await() { # COMMAND...: repeats it until it succeeds
  local limit=$((SECONDS + 300))
  until "$@" >"$work/await.log" 2>&1; do
    [ "$SECONDS" -lt "$limit" ] || fail "Still failing after five minutes: $*"$'\n'"$(cat "$work/await.log")"
    sleep 1
  done
}

on() { ip netns exec "$net-$1" "${@:2}"; } # HOST COMMAND...

# The host "hub" has the bridge. Processes that are no containers run there.
add_hub() {
  ip netns add "$net-hub"
  on hub sh -ec 'ip link set lo up; ip link add br0 type bridge; ip address add 10.0.0.1/24 dev br0; ip link set br0 up'
  echo "127.0.0.1 localhost" >"$work/hosts"
  chmod 644 "$work/hosts"
}

add_host() { # HOST NUMBER: its address is 10.0.0.NUMBER
  ip netns add "$net-$1"
  on hub sh -ec "ip link add to$2 type veth peer name eth0 netns $net-$1; ip link set to$2 master br0 up"
  on "$1" sh -ec "ip link set lo up; ip address add 10.0.0.$2/24 dev eth0; ip link set eth0 up"
}

remove_host() { # HOST
  ip netns pids "$net-$1" | xargs -r kill -KILL 2>/dev/null || true
  ip netns delete "$net-$1"
}

add_volume() { install -d -o 10001 -g 10001 "$1"; } # FOLDER

# Of two mounts at one path, Buildah 1.28 takes either. So the image's own volume is removed, like its hosts file below.
add_container() {
  container=$(buildah from --pull-never localhost/cairn)
  buildah config --volume /var/lib/cairn- "$container"
}

contained() { # HOST OPTION... -- CONTAINER COMMAND...
  on "$1" buildah --storage-driver vfs --root "$store/images" --runroot "$store/run" run --network host \
    --no-hosts --volume "$work/hosts:/etc/hosts:ro" "${@:2}"
}

stop() { # HOST: sends SIGTERM to its Java, and fails unless that ends with 0
  local pid
  for pid in $(ip netns pids "$net-$1"); do
    if [ "$(cat "/proc/$pid/comm" 2>/dev/null)" = java ]; then kill "$pid"; fi
  done
  wait "${jobs_of[$1]}" || fail "$1 has ended with $?."
}

finish() {
  local code=$? host
  for host in $(ip netns list | sed -n "s/^$net-\([^ ]*\).*/\1/p"); do remove_host "$host"; done
  wait
  buildah rm --all >/dev/null
  if [ "$code" -eq 0 ]; then rm -rf "$work"; else echo "FAILED. Data and logs are in $work" >&2; fi
}
trap finish EXIT
trap 'exit 130' INT TERM
