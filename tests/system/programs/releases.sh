#!/usr/bin/env bash
# Takes the previous release's broker.yaml and samples from its commit. This broker must accept the file. The samples
# follow that release's manual, and must compile unchanged against this checkout's packages, and print what that
# release's own suite expected. If an upgrade step in CHANGELOG.md affects them, apply it in build_samples.
#   tests/system/programs/releases.sh BROKER COMMIT
# The solution has to be built (`dotnet build -c Release`).
set -u
broker=${1:?usage: releases.sh BROKER COMMIT} commit=${2:?name the commit of the previous release}
. "$(dirname "$0")/../lib.sh"
release=$work/release

# starts_with FILE: starts a broker with that configuration, and stops it when it is ready.
starts_with() {
  launch broker "$broker" --config "$1" --set node.dataDir=:memory: "${any_ports[@]}"
  await_broker broker
  local code=$?
  stop broker
  return "$code"
}

# In the release's tree, replaces the references to its packages by references to ours.
build_samples() {
  local samples=$release/clients/samples
  # Aspire's app host needs its orchestrator.
  rm -r "$samples/aspire"
  cp "$repository/Directory.Packages.props" "$repository/global.json" "$release"
  sed -i "s|Include=\"\.\./\.\./|Include=\"$repository/clients/|" "$samples"/*/*.csproj
  { echo '<Solution>' && printf '<Project Path="%s" />\n' "$samples"/*/*.csproj && echo '</Solution>'; } >"$samples/samples.slnx"
  # The release's own Directory.Build.props applies. Nothing is published here, so the native sample needs no AOT compiler.
  dotnet build "$samples/samples.slnx" -c Release -v q --no-dependencies -p:ShouldUnsetParentConfigurationAndPlatform=false \
    -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false -p:PublishAot=false
}

# Runs the release's suite up to its native build.
run_samples() {
  local suite=$release/tests/system/programs/samples.sh
  sed -i '/^if ! .* clang/,$c finish' "$suite"
  bash "$suite" "$broker"
}

git -C "$repository" cat-file -e "$commit^{commit}" 2>/dev/null ||
  skip_suite "needs commit $commit; a shallow clone lacks it (git fetch --unshallow)"
mkdir "$release" && git -C "$repository" archive "$commit" | tar -x -C "$release"
check "broker.yaml is accepted" starts_with "$release/broker.yaml"
check "the samples compile" build_samples
check "the samples run" run_samples
finish
