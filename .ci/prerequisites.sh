# Installs and builds what the suites need.
# shellcheck shell=bash
. .ci/suites.sh

# Tools and native builds stay here between runs.
cache=$PWD/artifacts/ci

# Optional files of Apache Kafka beside the checkout. The checks that use them are reported as skipped without them.
optional_folder() { [ -n "${!1:-}" ] || [ ! -d "../shared/$2" ] || export "$1=$(realpath "../shared/$2")"; }
optional_folder RAFTLOG_KAFKA peers/kafka
optional_folder RAFTLOG_KAFKA_STREAMS peers/streams
optional_folder RAFTLOG_KAFKA_SCHEMAS kafka-protocol/messages

# install_packages DEBIAN_PACKAGE...: also installs the Kafka clients that every job uses.
install_packages() {
  local runtimes=() code=0
  command -v javac >/dev/null || runtimes+=(default-jdk-headless)
  command -v npm >/dev/null || runtimes+=(npm)
  apt_install kcat curl python3-kafka python3-snappy python3-lz4 python3-zstandard "${runtimes[@]}" "$@" || code=1
  npm_install --prefix tests/system/interop/kafkajs || { echo "npm could not install kafkajs" && code=1; }
  return $code
}

# await_packages PID: waits for an install_packages in the background.
await_packages() { wait "$1" || missing_tool "the packages" "the installation failed; see the errors above"; }

apt_install() {
  local package missing=()
  for package; do dpkg-query -W -f '${Status}' "$package" 2>/dev/null | grep -q 'ok installed' || missing+=("$package"); done
  [ ${#missing[@]} -gt 0 ] || return 0
  { timeout 5m apt-get update -qq && DEBIAN_FRONTEND=noninteractive timeout 15m apt-get install -y -qq "${missing[@]}"; } >"$work/apt" 2>&1 && return
  tail -5 "$work/apt"
  echo "apt-get could not install ${missing[*]}"
  return 1
}

npm_install() { timeout 5m npm install --ignore-scripts --no-audit --no-fund --silent "$@"; }

# conda_install FOLDER PACKAGE...: installs from conda-forge into $cache/FOLDER.
conda_install() {
  [ -d "$cache/$1" ] || timeout 10m micromamba create -q -y -p "$cache/$1" -c conda-forge "${@:2}" >/dev/null || { rm -rf "${cache:?}/$1" && false; }
}

# install_tool NAME: makes a tool that few suites need available, through PATH or its variable.
install_tool() {
  case $1 in
    # Debian's kafka-python is too old for read_committed.
    kafka-python) conda_install python kafka-python=2.3.0 && export RAFTLOG_PYTHON=$cache/python/bin/python ;;
    actionlint) conda_install actionlint actionlint && PATH=$cache/actionlint/bin:$PATH ;;
    helm) conda_install helm kubernetes-helm && PATH=$cache/helm/bin:$PATH ;;
    helm3) conda_install helm3 'kubernetes-helm<4' && PATH=$cache/helm3/bin:$PATH ;;
    kubernetes) conda_install kubernetes kubernetes-server kubernetes-client etcd && PATH=$cache/kubernetes/bin:$PATH ;;
    s3) conda_install s3 seaweedfs garage && PATH=$PATH:$cache/s3/bin ;;
    azurite) npm_install --prefix "$cache/azurite" azurite@3.38.0 && PATH=$PATH:$cache/azurite/node_modules/.bin ;;
    arm64) apt_install qemu-user clang gcc-aarch64-linux-gnu libc6-dev-arm64-cross ;;
    postgres) [ -d /usr/lib/postgresql ] || { conda_install postgres postgresql && PATH=$cache/postgres/bin:$PATH; } ;;
    mariadb) apt_install mariadb-server ;;
    schema-clients) npm_install --prefix tests/system/interop/schemaregistry ;;
    legacy-clients) apt_install python3-xxhash && npm_install --prefix tests/system/interop/kafka-node ;;
    kerberos) apt_install krb5-kdc krb5-admin-server krb5-user libsasl2-modules-gssapi-mit python3-gssapi faketime ;;
    botocore) apt_install python3-botocore ;;
    pwsh) conda_install powershell powershell && PATH=$PATH:$cache/powershell/bin ;;
    *) abort "install_tool" "there is no tool '$1'" ;;
  esac
}

# Runtime settings for MSBuild and the compiler: fewer garbage collections, and less recompiling of their own code. The
# numbers are hexadecimal.
for_compilers=(env DOTNET_gcConcurrent=0 DOTNET_GCDynamicAdaptationMode=0 DOTNET_GCgen0size=8000000 DOTNET_TC_CallCountThreshold=200)

# abort_build EXIT_CODE: ends the run, because the current step's build has failed.
abort_build() { abort "$step_name" "$(why_stopped "$1" || echo "see the errors above")"; }

# build OPTION...: builds the solution. It prints each finished project, so the log shows whether a build is slow or hangs.
build() {
  step "build"
  logged "${for_compilers[@]}" dotnet build RaftLog.sln -c Release -v m -nologo "$@" || abort_build $?
}

# files_hash [PATHSPEC...]: a hash of these files, committed or not, and of the SDK's version.
files_hash() {
  git ls-files -z --cached --others --exclude-standard "$@" | sort -z | xargs -0 sha256sum 2>/dev/null |
    cat - <(echo "$sdk_version") | sha256sum | cut -c 1-16
}
sdk_version=$(dotnet --version)

# publish PROJECT EXECUTABLE [FOLDER...]: builds a native executable, as shipped, from src, broker and these folders, unless an
# earlier run has built it from the same files.
# Without a linker or the AOT compiler's packages, the suites use the JIT build.
publish() {
  local folder=${2%/*} hash code
  local command=(logged dotnet publish "$1" -c Release -o "$folder" -v q -nologo)
  hash=$(files_hash src broker 'Directory.*' global.json "${@:3}" ':!*.md')
  [ "$(cat "$folder.hash" 2>/dev/null)" != "$hash" ] || return 0
  step "native build of $1"
  rm -rf "$folder" "$folder.hash"
  "${command[@]}" && echo "$hash" >"$folder.hash" && return
  code=$?
  grep -qE 'error NU110[12]|Platform linker .* not found' "$work/output" || abort_build "$code"
  "${command[@]}" -p:PublishAot=false || abort_build $?
  missing_tool "native build of $1" "needs gcc and the AOT compiler's packages"
}

# release_broker COMMIT: prints the path at which build_release puts that release's broker.
release_broker() { echo "$cache/releases/$1/raftlog-broker"; }

# build_release COMMIT: builds that release's broker, without Native AOT. Fails if the clone lacks the commit.
build_release() {
  local source=$work/release-$1
  [ ! -x "$(release_broker "$1")" ] || return 0
  git cat-file -e "$1^{commit}" 2>/dev/null || return
  step "build of release $1"
  mkdir -p "$source" "$cache/releases" && git archive "$1" | tar -x -C "$source"
  # The release may target an earlier .NET.
  cp global.json "$source"
  logged dotnet build "$source/broker" -c Release -v q -nologo -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false -p:RollForward=Major ||
    abort_build $?
  mv "$source"/broker/bin/Release/net* "$cache/releases/$1"
}
