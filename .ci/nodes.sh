# shellcheck shell=bash
# Builds a release, and runs nodes of any build. For scripts that source it from the repository's root.
#
# A release is built in target/releases/COMMIT. If RELEASE_BUILDS names a folder that has its built checkout under the
# name COMMIT, that is used instead.
set -euo pipefail
# Most of the time goes into starting Java, so the builds come with an AOT cache. A checkout in RELEASE_BUILDS is only
# read, so its launcher must not write one.
[ -z "${RELEASE_BUILDS:-}" ] || : "${CAIRN_CDS:=off}"
export CAIRN_CDS=${CAIRN_CDS:-use}
unset CAIRN_CONFIG CAIRN_ENDPOINTS

recordings=server/node/src/test/resources/releases
newest=$(sed -n 's/^| [0-9.]* | `\([0-9a-f]*\)` |.*/\1/p' docs/reference/compatibility.md | tail -n 1) # release
work=$(mktemp -d /tmp/cairn-releases.XXXXXX)
# Each run has loopback addresses of its own, so the nodes of a test never meet at a recorded address.
network=127.77.$((RANDOM % 250 + 1))
declare -A pids=()
build=     # the checkout whose nodes and commands run now
members=   # node ids; empty for a standalone node
settings=() # further flags of the nodes

finish() {
  local code=$?
  kill_all || code=1
  if [ "$code" -eq 0 ]; then rm -rf "$work"; else echo "FAILED. Data and logs are in $work" >&2; fi
  exit "$code"
}
trap finish EXIT
trap 'exit 130' INT TERM

fail() {
  echo "$*" >&2
  exit 1
}

built() { # COMMIT: prints the folder of its built checkout
  local tree=${RELEASE_BUILDS:-$PWD/target/releases}/$1
  if [ ! -x "$tree/server/cli/target/cairn/bin/cairn" ]; then
    tree=$PWD/target/releases/$1
    mkdir -p "${tree%/*}" || return
    (
      flock 9 # .ci/nightly builds it beside its other parts
      [ ! -e "$tree/.built" ] || exit 0
      # A newer compiler has warnings that the release could not know.
      rm -rf "$tree" && mkdir "$tree" && git archive "$1" | tar -x -C "$tree" &&
        sed -i 's/<failOnWarning>true/<failOnWarning>false/' "$tree/pom.xml" &&
        cd -P "$tree" && MAVEN_OPTS="-XX:TieredStopAtLevel=1 ${MAVEN_OPTS:-}" ./mvnw -B -ntp -q -DskipTests package &&
        build=$tree CAIRN_CDS=wait cairn version && touch .built
    ) 9>"$tree.lock" >&2 || return
  fi
  echo "$tree"
}

cairn() { "$build/server/cli/target/cairn/bin/cairn" "$@"; }

await() { # COMMAND...: repeats it until it succeeds
  local limit=$((SECONDS + 300))
  until "$@" >"$work/await.log" 2>&1; do
    [ "$SECONDS" -lt "$limit" ] || fail "Still failing after five minutes: $*"$'\n'"$(cat "$work/await.log")"
    sleep 0.5
  done
}

address() { echo "$network.$1:14400"; }

endpoints() { # NODE...
  local node all=
  for node; do all+=,$(address "$node"); done
  echo "${all#,}"
}

begin() { # NAME MEMBERS FLAG...: the next nodes have their directories in a new folder
  kill_all
  folder=$work/$1 members=$2 settings=("${@:3}")
  mkdir "$folder"
  echo "$(date +%T) $1"
}

start() { # NODE...: returns when they accept calls
  local node member flags list=
  for member in $members; do list+=,$member=$network.$member:14401/14402; done
  for node; do
    flags=(--data-dir "$folder/node-$node" --node-id "$node" --listen "$(address "$node")" --metrics-listen off
      --log.segment-size 1MiB --log.max-record 128KiB --log.disk-reserve 4MiB --limits.max-unapplied 1MiB
      --limits.max-key 1KiB --limits.max-value 32KiB "${settings[@]}")
    [ -z "$members" ] || flags+=(--cluster.name test --cluster.members "${list#,}" --peer-listen "$network.$node:14401")
    : >"$folder.$node.out"
    "$build/server/cli/target/cairn/bin/cairn" start "${flags[@]}" >>"$folder.$node.out" 2>>"$folder.$node.log" &
    pids[$node]=$!
  done
  for node; do await has_begun "$node" && runs "$node"; done
}

has_begun() { [ -s "$folder.$1.out" ] || ! kill -0 "${pids[$1]}"; }
runs() { kill -0 "${pids[$1]}" 2>/dev/null || fail "Node $1 has ended: $(tail -n 5 "$folder.$1.log")"; }

stop() { # SIGNAL NAME...: returns when they are gone. Fails if one had already ended by itself.
  local name ended=
  for name in "${@:2}"; do kill -s "$1" "${pids[$name]}" 2>/dev/null || ended+=" $name"; done
  for name in "${@:2}"; do
    wait "${pids[$name]}" 2>/dev/null || true
    unset "pids[$name]"
  done
  [ -z "$ended" ] || { echo "Ended too early:$ended" >&2; return 1; }
}

kill_all() { stop KILL "${!pids[@]}"; }

well() { await cairn cluster status --timeout 60s --endpoints "$(endpoints "$@")"; }

rows() { # COUNT PREFIX...: prints rows for cairn import. Each call has other values.
  local prefix i value=$RANDOM
  for prefix in "${@:2}"; do
    for ((i = 0; i < $1; i++)); do printf '%s/%03d\tvalue %d of %d\n' "$prefix" "$i" "$i" "$value"; done
  done
}

write() { # NODE COUNT PREFIX...
  rows "${@:2}" | cairn import - --format tsv --endpoints "$(address "$1")" >/dev/null
}

start_load() { # ENDPOINTS THREADS PAUSE-MILLIS: $folder/confirmed gets the numbers of the confirmed pairs
  : >"$folder/confirmed"
  java -XX:TieredStopAtLevel=1 -cp "$build/server/cli/target/cairn/lib/cairn.jar" .ci/PairLoad.java "$@" >>"$folder/confirmed" \
    2>"$folder.load.log" &
  pids[load]=$!
}

has_confirmed() { [ "$(wc -l <"$folder/confirmed")" -ge "$1" ]; }
