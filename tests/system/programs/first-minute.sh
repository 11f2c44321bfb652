#!/usr/bin/env bash
# Tests the README's quick start: install a package, run `raftlog dev` in an empty directory, produce a record, and see
# it in the console. Reports the elapsed time without enforcing a limit.
#   tests/system/programs/first-minute.sh [PACKAGE...]
# PACKAGE is the .deb, .tar.gz or .nupkg. By default, the .NET tool is packed. Requires Node.js and Chromium, like
# tests/system/console/run.sh.
set -u
. "$(dirname "$0")/../lib.sh"
browsing=$repository/tests/system/console
chromium=${RAFTLOG_CHROMIUM:-$(command -v chromium || command -v chromium-browser || command -v google-chrome || echo chromium)}
needs node npm "$chromium"
# Keep the user's profiles and environment variables from redirecting the CLI.
unset "${!RAFTLOG_@}"
export XDG_CONFIG_HOME=$work/settings RAFTLOG_CHROMIUM=$chromium

[ "$browsing/node_modules/.package-lock.json" -nt "$browsing/package-lock.json" ] ||
  check "the packages of the browser's tests install" npm --prefix "$browsing" ci --no-audit --no-fund
if [ $# -eq 0 ]; then
  check "the tool is packed" dotnet pack "$repository/clients/RaftLog.Cli" -o "$work/artifacts" -v q
  set -- "$work"/artifacts/*.nupkg
fi
exit_if_failed

# The README's commands use the default ports, which are always free in a private network namespace.
alone=("$isolated") ports=()
if ! "${alone[@]}" true 2>/dev/null; then
  skip "the usual ports" "needs unshare, ip and user namespaces"
  alone=() ports=(--port 0 --admin-port 0)
fi

# unpack PACKAGE FOLDER: unpacks the package so that raftlog is in FOLDER/usr/bin.
unpack() {
  mkdir -p "$2/usr/bin"
  case $1 in
    *.deb) dpkg-deb --extract "$1" "$2" ;;
    *.tar.gz) tar -xf "$1" -C "$2/usr/bin" --strip-components=1 ;;
    *.nupkg) NUGET_PACKAGES=$2/nuget dotnet tool install RaftLog.Cli --source "$(dirname "$1")" --tool-path "$2/usr/bin" ;;
    *) echo "$1 is no .deb, .tar.gz or .nupkg" && false ;;
  esac
}

first_minute() (
  folder=$(mktemp -d -p "$work")
  unpack "$1" "$folder" && mkdir "$folder/empty" && cd "$folder/empty" &&
    PATH=$folder/usr/bin:$PATH "${alone[@]}" node "$browsing/first-minute.js" "${ports[@]}"
)

for package; do
  name="${package##*/}: installed, started, and the first record seen in the console" since=$SECONDS
  if first_minute "$package" >"$work/said" 2>&1; then
    pass "$name, in $((SECONDS - since)) s ($(tail -1 "$work/said"))"
  else
    fail "$name" "$work/said"
  fi
done
finish
