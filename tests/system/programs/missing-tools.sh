#!/usr/bin/env bash
# Checks that a missing tool or a failed installation fails a run if CI is set, and is a skip otherwise.
#   tests/system/programs/missing-tools.sh
# shellcheck disable=SC2016 # The scripts are expanded by the shell that runs them.
set -u
. "$(dirname "$0")/../lib.sh"
cd "$repository" || exit 1

# ends_with EXIT_CODE COUNT CI SCRIPT
ends_with() {
  CI=$3 bash -c "$4" >"$work/run" 2>&1
  local code=$?
  cat "$work/run"
  [ "$code $(tail -1 "$work/run")" = "$1 $2" ]
}
fails() { ends_with 1 "0 passed, 1 failed, 0 skipped" "$@"; }
skips() { ends_with 0 "0 passed, 0 failed, 1 skipped" "$@"; }

without_tool='. .ci/suites.sh; suite name bash -c ". tests/system/lib.sh; needs no-such-tool"; finish'
check "with CI, a suite that lacks a tool fails" fails true "$without_tool"
check "without CI, it is skipped" skips "" "$without_tool"
check "with CI, another skip stays a skip" skips true '. tests/system/lib.sh; skip_suite "root is missing"'

# These stand in for the package managers, so nothing is installed.
mkdir "$work/bin"
ln -s "$(type -P false)" "$work/bin/apt-get"
ln -s "$(type -P true)" "$work/bin/npm"
PATH=$work/bin:$PATH
installation='. .ci/prerequisites.sh; install_packages no-such-package & await_packages $!; finish'
check "with CI, a failed installation fails" fails true "$installation"
check "without CI, it is reported as skipped" skips "" "$installation"
finish
