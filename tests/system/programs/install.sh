#!/usr/bin/env bash
# Tests the NuGet packages: packs the last commit, installs the packages into new projects outside the checkout, and
# runs the first example in each package's README. Then repeats the examples with project references to a git clone.
# The examples run as written, without arguments, so each gets a network namespace with a broker on the default ports.
#   tests/system/programs/install.sh BROKER
set -u
broker=$(realpath "${1:?usage: install.sh BROKER}")
. "$(dirname "$0")/../lib.sh"
needs_isolation
clone=$work/clone
packages="RaftLog.Aspire.Hosting RaftLog.Broker.Hosting RaftLog.Client RaftLog.Client.EntityFrameworkCore RaftLog.Client.Hosting RaftLog.Testing"
packages+=" $(echo RaftLog.Client.SchemaRegistry{,.Avro,.Json,.Protobuf})"
# A unique version prevents NuGet from using a previously cached package.
version=0.0.0-commit.$(date +%s)

# An Aspire app host fetches its orchestrator with dnx.
PATH=$PATH:$(dirname "$(readlink -f "$(command -v dotnet)")")

reference() { echo "<PackageReference Include=\"$1\" Version=\"$2\" />"; }

# program PACKAGE FROM REFERENCE: builds and runs the README's example in a new project with one reference.
# The programs of one FROM share the broker's data: the handler's example reads the records of the client's example.
program() {
  local package=$1 folder=$work/$2/$1 readme=$clone/clients/$1/README.md host="" harmless="" platform='11.0.*'
  mkdir -p "$folder"
  block csharp "$readme" >"$folder/Program.cs"
  case $package in
    RaftLog.Client.Hosting | RaftLog.Broker.Hosting) host=$(reference Microsoft.Extensions.Hosting "$platform") ;;
    RaftLog.Client.EntityFrameworkCore)
      host=$(reference Microsoft.Extensions.Hosting "$platform")$(reference Microsoft.EntityFrameworkCore.Sqlite "$platform")
      harmless="$harmless;NU1603"
      ;;
    RaftLog.Aspire.Hosting) host=$(reference Aspire.Hosting.AppHost '17.*') ;;
  esac
  # Allow NU1603 for a clone: only the packages declare which versions are acceptable if a registry lacks the lowest.
  [ "$2" = a-clone ] && harmless="$harmless;NU1603"
  cat >"$folder/Program.csproj" <<END
<Project Sdk="Microsoft.NET.Sdk">
  <PropertyGroup>
    <OutputType>Exe</OutputType>
    <TargetFramework>net11.0</TargetFramework>
    <ImplicitUsings>enable</ImplicitUsings>
    <Nullable>enable</Nullable>
    <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
    <WarningsNotAsErrors>$harmless</WarningsNotAsErrors>
  </PropertyGroup>
  <ItemGroup>$3$host</ItemGroup>
</Project>
END
  if ! dotnet build "$folder" -c Release -v q -o "$folder/out" -p:Version="$version" >"$work/build" 2>&1; then
    fail "the program of $package, from $2: builds" "$work/build"
    return
  fi
  if [ "$package" = RaftLog.Aspire.Hosting ]; then
    app_host "the program of $package, from $2" "$folder"
    return
  fi
  local surroundings=(--broker "$broker" "$work/$2/data")
  [ "$package" = RaftLog.Broker.Hosting ] && surroundings=()
  shows "the program of $package, from $2" env -C "$folder" "$isolated" "${surroundings[@]}" dotnet out/Program.dll < <(block text "$readme")
}

# app_host NAME FOLDER: runs Aspire's example, which starts the project ../Shop. Only the dashboard shows that project's
# output, so it writes a file.
app_host() {
  local shop=$2/../Shop
  dotnet new console -o "$shop" >/dev/null
  echo 'File.WriteAllText("servers", Environment.GetEnvironmentVariable("ConnectionStrings__kafka"));' >"$shop/Program.cs"
  # These are the dashboard's settings in the launch profile of an app host.
  launch app-host env -C "$2" ASPNETCORE_URLS=http://localhost:15888 ASPIRE_DASHBOARD_OTLP_ENDPOINT_URL=http://localhost:15889 \
    ASPIRE_ALLOW_UNSECURED_TRANSPORT=true "$isolated" dotnet out/Program.dll
  check "$1" await app-host grep -qs '^127.0.0.1:' "$shop/servers"
  stop app-host 2>/dev/null
}

git clone -q "$repository" "$clone"
require "dotnet pack" dotnet pack "$clone" -o "$work/packages" -p:Version="$version" -v q

# The tool is installed by packages.sh.
{ echo "RaftLog.Cli.$version.nupkg" && for package in $packages; do printf '%s\n' "$package.$version.nupkg" "$package.$version.snupkg"; done; } | sort >"$work/wanted"
check "dotnet pack makes the packages and nothing else" diff "$work/wanted" <(find "$work/packages" -mindepth 1 -printf '%P\n' | sort)

# Packing already restored the dependencies, so the only sources are the global packages folder and the new packages.
# All are installed into a separate folder.
restored=$(dotnet nuget locals global-packages --list | sed 's/^[^:]*: //')
mkdir "$work/a-folder"
cat >"$work/a-folder/nuget.config" <<END
<configuration>
  <packageSources><clear /><add key="packed" value="$work/packages" /><add key="restored" value="$restored" /></packageSources>
  <config><add key="globalPackagesFolder" value="$work/installed" /></config>
</configuration>
END
for package in $packages; do program "$package" a-folder "$(reference "$package" "$version")"; done

publishes_no_data() {
  local folder=$work/a-folder/RaftLog.Broker.Hosting
  sed -i 's/"Microsoft.NET.Sdk"/"Microsoft.NET.Sdk.Worker"/' "$folder/Program.csproj" && echo '{}' >"$folder/appsettings.json" &&
    dotnet publish "$folder" -v q -o "$work/published" &&
    [ -f "$folder/data/meta.json" ] && [ -f "$work/published/appsettings.json" ] && [ ! -e "$work/published/data" ]
}
check "a worker is published without its broker's data directory" publishes_no_data

has_no_assembly_twice() { ! basename -a "$work"/installed/raftlog.*/*/lib/net11.0/*.dll | sort | uniq -d | grep .; }
check "each assembly is in one package" has_no_assembly_twice

for package in $packages; do program "$package" a-clone "<ProjectReference Include=\"$clone/clients/$package/$package.csproj\" />"; done
finish
