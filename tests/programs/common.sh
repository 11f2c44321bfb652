# Sourced by the suites in this directory: helpers that start a broker and check program output.
#   . common.sh BROKER
# BROKER is the executable (`dotnet publish broker -c Release -o DIR` makes DIR/raftlog-broker).
broker=${1:?name the broker: raftlog-broker}
work=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null; wait; rm -rf "$work"' EXIT
passed=0 failed=0 skipped=0
export DOTNET_NOLOGO=1

pass() { passed=$((passed + 1)); echo "ok   $1"; }
# fail NAME FILE: records a failure and prints the end of FILE as the reason.
fail() { failed=$((failed + 1)); echo "FAIL $1"; tail -20 "$2" | cut -c 1-400; }
skip() { skipped=$((skipped + 1)); echo "skip $1"; }
finish() { echo "$passed passed, $failed failed, $skipped skipped"; exit $((failed > 0)); }

# needs TOOL...: skips the whole suite if a tool is missing.
needs() { for tool; do command -v "$tool" >/dev/null || { skip "everything: $tool is missing"; finish; }; done; }

# needs_isolation: skips the whole suite if $isolated cannot create a network namespace.
isolated=$(realpath "$(dirname "${BASH_SOURCE[0]}")/isolated")
needs_isolation() { "$isolated" true 2>/dev/null || { skip "everything: needs unshare, ip and user namespaces"; finish; }; }

# block LANGUAGE PAGE: prints the first code block in that language.
block() { awk -v start="\`\`\`$1" '$0 == start { inside = 1; next } inside && /^```$/ { exit } inside' "$2"; }

# check NAME COMMAND...: passes if the command succeeds.
check() { if "${@:2}" >"$work/said" 2>&1; then pass "$1"; else fail "$1" "$work/said"; fi; }

# soon COMMAND...: retries the command for up to a minute, and shows its last output.
soon() {
  local end=$((SECONDS + 60))
  until "$@" >"$work/last" 2>&1; do
    [ $SECONDS -lt $end ] || { cat "$work/last"; return 1; }
    sleep 0.5
  done
}

# start_broker: starts a new broker and sets $servers to its address.
start_broker() {
  "$broker" --set node.dataDir="$work/data" --set listeners.0.port=0 --set admin.port=0 --set logging.level=warn >"$work/broker" 2>&1 &
  await_broker $! "$work/broker"
}

# await_broker PID FILE: waits for the ready line in FILE and sets $servers to the first listener's address. Exits the
# suite on failure.
await_broker() {
  if ! await "$1" "$2" '^RaftLog is ready'; then
    fail "the broker starts" "$2"
    finish
  fi
  servers=127.0.0.1:$(sed -n 's/^RaftLog is ready: kafka=[^ ,]*:\([0-9]*\)[ ,].*/\1/p' "$2")
}

# free_ports N: prints N free ports, for processes that need each other's ports before they start.
free_ports() {
  python3 -c '
import socket, sys
taken = [socket.create_server(("127.0.0.1", 0)) for _ in range(int(sys.argv[1]))]
print(*[each.getsockname()[1] for each in taken])' "$1"
}

# await PID FILE PATTERN: waits until a line of FILE matches, the process exits, or a minute has passed.
await() {
  for _ in $(seq 600); do
    grep -q "$3" "$2" && return
    kill -0 "$1" 2>/dev/null || break
    sleep 0.1
  done
  grep -q "$3" "$2"
}

# shows NAME COMMAND...: reads expected lines from stdin. Waits for the command to print the last of them, checks that
# it has printed all the others, and then stops it.
shows() {
  local name=$1 lines=$work/lines printed=$work/printed pid
  shift
  cat >"$lines"
  "$@" >"$printed" 2>&1 </dev/null &
  pid=$!
  if await "$pid" "$printed" "^$(tail -1 "$lines")\$" && [ -z "$(grep -vxFf "$printed" "$lines")" ]; then pass "$name"; else fail "$name" "$printed"; fi
  kill "$pid" 2>/dev/null
  wait "$pid" 2>/dev/null
}
