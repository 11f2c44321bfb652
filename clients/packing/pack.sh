#!/usr/bin/env bash
# Builds the release packages (docs/operating/installing.md) and their SHA256SUMS.
#   clients/packing/pack.sh [--arm64] [--broker FILE] [--cli FILE] FOLDER [archive] [deb] [image] [tool] [libraries] [chart]
# The default is all kinds. --broker and --cli reuse executables from `dotnet publish`; otherwise this script publishes them.
# --arm64 cross-compiles on x64, and supports only archive and deb.
set -euo pipefail
packing=$(cd "$(dirname "$0")" && pwd)
repository=$(cd "$packing/../.." && pwd)
export DOTNET_NOLOGO=1
umask 022

refuse() { echo "pack.sh: $1" >&2; exit 2; }

broker="" cli="" wants_arm64=""
while [[ ${1:-} == --* ]]; do
  case $1 in
    --arm64) wants_arm64=yes && shift && continue ;;
    --broker) broker=${2:-} ;;
    --cli) cli=${2:-} ;;
    *) refuse "unknown option $1; there are --arm64, --broker FILE and --cli FILE" ;;
  esac
  [[ -f ${2:-} && -x $2 ]] || refuse "$1 needs an executable, and '${2:-}' is none"
  shift 2
done
[ $# -gt 0 ] || refuse "name the folder for the packages: pack.sh [--arm64] [--broker FILE] [--cli FILE] FOLDER [archive] [deb] [image] [tool] [libraries] [chart]"
out=$(realpath -m "$1")
shift

kinds=(archive deb image tool libraries chart) crossing=""
case $(uname -sm):$wants_arm64 in
  "Linux x86_64:") runtime=linux-x64 architecture=amd64 machine=X86-64 ;;
  # The image uses this machine's libraries, and the other kinds are architecture-independent.
  "Linux x86_64:yes") runtime=linux-arm64 architecture=arm64 machine=AArch64 kinds=(archive deb) crossing=yes ;;
  "Linux aarch64:"*) runtime=linux-arm64 architecture=arm64 machine=AArch64 ;;
  *) refuse "packages are made on Linux, for x64 or arm64, and this is $(uname -sm)" ;;
esac
[ $# -gt 0 ] || set -- "${kinds[@]}"
for kind; do [[ " ${kinds[*]} " == *" $kind "* ]] || refuse "'$kind' is no kind${crossing:+ that --arm64 makes}; there are: ${kinds[*]}"; done
version=$(sed -n 's|.*<Version>\(.*\)</Version>.*|\1|p' "$repository/Directory.Build.props")
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$repository" log -1 --format=%ct 2>/dev/null || date +%s)}
export SOURCE_DATE_EPOCH

work=$(mktemp -d)
trap 'kill $(jobs -p) 2>/dev/null || true; rm -rf "$work"' EXIT
mkdir -p "$out"

# publish PROJECT: publishes to $work/published. Cross-linking uses clang, which finds the target's libraries through the target's gcc.
publish() {
  local clang across=()
  if [ -n "$crossing" ]; then
    clang=$(compgen -c clang | grep -xE 'clang(-[0-9]+)?' | sort -V | tail -1) || clang=""
    if [ -z "$clang" ] || ! command -v aarch64-linux-gnu-gcc >/dev/null; then
      refuse "--arm64 needs: apt-get install clang gcc-aarch64-linux-gnu libc6-dev-arm64-cross"
    fi
    across=(-r "$runtime" -p:CppCompilerAndLinker="$clang" -p:ObjCopyName=aarch64-linux-gnu-objcopy)
  fi
  dotnet publish "$repository/$1" -c Release -o "$work/published" -v q "${across[@]}"
}

# take NAME PROJECT FILE: puts the native executable NAME in $work/bin. Publishes PROJECT if FILE is empty.
take() {
  local file=$3
  [ ! -e "$work/bin/$1" ] || return 0
  if [ -z "$file" ]; then
    publish "$2"
    file=$work/published/$1
  fi
  [ ! -e "$file.dll" ] || refuse "$file needs .NET; publish it as native code, without -p:PublishAot=false"
  [[ $(readelf -h "$file") == *"$machine"* ]] || refuse "$file is no executable for $runtime"
  install -D "$file" "$work/bin/$1"
}

# executables FOLDER
executables() {
  take raftlog-broker broker "$broker"
  take raftlog clients/RaftLog.Cli "$cli"
  install -D -t "$1" "$work"/bin/*
}

# notices RUNTIME FOLDER: writes THIRD-PARTY-NOTICES.txt. Restores as for a publish, without changing the checkout's restore output.
notices() {
  local project
  if [ ! -d "$work/restored" ]; then
    for project in broker clients/RaftLog.Cli; do
      dotnet restore "$repository/$project" -r $runtime -p:_IsPublishing=true --artifacts-path "$work/restored" -v q
    done
  fi
  mkdir -p "$2"
  python3 "$packing/notices/notices.py" "$1" "$work"/restored/obj/RaftLog.{Broker,Cli}/project.assets.json >"$2/THIRD-PARTY-NOTICES.txt"
}

# manual FOLDER: copies the docs, which both programs' messages refer to, and the pages that they link.
manual() {
  install -D -m 644 -t "$1" "$repository"/{README.md,CHANGELOG.md,SECURITY.md,CONTRIBUTING.md,LICENSE,broker.schema.json}
  (cd "$repository" && cp -r --parents --no-preserve=mode docs clients/README.md clients/*/README.md "$1")
  notices $runtime "$1"
}

