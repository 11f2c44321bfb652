# Sourced by every shell suite: checks and their count, background processes, ports and brokers.
# A suite keeps its files in $work, names the broker's executable in $broker, and ends with `finish`.
# shellcheck shell=bash
repository=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
work=$(mktemp -d)
export DOTNET_NOLOGO=1

clean_up() {
  local pid
  { for pid in $(jobs -p); do kill -9 "$pid" || true; done; wait; } 2>/dev/null
  rm -rf "$work"
}
trap clean_up EXIT

## Results. .ci/suites.sh parses these lines.

passed=0 failed=0 skipped=0
add_counts() { passed=$((passed + $1)) failed=$((failed + $2)) skipped=$((skipped + $3)); }

# pass NAME
pass() { add_counts 1 0 0 && echo "ok   $1"; }
# fail NAME FILE: prints the end of FILE as the reason.
fail() { add_counts 0 1 0 && echo "FAIL $1" && tail -30 "$2" | cut -c 1-400 | sed 's/^/     | /'; }
# skip NAME REASON
skip() { add_counts 0 0 1 && echo "skip $1: $2"; }
# missing_tool NAME REASON: a skip for lack of a tool, which is a failure if CI is set.
missing_tool() { if [ -n "${CI:-}" ]; then fail "$1: $2" /dev/null; else skip "$@"; fi; }

# finish: prints the count, and fails if a check has failed.
finish() {
  echo "$passed passed, $failed failed, $skipped skipped"
  [ "$failed" -eq 0 ]
}
exit_if_failed() { [ "$failed" -eq 0 ] || finish || exit; }

# check NAME COMMAND...: passes if the command succeeds. The command runs in this shell, so it can set variables.
check() { if "${@:2}" >"$work/check.out" 2>&1; then pass "$1"; else fail "$1" "$work/check.out"; fi; }

# require NAME COMMAND...: a step of the setup. Only its failure counts, and ends the suite.
require() { "${@:2}" >"$work/check.out" 2>&1 || { fail "$1" "$work/check.out"; exit_if_failed; }; }

# include NAME COMMAND...: runs another suite, shows its checks, and adds its count to this suite's.
include() {
  local count='^[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped$' code p f s
  "${@:2}" 2>&1 | tee "$work/include.out" | grep --line-buffered -vE "$count"
  code=${PIPESTATUS[0]}
  if read -r p _ f _ s _ < <(grep -E "$count" "$work/include.out" | tail -1); then
    add_counts "$p" "$f" "$s"
    [ "$code" -eq 0 ] || [ "$f" -gt 0 ] || fail "$1: exit code $code, although its count has no failure" /dev/null
  else
    fail "$1: exit code $code without a count" "$work/include.out"
  fi
}

## Prerequisites

# skip_suite REASON: ends the suite with a skip.
skip_suite() {
  skip "${0#"$repository"/}" "$1"
  finish
  exit
}

# lacks TOOL: ends the suite for lack of a tool.
lacks() {
  missing_tool "${0#"$repository"/}" "$1 is missing"
  finish
  exit
}

has() { command -v "$1" >/dev/null; }

# needs PROGRAM...: ends the suite if a program is missing.
needs() {
  local program
  for program; do has "$program" || lacks "$program"; done
}

isolated=$repository/tests/system/programs/isolated
needs_isolation() {
  [ "$(uname)" != Linux ] || needs unshare ip
  "$isolated" true 2>/dev/null || skip_suite "needs Linux with user namespaces"
}

## Assertions

# expect PATTERN COMMAND...: the command succeeds, and a line of its output matches the extended regular expression.
expect() {
  local output
  output=$("${@:2}") || { echo "$output"; return 1; }
  grep -qE -- "$1" <<<"$output" || { echo "no /$1/ in: $output"; return 1; }
}

# within SECONDS COMMAND...: retries the command until it succeeds. After that time, fails with the last output.
within() {
  local deadline=$((SECONDS + $1))
  until "${@:2}" >"$work/attempt.out" 2>&1; do
    [ "$SECONDS" -lt "$deadline" ] || { cat "$work/attempt.out"; return 1; }
    sleep 0.2
  done
}
soon() { within 60 "$@"; }

# shows NAME COMMAND...: a check that reads the expected lines from stdin. Waits until the command has printed the last
# of them, passes if it has also printed the others, and stops the command.
shows() {
  cat >"$work/program.expected"
  launch program "${@:2}"
  check "$1" printed_expected_lines
  stop program 2>/dev/null
}
printed_expected_lines() {
  await_line program "^$(tail -1 "$work/program.expected")\$" || return
  ! grep -qvxFf "$work/program.log" "$work/program.expected" || ! cat "$work/program.log"
}

## Background processes

declare -A pids

