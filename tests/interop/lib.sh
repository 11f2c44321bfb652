# Sourced by the interop suites: counts checks, reports failures, and prints the summary line that .ci/run aggregates.
passed=0 failed=0 skipped=0

# check NAME COMMAND... : passes when the command does; its output is shown when it fails.
check() {
  local name=$1 out
  shift
  if out=$("$@" 2>&1); then
    passed=$((passed + 1))
    echo "ok   $name"
  else
    failed=$((failed + 1))
    echo "FAIL $name"
    printf '%s\n' "$out" | tail -30 | sed 's/^/     | /'
  fi
}

# await_broker PID OUT ERR : waits until the broker is ready, then sets $listening to its listener ports and $port to
# the first of them. On failure, prints the reason.
await_broker() {
  for _ in $(seq 1 300); do
    grep -q '^RaftLog is ready' "$2" && break
    kill -0 "$1" 2>/dev/null || break
    sleep 0.1
  done
  read -r -a listening < <(sed -n 's/^RaftLog is ready: kafka=\([^ ]*\) .*/\1/p' "$2" | sed 's/[^,]*://g; s/,/ /g')
  port=${listening[0]:-}
  [ -n "$port" ] || { cat "$3"; return 1; }
}

# make_certificate FOLDER : creates broker.key and ca.crt, a self-signed certificate for 127.0.0.1.
make_certificate() {
  openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc -days 2 -subj /CN=127.0.0.1 -addext subjectAltName=IP:127.0.0.1 \
    -keyout "$1/broker.key" -out "$1/ca.crt" 2>"$1/openssl" || cat "$1/openssl"
}

skip() {
  skipped=$((skipped + 1))
  echo "skip $1: $2"
}

finish() {
  echo "$passed passed, $failed failed, $skipped skipped"
  [ "$failed" -eq 0 ]
}

# add_up SUITES FILE : sums the suites' summary lines. A suite without a summary line counts as failed.
add_up() {
  awk -v suites="$1" '/^[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped$/ { p += $1; f += $3; s += $5; n++ }
    END { if (n < suites) f += suites - n; printf "%d passed, %d failed, %d skipped\n", p, f, s; exit f > 0 }' "$2"
}
