#!/usr/bin/env bash
# The packages for arm64, made on x64 and run under emulation: records of every codec go in, and are there after a restart.
#   tests/programs/arm64.sh [BROKER CLI]
# Both are native executables for arm64. Without them they are published, which takes ten minutes and the tools that docs/operating/installing.md names.
# Takes qemu-user, and fetches the libraries for arm64 from where apt has its packages. Nothing is installed into this machine.
set -u
. "$(dirname "$0")/common.sh" raftlog-broker
repository=$(cd "$(dirname "$0")/../.." && pwd)
packages=$work/packages
needs qemu-aarch64 apt-get dpkg-deb readelf python3
given=()
if [ $# -gt 0 ]; then
  given=(--broker "$1" --cli "${2:?name the command line: raftlog}")
else
  needs aarch64-linux-gnu-gcc "$(compgen -c clang | grep -m 1 -xE 'clang(-[0-9]+)?' || echo clang)"
fi

# A system that has the libraries which the Debian package depends on, and no others.
export QEMU_LD_PREFIX=$work/system
fetch_libraries() (
  local apt=(apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o Dir::State="$work/apt" -o Dir::State::status=/dev/null -o Dir::Cache="$work/apt")
  mkdir -p "$work/apt/lists/partial" && cd "$work/apt" && "${apt[@]}" update && "${apt[@]}" download libc6 libssl3 || return
  for library in *.deb; do dpkg-deb --extract "$library" "$QEMU_LD_PREFIX" || return; done
  [ -e "$QEMU_LD_PREFIX/lib" ] || ln -s usr/lib "$QEMU_LD_PREFIX/lib"
)
if ! fetch_libraries >"$work/fetched" 2>&1; then
  skip "everything: apt has no libc6 and libssl3 for arm64: $(tail -1 "$work/fetched")"
  finish
fi

check "the packages are made" bash "$repository/clients/packing/pack.sh" --arm64 "${given[@]}" "$packages"
[ "$failed" -eq 0 ] || finish
mkdir "$work/archive" && cd "$work/archive" || exit 1
tar -xf "$packages"/*-linux-arm64.tar.gz --strip-components=1
dpkg-deb --extract "$packages"/*_arm64.deb "$work/deb"
export XDG_CONFIG_HOME=$work/settings
unset "${!RAFTLOG_@}"

# start FOLDER: the broker of that folder, whose process is $pid, on the data of this one. raftlog is the command line beside it.
start() {
  programs=$1
  : >"$work/broker"
  qemu-aarch64 "$programs/raftlog-broker" --set listeners.0.port=0 --set admin.port=0 >"$work/broker" 2>&1 &
  pid=$!
  await_broker "$pid" "$work/broker"
}
stop() { kill "$pid" && wait "$pid"; }
raftlog() { timeout 120 qemu-aarch64 "$programs/raftlog" -b "$servers" --timeout 60s "$@"; }

codecs=(none gzip snappy lz4 zstd)
reads_back() { raftlog consume "$1" --until end | cmp - <(seq 2000); }
round_trip() { seq 2000 | raftlog produce "$1" --compression "$1" && reads_back "$1"; }
all_are_there() { for codec in "${codecs[@]}"; do reads_back "$codec" || return; done; }

# Checksums and codecs use the processor's own instructions. Two programs with the same mistake in them would still agree with each other.
kcat_agrees() {
  for codec in "${codecs[@]}"; do
    timeout 120 kcat -b "$servers" -C -t "$codec" -e -q -X check.crcs=true | cmp - <(seq 2000) || return
  done
}

check "archive: the notices name .NET for arm64, and no other" test "$(grep -oP 'App\.Runtime\S*\.\Klinux-\w+' THIRD-PARTY-NOTICES.txt | sort -u)" = linux-arm64
start .
for codec in "${codecs[@]}"; do check "archive: produce and consume, compression $codec" round_trip "$codec"; done
if command -v kcat >/dev/null; then check "archive: kcat reads the same, and checks the checksums" kcat_agrees; else skip "kcat is missing"; fi
kill -KILL "$pid"
wait "$pid" 2>/dev/null
start .
check "archive: the records are there after kill -9" all_are_there
check "archive: SIGTERM ends it with code 0" stop
start "$work/deb/usr/bin"
check "deb: its programs find the records, too" reads_back zstd
stop
finish
