#!/usr/bin/env bash
# Tests the Windows build under Wine: the file, socket and embedded broker tests, and the published broker under
# SIGKILL.
#   tests/system/programs/windows.sh
# Build the solution first (`dotnet build -c Release`). Requires Wine (`wine64`) and the .NET packs for Windows; without
# them, all checks are skipped.
set -u
. "$(dirname "$0")/../lib.sh"
cd "$repository" || exit 1
wine=$(PATH=$PATH:/usr/lib/wine command -v wine64)
[ -n "$wine" ] || lacks wine64

# Use a private Wine prefix, with no display, menus, debugger or first-start downloads.
export WINEPREFIX=$work/wine WINEDEBUG=-all WINEDLLOVERRIDES="winedbg.exe,winemenubuilder.exe=d"
unset DISPLAY WAYLAND_DISPLAY
# Under Wine 8, .NET's W^X double mapping fails, and thread suspension for GC sometimes fails. Disable W^X and make
# collections rare.
export DOTNET_EnableWriteXorExecute=0 DOTNET_GCgen0size=10000000
# wineserver -k kills only the processes of this Wine prefix.
trap '"$(dirname "$(readlink -f "$wine")")/wineserver64" -k 2>/dev/null; clean_up' EXIT

# build NAME COMMAND...: builds for Windows. The registry may lack the required packages.
build() {
  local name=$1
  shift
  "$@" -c Release -r win-x64 --self-contained -v q -nologo >"$work/build" 2>&1 && return
  grep -qE 'NU1301|NU110[0-9].*win-x64' "$work/build" && skip_suite "the registry has no runtime for Windows"
  fail "$name: builds for Windows" "$work/build"
  exit_if_failed
}

# insist COMMAND...: makes up to three attempts if a process hangs, which sometimes happens under Wine 8. Failed checks
# are not retried.
insist() {
  for attempt in 1 2 3; do
    "$@" && return
    echo "     $2 stood still under Wine, $attempt of 3"
  done
  return 1
}

run_tests() {
  timeout -k 5 100 "$wine" "${@:2}" --progress off --ansi off 2>&1 | tr -d '\r' >"$work/tests"
  counts=$(awk '/^  failed: /{f=$2} /^  succeeded: /{p=$2} /^  skipped: /{s=$2} END{if (p) print p, f, s}' "$work/tests")
  [ -n "$counts" ]
}

# tests FOLDER CLASS...: runs the test classes and counts each test. The classes skip tests that cannot run on Windows
# or under Wine.
tests() {
  local project=${1#*/} folder=tests/$1/bin/Release/net11.0/win-x64 filter=() class counts
  shift
  # Wine 8 breaks dynamically generated methods, such as reflection invoke stubs.
  grep -q ForceInterpretedInvoke "$folder/$project.runtimeconfig.json" ||
    sed -i 's/"configProperties": {/&\n      "Switch.System.Reflection.ForceInterpretedInvoke": true,/' "$folder/$project.runtimeconfig.json"
  for class; do filter+=(--filter-class "$project.$class"); done
  if ! insist run_tests "$project" "$folder/$project.exe" "${filter[@]}"; then
    fail "$project on Windows: ended without its count" "$work/tests"
    return
  fi
  read -r p f s <<<"$counts"
  add_counts "$p" "$f" "$s"
  awk '/^(failed|skipped) /{ said = 1 } /^$/{ said = 0 } said' "$work/tests" | sed 's/^failed /FAIL /; s/^skipped /skip /' | cut -c 1-300
  [ "$f" -gt 0 ] || echo "ok   $project on Windows: $p passed"
}

build "RaftLog.Storage.Tests" dotnet build tests/core/RaftLog.Storage.Tests
build "RaftLog.Client.Tests" dotnet build tests/server/RaftLog.Client.Tests
build "the broker" dotnet publish broker -p:PublishAot=false -o "$work/broker"
WINEDLLOVERRIDES="mscoree,mshtml,winemenubuilder.exe=" "$wine" wineboot -i >"$work/wineboot" 2>&1
"$wine" winecfg -v win10 >>"$work/wineboot" 2>&1

tests core/RaftLog.Storage.Tests Disks.PosixDiskContractTests Disks.WindowsFilesTests RealFilesTests
tests server/RaftLog.Client.Tests Testing.{EmbeddedBrokerTests,FolderTests,CrashTests,TestClusterTests}

# Run the Linux suite against the Windows broker. Under Wine 8, the broker hangs within seconds if the JIT replaces
# running code with optimized code.
cat >"$work/raftlog-broker" <<END
#!/bin/sh
DOTNET_TieredCompilation=0 exec "$wine" "$work/broker/raftlog-broker.exe" "\$@"
END
chmod +x "$work/raftlog-broker"
kill_often() {
  timeout -k 5 150 dotnet run -c Release --no-build --project tests/system/RaftLog.Chaos -- kill --broker "$work/raftlog-broker" --kills 3 --seed 7 --slack 10 >"$work/kill" 2>&1
  counts=$(grep -E '^[0-9]+ passed, [0-9]+ failed, [0-9]+ skipped$' "$work/kill" | tr -dc '0-9 ')
  # An aborted suite proves nothing about the records.
  [ -n "$counts" ] && ! grep -q '^FAIL the suite goes on' "$work/kill"
}
if insist kill_often "the broker"; then
  include "kill -9 on Windows" cat "$work/kill"
else
  fail "kill -9 on Windows: ended without its count" "$work/kill"
fi
finish