# tarball FOLDER ENTRY: writes a reproducible archive to stdout.
tarball() { tar -C "$1" --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner -c "$2"; }

make_archive() {
  local name=raftlog-$version-$runtime
  executables "$work/$name"
  manual "$work/$name"
  install -m 644 "$repository/broker.yaml" "$work/$name"
  tarball "$work" "$name" | gzip -n >"$out/$name.tar.gz"
}

make_deb() {
  local root=$work/deb completion=$repository/clients/RaftLog.Cli/Completion/completion libc
  executables "$root/usr/bin"
  manual "$root/usr/share/doc/raftlog"
  mv "$root/usr/share/doc/raftlog/"{LICENSE,copyright}
  install -d "$root"/{DEBIAN,etc/raftlog,lib/systemd/system} "$root"/usr/share/{bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d}
  sed '1s|=|=/usr/share/doc/raftlog/|' "$repository/broker.yaml" >"$root/etc/raftlog/broker.yaml"
  # Drop the manual installation instructions before [Unit].
  sed -n 's|/usr/local/bin/|/usr/bin/|; /^\[Unit\]/,$p' "$repository/docs/deploy/raftlog-broker.service" >"$root/lib/systemd/system/raftlog-broker.service"
  install -m 644 "$completion.bash" "$root/usr/share/bash-completion/completions/raftlog"
  install -m 644 "$completion.zsh" "$root/usr/share/zsh/vendor-completions/_raftlog"
  install -m 644 "$completion.fish" "$root/usr/share/fish/vendor_completions.d/raftlog.fish"

  libc=$(readelf --version-info "$work"/bin/* | grep -oP 'GLIBC_\K[0-9.]+' | sort -V | tail -1)
  # To dpkg, 1.0.0~rc.1 comes before 1.0.0.
  sed "s/@VERSION@/${version/-/\~}/; s/@ARCHITECTURE@/$architecture/; s/@LIBC@/$libc/; s/@SIZE@/$(du -sk --apparent-size "$root" | cut -f 1)/" \
    "$packing/debian/control" >"$root/DEBIAN/control"
  install -t "$root/DEBIAN" "$packing"/debian/{postinst,prerm,postrm}
  echo /etc/raftlog/broker.yaml >"$root/DEBIAN/conffiles"
  (cd "$root" && find lib usr -type f -print0 | sort -z | xargs -0 md5sum >DEBIAN/md5sums)
  dpkg-deb --root-owner-group -Zgzip --build "$root" "$out" >/dev/null
}

# The SDK pulls base images only from a registry, so run a temporary registry on loopback.
make_image() {
  local port
  notices $runtime "$work"
  bash "$packing/image/base.sh" "$work/base.tar" "$work/THIRD-PARTY-NOTICES.txt"
  executables "$work/image"
  exec 3< <(exec python3 "$packing/image/registry.py" "$work/base.tar" "$architecture")
  read -r port <&3
  TMPDIR=$work no_proxy=localhost dotnet msbuild "$packing/image/Image.proj" -t:PublishContainer -v:q -nodeReuse:false \
    -p:PublishDir="$work/image/" -p:ContainerRuntimeIdentifier=$runtime -p:ContainerBaseImage="localhost:$port/base:latest" \
    -p:ContainerArchiveOutputPath="$out/raftlog-$version-$runtime.image.tar"
}

make_tool() {
  notices any "$work/tool"
  dotnet pack "$repository/clients/RaftLog.Cli" -c Release -o "$out" -v q \
    -p:CustomAfterMicrosoftCommonTargets="$packing/notices/Tool.targets" -p:ThirdPartyNotices="$work/tool/THIRD-PARTY-NOTICES.txt"
}

make_libraries() {
  dotnet pack "$repository/RaftLog.sln" -c Release -o "$work/libraries" -v q
  # This copy of the tool lacks the third-party notices.
  rm "$work/libraries"/RaftLog.Cli.*
  mv "$work/libraries"/* "$out"
}

make_chart() { tarball "$repository/docs/deploy/helm" raftlog | gzip -n >"$out/raftlog-$version.tgz"; }

for kind; do "make_$kind"; done
cd "$out"
shopt -s nullglob
sha256sum raftlog[-_]* RaftLog.* | tee SHA256SUMS
