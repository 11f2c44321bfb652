#!/usr/bin/env bash
# Tests the arm64 packages, built on x64 and run under emulation: records of every codec must survive a restart.
#   tests/system/programs/arm64.sh [BROKER CLI]
# BROKER and CLI are native arm64 executables. If omitted, they are published, which takes ten minutes and requires the
# tools listed in docs/operating/installing.md.
# Requires qemu-user, and downloads arm64 libraries from apt's repositories. Installs nothing on this machine.
set -u
. "$(dirname "$0")/../lib.sh"
packages=$work/packages
needs qemu-aarch64 apt-get dpkg-deb readelf python3
given=()
if [ $# -gt 0 ]; then
  given=(--broker "$1" --cli "${2:?name the command line: raftlog}")
else
  needs aarch64-linux-gnu-gcc "$(compgen -c clang | grep -m 1 -xE 'clang(-[0-9]+)?' || echo clang)"
fi

# A sysroot with only the libraries that the Debian package depends on.
export QEMU_LD_PREFIX=$work/system
fetch_libraries() (
  local apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Dir::State="$work/apt" -o Dir::State::status=/dev/null -o Dir::Cache="$work/apt")
  mkdir -p "$work/apt/lists/partial" && cd "$work/apt" && "${apt[@]}" update && "${apt[@]}" download libc6 libssl3 || return
  for library in *.deb; do dpkg-deb --extract "$library" "$QEMU_LD_PREFIX" || return; done
  [ -e "$QEMU_LD_PREFIX/lib" ] || ln -s usr/lib "$QEMU_LD_PREFIX/lib"
)
fetch_libraries >"$work/fetched" 2>&1 || skip_suite "apt has no libc6 and libssl3 for arm64: $(tail -1 "$work/fetched")"

check "the packages are made" bash "$repository/clients/packing/pack.sh" --arm64 "${given[@]}" "$packages"
exit_if_failed
mkdir "$work/archive" && cd "$work/archive" || exit 1
tar -xf "$packages"/*-linux-arm64.tar.gz --strip-components=1
dpkg-deb --extract "$packages"/*_arm64.deb "$work/deb"
export XDG_CONFIG_HOME=$work/settings
unset "${!RAFTLOG_@}"

# start FOLDER: starts FOLDER's broker on the shared data directory. raftlog then runs FOLDER's CLI.
start() {
  programs=$1
  launch broker qemu-aarch64 "$programs/raftlog-broker" "${any_ports[@]}"
  require "the broker starts" await_broker broker
}
raftlog() { timeout 120 qemu-aarch64 "$programs/raftlog" -b "$servers" --timeout 60s "$@"; }

codecs=(none gzip snappy lz4 zstd)
reads_back() { raftlog consume "$1" --until end | cmp - <(seq 2000); }
round_trip() { seq 2000 | raftlog produce "$1" --compression "$1" && reads_back "$1"; }
all_are_there() { for codec in "${codecs[@]}"; do reads_back "$codec" || return; done; }

# Checksums and codecs use CPU-specific instructions. Cross-check with kcat, because a bug shared by the broker and the
# CLI would otherwise go unnoticed.
kcat_agrees() {
  for codec in "${codecs[@]}"; do
    timeout 120 kcat -b "$servers" -C -t "$codec" -e -q -X check.crcs=true | cmp - <(seq 2000) || return
  done
}

check "archive: the notices name .NET for arm64, and no other" test "$(grep -oP 'App\.Runtime\S*\.\Klinux-\w+' THIRD-PARTY-NOTICES.txt | sort -u)" = linux-arm64
start .
for codec in "${codecs[@]}"; do check "archive: produce and consume, compression $codec" round_trip "$codec"; done
if has kcat; then check "archive: kcat reads the same, and checks the checksums" kcat_agrees; else missing_tool "archive: kcat reads the same" "kcat is missing"; fi
crash broker
start .
check "archive: the records are there after kill -9" all_are_there
check "archive: SIGTERM ends it with code 0" stop broker
start "$work/deb/usr/bin"
check "deb: its programs find the records, too" reads_back zstd
stop broker
finish
