# Runs suites, adds up their counts and prints the summary.
# A suite is any command whose last count has the form "N passed, N failed, N skipped".
# shellcheck shell=bash
passed=0 failed=0 skipped=0

# A suite or a build that runs longer than this fails. No suite is skipped or shortened for lack of time.
suite_timeout=30m

# why_stopped EXIT_CODE: prints the reason if the command did not end by itself, and fails otherwise.
why_stopped() { [[ $1 =~ ^(124|137)$ ]] && echo "killed, or timed out after $suite_timeout"; }

work=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null; rm -rf "$work"' EXIT

step_name="" step_start=0
# step [NAME]: records the duration of the previous step, and prints the heading of the next one.
step() {
  [ -z "$step_name" ] || record_duration "$step_name" "$step_start"
  step_name=${1:-} step_start=$SECONDS
  [ -z "$step_name" ] || heading "$step_name"
}
heading() { printf '\n== %s (at %s s)\n' "$1" "$SECONDS"; }
record_duration() { printf '%5d s  %s\n' $((SECONDS - $2)) "$1" >>"$work/times"; }

# fail NAME REASON
fail() {
  failed=$((failed + 1))
  echo "$1: $2" >>"$work/failures"
}

# abort NAME REASON: fails and ends the run.
abort() {
  fail "$@"
  finish
}

# skip NAME REASON
skip() {
  skipped=$((skipped + 1))
  echo "skip $1: $2" | tee -a "$work/skips"
}

# missing_tool NAME REASON: a skip for lack of a tool, which is a failure if CI is set.
missing_tool() { if [ -n "${CI:-}" ]; then fail "$@"; else skip "$@"; fi; }

# The function that is called with the NAME and OUTPUT_FILE of each suite that passes.
on_pass=:

# tally NAME EXIT_CODE OUTPUT_FILE: adds a suite's counts, and keeps its failures and skips for the summary.
tally() {
  local name=$1 code=$2 output=$3 failed_before=$failed reason p f s
  grep -E -A 6 '^(FAIL|failed) ' "$output" | grep -vE '^(ok |--)| passed(,| \()|^$' | cut -c 1-400 | awk -v name="$name" '{ print name ": " $0 }' >>"$work/failures"
  grep -E '^skip(ped)? ' "$output" | cut -c 1-200 >>"$work/skips"
  read -r p f s < <(grep -E '^[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped$' "$output" | tail -1 | tr -dc '0-9 \n')
  if reason=$(why_stopped "$code"); then
    fail "$name" "$reason"
  elif [ -z "${p:-}" ]; then
    fail "$name" "exit code $code without a count: $(grep -vE '^ +at |^ *--- End of |^$' "$output" | tail -1 | cut -c 1-400)"
  else
    passed=$((passed + p)) failed=$((failed + f)) skipped=$((skipped + s))
    [ $((p + f + s)) -gt 0 ] || fail "$name" "ran no check"
    if [ "$f" -eq 0 ] && { [ "$code" -ne 0 ] || grep -q '^FAIL ' "$output"; }; then fail "$name" "exit code $code or a FAIL line, although its count has no failure"; fi
  fi
  [ "$failed" -gt "$failed_before" ] || "$on_pass" "$name" "$output"
}

# logged COMMAND...: runs it with the timeout, shows its output and keeps it in $work/output.
# A pipe would wait for every process that the command has left behind.
logged() {
  local pid
  rm -f "$work/output" && touch "$work/output"
  timeout -k 10 "$suite_timeout" "$@" >"$work/output" 2>&1 </dev/null &
  pid=$!
  tail -n +1 -s 0.2 -f --pid "$pid" "$work/output"
  wait "$pid"
}

# suite NAME COMMAND...
suite() {
  local name=$1
  shift
  step "$name"
  logged "$@"
  tally "$name" $? "$work/output"
}

# The names and start times of the running background suites, by process id.
declare -A background_names=() background_starts=()

# background_suite NAME COMMAND...: starts a suite. Its output is printed when it is awaited.
background_suite() {
  # The exit code goes to a file, because `wait -n` misses a process that has ended before the call.
  {
    local output=$work/background-$BASHPID
    timeout -k 10 "$suite_timeout" "${@:2}" >"$output" 2>&1 </dev/null &
    trap 'kill $!' TERM
    wait $!
    echo $? >"$output.code"
  } &
  background_names[$!]=$1 background_starts[$!]=$SECONDS
}

# await_background_suites [COUNT]: waits until at most COUNT are still running; by default none.
await_background_suites() {
  local pid
  step
  while [ ${#background_names[@]} -gt "${1:-0}" ]; do
    sleep 0.2
    for pid in "${!background_names[@]}"; do
      ! kill -0 "$pid" 2>/dev/null || continue
      heading "${background_names[$pid]}"
      record_duration "${background_names[$pid]} (beside other suites)" "${background_starts[$pid]}"
      cat "$work/background-$pid"
      tally "${background_names[$pid]}" "$(cat "$work/background-$pid.code" 2>/dev/null || echo 137)" "$work/background-$pid"
      unset "background_names[$pid]"
    done
  done
}

last_note=""
# Prints the summary, with $last_note before the count, and exits with 0 if nothing failed.
finish() {
  step "summary"
  [ ! -s "$work/skips" ] || { printf '\n== skipped\n' && cat "$work/skips"; }
  printf '\n== durations\n'
  [ ! -s "$work/times" ] || sort -rn "$work/times"
  printf '%5d s  in total\n' "$SECONDS"
  [ ! -s "$work/failures" ] || { printf '\n== failures\n' && cat "$work/failures"; }
  printf '\n%s%s passed, %s failed, %s skipped\n' "${last_note:+$last_note$'\n'}" "$passed" "$failed" "$skipped"
  exit $((failed > 0))
}
