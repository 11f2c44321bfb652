#!/usr/bin/env bash
# The console in a browser, against brokers that are started for it.
#   tests/system/console/run.sh BROKER            checks the sources, and every page and write
#   tests/system/console/run.sh BROKER measure    how quick it is with 1,000 topics and 10,000 groups
#   tests/system/console/run.sh BROKER cpu        what an open page costs those brokers, and what none does (Linux only)
#   tests/system/console/run.sh BROKER picture    makes docs/operating/console.png
# BROKER is the executable. Needs Node.js 26, and Chromium on the PATH or named by RAFTLOG_CHROMIUM.
set -u
broker=${1:?usage: run.sh BROKER [measure|cpu|picture]}
. "$(dirname "$0")/../lib.sh"
here=$repository/tests/system/console
sources=$repository/src/RaftLog.Console

export RAFTLOG_CHROMIUM=${RAFTLOG_CHROMIUM:-$(command -v chromium || command -v chromium-browser || command -v google-chrome)}
needs npm
[ -n "$RAFTLOG_CHROMIUM" ] || lacks Chromium

install() { # FOLDER: unless it has what its lock file says
  [ "$1/node_modules/.package-lock.json" -nt "$1/package-lock.json" ] || (cd "$1" && npm ci --no-audit --no-fund)
}

case ${2:-} in
  "") ;;
  measure | cpu | picture) install "$here" && node "$here/$2.js" "$broker"; exit ;;
  *) echo "run.sh: '$2' is none of measure, cpu and picture" >&2 && exit 2 ;;
esac

is_current() {
  npm --prefix "$sources" run --silent build -- --outDir "$work/dist" --logLevel warn || return 1
  diff -rq "$work/dist" "$sources/../RaftLog.Server.AdminApi/Console/dist" || { echo "Run 'npm run build' in src/RaftLog.Console."; return 1; }
}

check "the packages of the sources install" install "$sources"
check "the packages of the tests install" install "$here"
check "types and format" npm --prefix "$sources" run --silent check
check "the unit tests" npm --prefix "$sources" run --silent test
check "the built files are those of the sources" is_current
include acceptance.js node "$here/acceptance.js" "$broker"
include management.js node "$here/management.js" "$broker"
finish
