# Sourced by .ci/run: selects suites of the catalog, and runs them.
# shellcheck shell=bash
. .ci/catalog.sh

list() { seed=1 for_each_suite print_suite; }
print_suite() { printf '%-8s %s\n' "$job" "$1"; }

# names JOBS PATTERN: the names of the suites of these jobs that match. Both are extended regular expressions.
names() { list | sed -nE "s/^($1) +//p" | grep -E -- "$2"; }

# run_job full|release [PART|PATTERN]
run_job() {
  local pattern=${2:-} own='full|search' other=release tree seed records
  [ "$1" = full ] || own=release other='full|search'
  ! declare -F "part_$pattern" >/dev/null || pattern="^$pattern: "
  # A suite can be selected by name without knowing its job.
  names "$own" "$pattern" >"$work/selected" || names "$other" "$pattern" >"$work/selected" ||
    abort "$1" "'$2' is no part (${parts[*]}) and matches no suite of .ci/run list"
  [ -z "$pattern" ] || names "$other" "$pattern" | grep -vxFf "$work/selected" | sed "s/^/Left to .ci\/run ${other%|*}: /"

  # Every change gets fresh seeds, and a resumed run keeps its seeds.
  tree=$(files_hash)
  seed=${RAFTLOG_TEST_SEED:-$((16#${tree:0:7} + 1))}
  records=$cache/passed/$tree-$seed
  last_note="To repeat this run: RAFTLOG_TEST_SEED=$seed .ci/run $1${2:+ ${2@Q}}"
  echo "$last_note"

  for_each_suite count_if_passed_earlier
  [ -s "$work/selected" ] || finish
  on_pass=record_pass
  prepare
  for_each_suite run_if_paired
  await_background_suites
  for_each_suite run_if_alone
  finish
}

# search MINUTES: repeats the searches with fresh seeds. A suite that has begun is finished.
search() {
  local name seed deadline
  [[ $1 =~ ^[1-9][0-9]*$ ]] || abort "search" "'$1' is not a number of minutes; try .ci/run search 60"
  build -p:Strict=false
  deadline=$((SECONDS + 60 * $1))
  while [ "$SECONDS" -lt "$deadline" ]; do
    # The random order gives every suite the same chance in a short search.
    for name in $(names search . | shuf | tr ' ' '~'); do
      [ "$SECONDS" -lt "$deadline" ] || break
      echo "${name//\~/ }" >"$work/selected"
      seed=$((RANDOM * 32768 + RANDOM + 1))
      for_each_suite run_search
    done
  done
  last_note="To repeat a suite: RAFTLOG_TEST_SEED=SEED .ci/run full 'NAME\$'"
  finish
}
run_search() { ! is_selected "$1" || suite "$1 (seed $seed)" "${@:2}"; }

is_selected() { grep -qxF -- "$1" "$work/selected"; }
deselect() { grep -vxF -- "$1" "$work/selected" >"$work/remaining"; mv "$work/remaining" "$work/selected"; }

## Records of passed suites. A record has the suite's count and skips.

record_of() { echo "$records/${1//[^a-zA-Z0-9]/-}"; }

# record_pass NAME OUTPUT_FILE: does nothing if a file has changed during the run, or the suite has skipped all its checks.
record_pass() {
  [ "$(files_hash)" = "$tree" ] && grep -qE '^[1-9][0-9]* passed, ' "$2" || return 0
  mkdir -p "$records"
  grep -E '^skip(ped)? |^[0-9]+ passed, ' "$2" >"$(record_of "$1")"
}

count_if_passed_earlier() {
  is_selected "$1" && [ -s "$(record_of "$1")" ] || return 0
  echo "Passed earlier on the same files: $1"
  tally "$1" 0 "$(record_of "$1")"
  deselect "$1"
}

## Running

# prepare: installs the packages, and builds the solution and the executables that the selected suites name.
prepare() {
  local commands installation commit
  mkdir -p "$cache"
  install_packages gcc xz-utils strace e2fsprogs jq chromium prometheus zsh fish iproute2 python3-yaml wine64 \
    python3-avro protobuf-compiler libprotobuf-dev libtest-json-schema-acceptance-perl &
  installation=$!
  build -p:Strict=false
  await_packages "$installation"
  for_each_suite run_if_early
  commands=$(for_each_suite print_command)
  [[ $commands != *"$broker"* ]] || publish broker "$broker"
  [[ $commands != *"$cli"* ]] || publish clients/RaftLog.Cli "$cli" clients
  for commit in "$previous_commit" "$older_commit"; do
    [[ $commands != *"$(release_broker "$commit")"* ]] || build_release "$commit" || for_each_suite skip_without_release
  done
}
print_command() { ! is_selected "$1" || echo "${*:2}"; }

# Uses the variable $commit of prepare.
skip_without_release() {
  [[ $(print_command "$@") == *"$(release_broker "$commit")"* ]] || return 0
  skip "$1" "needs commit $commit, which a shallow clone lacks (git fetch --unshallow)"
  deselect "$1"
}

run_if_early() {
  $early && is_selected "$1" || return 0
  background_suite "$1" nice -n 10 "${@:2}"
  deselect "$1"
}

run_if_paired() {
  ! $alone && is_selected "$1" || return 0
  await_background_suites 1
  with_tools background_suite "$@"
}

run_if_alone() {
  $alone && is_selected "$1" || return 0
  with_tools suite "$@"
}

# with_tools FUNCTION NAME COMMAND...: a suite sees only its own tools, so its result does not depend on the suites before it.
with_tools() {
  local tool
  local -x PATH=$PATH RAFTLOG_PYTHON=${RAFTLOG_PYTHON:-}
  for tool in $tools; do install_tool "$tool" || missing_tool "$2, with $tool" "the tool could not be installed"; done
  "$@"
}
