#!/usr/bin/env bash
# Runs the bash blocks of docs/start.md in one shell. Each must print the text block that follows it, and each
# `raftlog explain` command that the output suggests must work. Run it in a namespace, because it uses the default ports.
#   tests/system/programs/isolated tests/system/programs/tutorial.sh CLI
set -u
PATH=$(dirname "$(realpath "${1:?usage: tutorial.sh CLI}")"):$PATH
. "$(dirname "$0")/../lib.sh"
needs kcat python3
cd "$work" || exit

# Writes the blocks to N.bash and N.text.
awk '/^```bash$/ { file = ++n ".bash"; next } /^```text$/ { file = n ".text"; next } /^```/ { file = "" } file { print > file }' \
  "$repository/docs/start.md"

# shows N: the lines of the text block are in the output, in order. "..." matches any text, and spaces may differ.
shows() {
  python3 - "$work/$1.text" "$work/$1.out" <<'END'
import re, sys
expected, output = (open(name).read() for name in sys.argv[1:])
lines = (' '.join(line.split()) for line in output.splitlines())
for wanted in (' '.join(line.split()) for line in expected.splitlines() if line != '...'):
    if not any(re.fullmatch(re.escape(wanted).replace(r'\.\.\.', '.*'), line) for line in lines):
        sys.exit(f'{output}lacks: {wanted}')
END
}

are_ready() { [ "$(cat "$work"/*.out | grep -c '^RaftLog is ready')" -ge ${#pids[@]} ]; }

for ((step = 1; step <= $(find "$work" -name '*.bash' | wc -l); step++)); do
  # shellcheck disable=SC1090 # It is a block of the tutorial.
  . "$work/$step.bash" >>"$work/$step.out" 2>&1 </dev/null
  for started in $(jobs -p); do pids[broker-$started]=$started; done
  require "step $step: the brokers are ready" soon are_ready
  [ ! -e "$work/$step.text" ] || check "step $step prints its output" shows $step
  while read -r -a advice; do
    check "step $step: ${advice[*]}" "${advice[@]}" </dev/null
  done < <(grep -oE 'raftlog explain .*' "$work/$step.out" | sort -u)
done
finish
