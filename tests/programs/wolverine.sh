#!/usr/bin/env bash
# Follows docs/clients/wolverine-outbox.md: runs its commands in an empty folder, and then its program.
#   tests/programs/wolverine.sh BROKER
set -u
. "$(dirname "$0")/common.sh"
page=$(realpath "$(dirname "$0")/../../docs/clients/wolverine-outbox.md")
broker=$(realpath "$broker")
needs_isolation
mkdir "$work/Shop" && cd "$work/Shop" || exit 1

check "the commands of the page" bash -ec "$(block sh "$page")"
block csharp "$page" >Program.cs
check "the program builds" dotnet build -c Release -v q -o out
shows "the program handles its message" "$isolated" --broker "$broker" "$work/data" dotnet out/Shop.dll < <(block text "$page")
finish
