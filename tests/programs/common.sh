# Sourced by the suites of this folder: a broker, and programs that are to print something.
#   . common.sh BROKER
# BROKER is the executable (`dotnet publish broker -c Release -o DIR` makes DIR/raftlog-broker).
broker=${1:?name the broker: raftlog-broker}
work=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null; wait; rm -rf "$work"' EXIT
passed=0 failed=0 skipped=0
export DOTNET_NOLOGO=1

pass() { passed=$((passed + 1)); echo "ok   $1"; }
# fail NAME FILE: the end of FILE says why.
fail() { failed=$((failed + 1)); echo "FAIL $1"; tail -20 "$2" | cut -c 1-400; }
skip() { skipped=$((skipped + 1)); echo "skip $1"; }
finish() { echo "$passed passed, $failed failed, $skipped skipped"; exit $((failed > 0)); }

# needs TOOL...: without one of them the suite ends, skipped.
needs() { for tool; do command -v "$tool" >/dev/null || { skip "everything: $tool is missing"; finish; }; done; }

# check NAME COMMAND...: the command succeeds.
check() { if "${@:2}" >"$work/said" 2>&1; then pass "$1"; else fail "$1" "$work/said"; fi; }

# soon COMMAND...: it succeeds within a minute. What it said last is shown.
soon() {
  local end=$((SECONDS + 60))
  until "$@" >"$work/last" 2>&1; do
    [ $SECONDS -lt $end ] || { cat "$work/last"; return 1; }
    sleep 0.5
  done
}

# start_broker: a new one, whose address is $servers from then on.
start_broker() {
  "$broker" --set node.dataDir="$work/data" --set listeners.0.port=0 --set admin.port=0 --set logging.level=warn >"$work/broker" 2>&1 &
  await_broker $! "$work/broker"
}

# await_broker PID FILE: a broker that writes to FILE is ready, and its first listener is $servers from then on; or the suite ends.
await_broker() {
  if ! await "$1" "$2" '^RaftLog is ready'; then
    fail "the broker starts" "$2"
    finish
  fi
  servers=127.0.0.1:$(sed -n 's/^RaftLog is ready: kafka=[^ ,]*:\([0-9]*\)[ ,].*/\1/p' "$2")
}

# free_ports N: for those who have to know each other's before they start.
free_ports() {
  python3 -c '
import socket, sys
taken = [socket.create_server(("127.0.0.1", 0)) for _ in range(int(sys.argv[1]))]
print(*[each.getsockname()[1] for each in taken])' "$1"
}

# await PID FILE PATTERN: until a line of FILE matches, the process has ended, or a minute is over.
await() {
  for _ in $(seq 600); do
    grep -q "$3" "$2" && return
    kill -0 "$1" 2>/dev/null || break
    sleep 0.1
  done
  grep -q "$3" "$2"
}

# shows NAME COMMAND...: the command prints each line of the standard input, the last one as the last of them. What goes on after that is ended.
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
