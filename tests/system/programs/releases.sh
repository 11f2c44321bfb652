#!/usr/bin/env bash
# Takes each earlier release's broker.yaml and samples from its commit. This broker must accept the file. The samples
# must compile unchanged against this checkout's packages, and print what that release's own suite expected.
#   tests/system/programs/releases.sh BROKER
# The solution has to be built (`dotnet build -c Release`).
set -u
broker=${1:?usage: releases.sh BROKER}
. "$(dirname "$0")/../lib.sh"
# The samples target their release's .NET.
export DOTNET_ROLL_FORWARD=Major

# starts_with FILE: starts a broker with that configuration, and stops it when it is ready.
starts_with() {
  launch broker "$broker" --config "$1" --set node.dataDir=:memory: "${any_ports[@]}"
  await_broker broker
  local code=$?
  stop broker
  return "$code"
}

# build_samples RELEASE: in that release's tree, replaces the references to its packages by references to ours.
build_samples() {
  local samples=$work/$1/clients/samples
  # Aspire's app host needs its orchestrator.
  rm -r "$samples/aspire"
  cp "$repository/Directory.Packages.props" "$repository/global.json" "$work/$1"
  sed -i "s|Include=\"\.\./\.\./|Include=\"$repository/clients/|" "$samples"/*/*.csproj
  { echo '<Solution>' && printf '<Project Path="%s" />\n' "$samples"/*/*.csproj && echo '</Solution>'; } >"$samples/samples.slnx"
  # The release's own Directory.Build.props applies, and released names may have become obsolete. Nothing is
  # published here, so the native sample needs no AOT compiler for its older .NET.
  dotnet build "$samples/samples.slnx" -c Release -v q --no-dependencies -p:ShouldUnsetParentConfigurationAndPlatform=false \
    -p:RunAnalyzers=false -p:TreatWarningsAsErrors=false -p:PublishAot=false
}

# run_samples RELEASE: runs that release's suite up to its native build.
run_samples() {
  local suite
  # Releases up to 0.4.0 have it in tests/programs.
  suite=$(find "$work/$1/tests" -name samples.sh)
  sed -i '/^if ! .* clang/,$c finish' "$suite"
  bash "$suite" "$broker"
}

# A fixture's folder is named VERSION-COMMIT.
for fixtures in "$repository"/tests/server/RaftLog.Upgrade.Tests/Fixtures/*; do
  release=${fixtures##*/} commit=${fixtures##*-}
  if ! git -C "$repository" cat-file -e "$commit^{commit}" 2>/dev/null; then
    skip "$release" "needs commit $commit; a shallow clone lacks it (git fetch --unshallow)"
    continue
  fi
  mkdir "$work/$release" && git -C "$repository" archive "$commit" | tar -x -C "$work/$release"
  check "$release: broker.yaml is accepted" starts_with "$work/$release/broker.yaml"
  # The first release had no packages; FirstReleaseProgramTests has its programs.
  [ -d "$work/$release/clients/samples" ] || continue
  check "$release: the samples compile" build_samples "$release"
  check "$release: the samples run" run_samples "$release"
done
finish
