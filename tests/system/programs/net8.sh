#!/usr/bin/env bash
# Compiles the client packages that import Net8.props for .NET 8, which an ordinary build leaves out (ADR 0018).
#   tests/system/programs/net8.sh
set -u
. "$(dirname "$0")/../lib.sh"

# A separate output folder leaves the checkout's restored packages as they are.
for project in "$repository"/clients/RaftLog.Client.*/*.csproj; do
  grep -q Net8.props "$project" || continue
  check "$(basename "$project" .csproj) compiles for .NET 8" \
    dotnet build "$project" -f net8.0 -p:WithNet8=true --artifacts-path "$work/artifacts" -v q -nologo
done
finish
