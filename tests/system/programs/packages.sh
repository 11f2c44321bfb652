#!/usr/bin/env bash
# Tests the archive, the Debian package, the container image and the .NET tool: installs each outside the checkout,
# starts a broker, produces and consumes. Of the libraries and the chart, it checks only the versions and checksums.
#   tests/system/programs/packages.sh BROKER CLI
# BROKER and CLI are native executables (`dotnet publish broker`, `dotnet publish clients/RaftLog.Cli`). Installs
# nothing on this machine. Checks that need root (and, for the image, namespaces) are skipped if these are unavailable.
set -u
broker=${1:?usage: packages.sh BROKER CLI}
cli=${2:?name the command line: raftlog}
. "$(dirname "$0")/../lib.sh"
packages=$work/packages
needs dpkg readelf curl jq python3
if [ -e "$broker.dll" ] || [ -e "$cli.dll" ]; then
  skip_suite "the executables are not native"
fi
check "the packages are made" bash "$repository/clients/packing/pack.sh" --broker "$broker" --cli "$cli" "$packages"
exit_if_failed
cd "$packages" || exit 1
check "SHA256SUMS has the sum of every package" diff <(sha256sum --check SHA256SUMS | sed 's/: OK$//' | sort) <(find . -type f ! -name SHA256SUMS -printf '%P\n' | sort)
version=$("$broker" --version | grep -oE '[0-9]+\.[0-9]+\.[0-9]+[^ +]*' | head -1)
check "the client's package has the broker's version" test -f "RaftLog.Client.$version.nupkg"
check "so has the chart" grep -qx "appVersion: \"$version\"" <(tar -xOf "raftlog-$version.tgz" raftlog/Chart.yaml)
cd "$work" || exit 1
# Keep the user's profiles and environment variables from redirecting the CLI.
export XDG_CONFIG_HOME=$work/settings
chromium=${RAFTLOG_CHROMIUM:-}
unset "${!RAFTLOG_@}"

# reads_back RAFTLOG...: asserts that this CLI consumes round_trip's record from $servers.
reads_back() { [ "$("$@" consume greetings -b "$servers" --from start -n 1 --timeout 60s)" = hello ]; }
round_trip() { "$@" topic create greetings -b "$servers" && echo hello | "$@" produce greetings -b "$servers" && reads_back "$@"; }

# start FOLDER COMMAND...: starts a broker in that folder.
start() {
  mkdir -p "$1"
  launch broker env -C "$1" "${@:2}"
  require "the broker starts" await_broker broker
}

# List the bundled dependencies according to the SDK and npm, named as in the third-party notices.
python3 -m zipfile --extract "$packages"/RaftLog.Cli.*.nupkg "$work/nupkg"
{
  jq -r '.libraries as $all | .targets[] | to_entries[] | select(.value.runtime and $all[.key].type == "package") | .key | sub("/"; " ")' "$work"/nupkg/tools/*/any/raftlog.deps.json
  jq -r '.dependencies | keys[] | "## " + .' "$repository/src/RaftLog.Console/package.json"
  sed -n 's/.*<PackageReference Include="\([^"]*\)".*/\1/p' "$repository"/broker/*.csproj
} >"$work/contained"
runtime=(Microsoft.NETCore.App.Runtime Microsoft.AspNetCore.App.Runtime)

# credits FOLDER [NAME]...: asserts that the notices in FOLDER list all bundled dependencies and each NAME.
credits() {
  local name contained
  mapfile -t contained <"$work/contained"
  grep -q '^Snappier ' "$work/contained" || { echo "raftlog.deps.json names no libraries" && return 1; }
  for name in "${contained[@]}" "${@:2}"; do grep -qwF -- "$name" "$1/THIRD-PARTY-NOTICES.txt" || { echo "$name is missing" && return 1; }; done
}

# refuses_library XML: asserts that packaging fails for a library with this XML in its nuspec.
refuses_library() {
  mkdir -p "$work/unknown/1.0"
  echo "<package><metadata>$1</metadata></package>" >"$work/unknown/1.0/unknown.nuspec"
  jq -n --arg work "$work" '{targets: {any: {"Unknown/1.0": {type: "package", runtime: {"Unknown.dll": {}}}}}, packageFolders: {($work): {}}, project: {frameworks: {}}}' >"$work/assets.json"
  ! python3 "$repository/clients/packing/notices/notices.py" any "$work/assets.json" 2>"$work/refusal" && grep '^notices.py: Unknown ' "$work/refusal"
}
check "notices: a library without a licence is refused" refuses_library ""
check "notices: so is one whose licence is new to us" refuses_library '<license type="expression">AGPL-3.0-only</license>'

