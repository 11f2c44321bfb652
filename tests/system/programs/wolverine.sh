#!/usr/bin/env bash
# Follows docs/clients/wolverine-outbox.md: runs its commands in an empty folder, and then its program.
#   tests/system/programs/wolverine.sh BROKER
set -u
broker=$(realpath "${1:?usage: wolverine.sh BROKER}")
. "$(dirname "$0")/../lib.sh"
page=$repository/docs/clients/wolverine-outbox.md
needs_isolation
mkdir "$work/Shop" && cd "$work/Shop" || exit 1

check "the commands of the page" bash -ec "$(block sh "$page")"
block csharp "$page" >Program.cs
check "the program builds" dotnet build -c Release -v q -o out
shows "the program handles its message" "$isolated" --broker "$broker" "$work/data" dotnet out/Shop.dll < <(block text "$page")
finish