# launch NAME COMMAND...: starts a process, with its id in ${pids[NAME]} and its output in $work/NAME.log.
# A function that is given as the command must `exec` its program, so that signals reach the program.
launch() {
  # Truncating in the background would let `await_line` find a line of the previous process.
  : >"$work/$1.log"
  "${@:2}" >>"$work/$1.log" 2>&1 </dev/null &
  pids[$1]=$!
}

is_running() { kill -0 "${pids[$1]}" 2>/dev/null; }

# await NAME COMMAND...: retries the command while the process runs. Fails with the end of the process's log.
# The limit is a number of attempts: a minute on an idle machine, and longer on a busy one.
await() {
  for _ in {1..600}; do
    "${@:2}" && return
    is_running "$1" || break
    sleep 0.1
  done
  "${@:2}" && return
  tail -25 "$work/$1.log"
  if is_running "$1"; then echo "timed out waiting for $1: ${*:2}"; else echo "$1 has exited"; fi
  return 1
}

# await_line NAME PATTERN: waits until a line of the process's log matches the basic regular expression.
await_line() { await "$1" grep -q -- "$2" "$work/$1.log"; }

# stop NAME: sends SIGTERM, and returns the process's exit code.
stop() { kill "${pids[$1]}" && wait "${pids[$1]}"; }

# crash NAME...: sends SIGKILL to all at once, and waits for their exit. Fails if none was running.
crash() {
  local name victims=()
  for name; do victims+=("${pids[$name]}"); done
  { kill -9 "${victims[@]}" && ! wait "${victims[@]}"; } 2>/dev/null
}

## Brokers

any_ports=(--set listeners.0.port=0 --set admin.port=0)

# start_broker [OPTION...]: starts a single broker as the process "broker", and waits until it is ready.
# shellcheck disable=SC2120 # Some suites give no option.
start_broker() {
  launch broker "${broker:?}" --set node.dataDir="$work/data" "${any_ports[@]}" "$@"
  await_broker broker
}

# await_broker NAME: waits for the ready line. Sets $listeners to the loopback address of each listener, $servers to the
# first of these, and $admin_url.
# shellcheck disable=SC2034 # The suites read the variables.
await_broker() {
  local addresses
  await_line "$1" '^RaftLog is ready: .* startup=' || return
  read -r addresses admin_url < <(sed -n 's/^RaftLog is ready: kafka=\([^ ]*\) admin=\([^ ]*\) .*/\1 \2/p' "$work/$1.log")
  mapfile -t listeners < <(tr , '\n' <<<"$addresses" | sed 's/.*:/127.0.0.1:/')
  servers=${listeners[0]}
}

# free_ports N: prints N free ports, for processes that restart or that need each other's ports before they start.
free_ports() {
  python3 -c '
import socket, sys
taken = [socket.create_server(("127.0.0.1", 0)) for _ in range(int(sys.argv[1]))]
print(*[each.getsockname()[1] for each in taken])' "$1"
}

# plan_cluster [OPTION...]: chooses the ports of brokers 1 to 3, which will start with these options. Sets $seeds,
# $bootstrap, ${client_ports[ID]} and ${admin_ports[ID]}.
# shellcheck disable=SC2034,SC2120 # The suites read the variables, and some give no option.
plan_cluster() {
  local ports
  read -r -a ports < <(free_ports 9)
  client_ports=("" "${ports[@]:0:3}") admin_ports=("" "${ports[@]:3:3}") node_options=("$@")
  bootstrap=127.0.0.1:${ports[0]},127.0.0.1:${ports[1]},127.0.0.1:${ports[2]}
  seeds=1@127.0.0.1:${ports[6]},2@127.0.0.1:${ports[7]},3@127.0.0.1:${ports[8]}
}

# launch_node ID: starts a broker of the cluster as the process "broker-ID", with its data in $work/data-ID.
launch_node() {
  launch "broker-$1" "${broker:?}" --set node.id="$1" --set node.dataDir="$work/data-$1" --set cluster.seeds="$seeds" \
    --set listeners.0.port="${client_ports[$1]}" --set admin.port="${admin_ports[$1]}" "${node_options[@]}"
}

# start_nodes ID...: starts these brokers together, and waits until they are ready.
start_nodes() {
  local id
  for id; do launch_node "$id"; done
  for id; do await_broker "broker-$id" || return; done
}

## Inputs

# make_certificate: creates $work/broker.key and $work/ca.crt, a self-signed certificate for 127.0.0.1.
make_certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2 -subj /CN=127.0.0.1 \
    -addext subjectAltName=IP:127.0.0.1 -keyout "$work/broker.key" -out "$work/ca.crt"
}

# block LANGUAGE PAGE [N]: prints the page's first, or Nth, code block in that language.
block() { awk -v start="\`\`\`$1" -v wanted="${3:-1}" '$0 == "```" { inside = 0 } inside; $0 == start { inside = ++n == wanted }' "$2"; }