archive() {
  local folder=$work/archive
  mkdir "$folder"
  tar -xf "$packages"/*.tar.gz -C "$folder" --strip-components=1
  check "archive: has the notices of all that it contains" credits "$folder" "${runtime[@]}"
  start "$folder" ./raftlog-broker "${any_ports[@]}"
  check "archive: start, produce, consume" round_trip "$folder/raftlog"
  stop broker
  start "$folder" sh -c 'exec "$@" <&- 2>&-' sh ./raftlog-broker "${any_ports[@]}"
  check "archive: serves without stdin and stderr" reads_back "$folder/raftlog"
  check "archive: and stops with code 0" stop broker
}

tool() {
  local package=("$packages"/RaftLog.Cli.*.nupkg) version
  version=$(basename "${package[0]}" .nupkg)
  echo "<configuration><packageSources><clear /><add key=\"packed\" value=\"$packages\" /></packageSources></configuration>" >"$work/nuget.config"
  check "tool: installs" env NUGET_PACKAGES="$work/nuget" \
    dotnet tool install RaftLog.Cli --version "${version#RaftLog.Cli.}" --tool-path "$work/tool" --configfile "$work/nuget.config"
  check "tool: has the notices of all that it contains" credits "$work/nupkg"
  start "$work/of-tool" "$work/tool/raftlog" broker run "${any_ports[@]}"
  check "tool: start, produce, consume" round_trip "$work/tool/raftlog"
  stop broker
}

# The temporary root lacks the package's dependencies; the executables load those libraries from the host.
deb() {
  local root=$work/root dpkg unit
  dpkg=(dpkg --root="$root" --log="$work/dpkg.log" --force-script-chrootless --force-depends)
  mkdir -p "$root"/{etc,var/lib/dpkg}
  touch "$root"/etc/{passwd,group}
  check "deb: installs" "${dpkg[@]}" --install "$packages"/*.deb
  check "deb: has the notices of all that it contains" credits "$root/usr/share/doc/raftlog" "${runtime[@]}"
  check "deb: makes the unit's user" grep "^$(sed -n 's/^User=//p' "$root"/lib/systemd/system/*.service):" "$root/etc/passwd"
  read -r -a unit < <(sed -n "/^ExecStart=/ { s| /| $root/|g; s|^ExecStart=|$root|p }" "$root"/lib/systemd/system/*.service)
  start "$root/var/lib/raftlog" "${unit[@]}" "${any_ports[@]}"
  check "deb: start as the unit does, produce, consume" round_trip "$root/usr/bin/raftlog"
  stop broker

  echo "# mine" >>"$root/etc/raftlog/broker.yaml"
  "${dpkg[@]}" --install "$packages"/*.deb >/dev/null 2>&1
  check "deb: an upgrade keeps a changed configuration" grep -x "# mine" "$root/etc/raftlog/broker.yaml"
  check "deb: is purged" "${dpkg[@]}" --purge raftlog
  check "deb: leaves nothing but the data" test ! -e "$root/usr/bin/raftlog" -a ! -e "$root/etc/raftlog" -a -d "$root/var/lib/raftlog/data"
  "${dpkg[@]}" --install "$packages"/*.deb >/dev/null 2>&1
  start "$root/var/lib/raftlog" "${unit[@]}" "${any_ports[@]}"
  check "deb: installed again, it has its records" reads_back "$root/usr/bin/raftlog"
  stop broker
}

# create NAME: simulates a container with the image's layers in a directory and an empty network namespace.
create() {
  local layer
  mkdir "$work/$1"
  for layer in $(jq -r '.[0].Layers[]' "$work/image/manifest.json"); do tar -xpf "$work/image/$layer" -C "$work/$1" --numeric-owner; done
  touch "$work/$1"/dev/{null,urandom}
  { echo "127.0.0.1 localhost" && printf '192.0.2.%s raftlog-%s\n' 1 1 2 2 3 3; } >"$work/$1/etc/hosts"
  launch "network-$1" unshare --net sh -c 'ip link set lo up && echo alone && exec sleep 3600'
  require "image: a network of its own" await_line "network-$1" '^alone$'
}

# enter NAME [VARIABLE=VALUE]... COMMAND...: sets $entering to a command line that runs COMMAND in the container, with
# the image's user and environment. If $volume is set, that directory is bind-mounted.
enter() {
  # shellcheck disable=SC2016 # The inner shell expands the variables.
  local mounting='mount -t proc proc "$0/proc" && for device in null urandom; do mount --bind /dev/$device "$0/dev/$device"; done'
  [ -z "${volume:-}" ] || mounting+=" && mount --bind \"\$0$volume\" \"\$0$volume\""
  entering=(nsenter --target "${pids[network-$1]}" --net unshare --mount sh -c "$mounting"' && exec "$@"' "$work/$1"
    chroot --userspec="$(jq -r .config.User "$settings")" "$work/$1" /usr/bin/env -i "${variables[@]}" "${@:2}")
}
inside() { enter "$@" && "${entering[@]}"; }

# refuses_volume FOLDER TEXT: asserts that, with a volume at FOLDER, the broker exits with code 2 and prints TEXT.
refuses_volume() {
  volume=$1 inside alone timeout 60 "${entry[@]}" >"$work/refusal" 2>&1
  [ $? = 2 ] && grep -F "$2" "$work/refusal" || ! cat "$work/refusal"
}

image() {
  mkdir "$work/image"
  tar -xf "$packages"/*.image.tar -C "$work/image"
  settings=$work/image/$(jq -r '.[0].Config' "$work/image/manifest.json")
  mapfile -t variables < <(jq -r '.config.Env[]' "$settings")
  mapfile -t entry < <(jq -r '.config.Entrypoint[]' "$settings")
  check "image: is not root's, and names its volume and its ports" jq -e \
    '.config | .User == "1000:1000" and (.Volumes | keys) == ["/var/lib/raftlog"] and (.ExposedPorts | keys) == ["9092/tcp", "9093/tcp", "9644/tcp"]' "$settings"
  check "image: is the one that compose.yaml names" grep "image: $(jq -r '.[0].RepoTags[0]' "$work/image/manifest.json")\$" "$repository/docs/deploy/compose.yaml"

  create alone
  check "image: has the notices of all that it contains" credits "$work/alone/usr/share/doc/raftlog" "${runtime[@]}"
  check "image: refuses to leave a volume at Kafka's folder empty" refuses_volume /var/lib/kafka/data "set KAFKA_LOG_DIRS=/var/lib/kafka/data"
  enter alone "${entry[@]}"
  start "$work" "${entering[@]}"
  check "image: start without a variable, produce, consume" round_trip inside alone raftlog
  check "image: has what the preStop hook of kubernetes.yaml takes" inside alone timeout 60 sh -c 'sleep 0 && until curl -sf -X PUT http://localhost:9644/restartz; do sleep 1; done'
  check "image: the data is in the volume" test -d "$work/alone/var/lib/raftlog/data"
  check "image: SIGTERM ends it with code 0" stop broker

  volume=/var/lib/kafka/data enter alone KAFKA_LOG_DIRS=/var/lib/kafka/data KAFKA_ADVERTISED_LISTENERS=PLAINTEXT://localhost:29092 KAFKA_HEAP_OPTS=-Xmx1G "${entry[@]}"
  start "$work" "${entering[@]}"
  check "image: start with Kafka's variables, produce, consume" round_trip inside alone raftlog
  check "image: the log names what is ignored, once" test "$(grep -c 'ignored: KAFKA_HEAP_OPTS' "$work/broker.log")" -eq 1
  stop broker
}

# Runs three containers on a bridge network, with the environment variables from compose.yaml.
compose() {
  local id own bridge=(nsenter --target "${pids[network-alone]}" --net ip link)
  "${bridge[@]}" add project up type bridge
  for id in 1 2 3; do
    create raftlog-$id
    "${bridge[@]}" add to-$id master project up type veth peer name eth0 netns "${pids[network-raftlog-$id]}"
    nsenter --target "${pids[network-raftlog-$id]}" --net sh -c "ip address add 192.0.2.$id/24 dev eth0 && ip link set eth0 up"
    mapfile -t own < <(python3 -c '
import sys, yaml
for name, value in yaml.safe_load(sys.stdin)["services"][sys.argv[1]]["environment"].items(): print(f"{name}={value}")' raftlog-$id <"$repository/docs/deploy/compose.yaml")
    enter raftlog-$id "${own[@]}" "${entry[@]}"
    launch "broker-$id" "${entering[@]}"
  done
  for id in 1 2 3; do require "compose.yaml: broker $id starts" await_broker "broker-$id"; done
  servers=raftlog-1:9092
  check "compose.yaml: three brokers start, produce, consume" round_trip inside raftlog-2 raftlog
  stop broker-1
  servers=raftlog-3:9092
  check "compose.yaml: two of them have the record" reads_back inside raftlog-2 raftlog
}

archive
tool
RAFTLOG_CHROMIUM=$chromium include "the first minute" bash "$repository/tests/system/programs/first-minute.sh" "$packages"/{*.deb,*.tar.gz,RaftLog.Cli.*.nupkg}
if [ "$(id -u)" -eq 0 ]; then deb; else skip "deb" "needs root"; fi
if [ "$(id -u)" -ne 0 ] || ! unshare --net --mount sh -c "ip link add project type bridge && mount -t proc proc '$packages'" 2>/dev/null; then
  skip "image" "needs root, namespaces and ip"
else
  image
  if python3 -c 'import yaml' 2>/dev/null; then compose; else missing_tool "compose.yaml" "needs Python's yaml"; fi
fi
finish
