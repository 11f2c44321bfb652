#!/usr/bin/env bash
# Tests `raftlog` behavior that needs a real process: pipes, signals, completion in the installed shells, and Native AOT
# limitations. The commands themselves are tested in tests/server/RaftLog.Cli.Tests.
#   command.sh RAFTLOG
# RAFTLOG is the executable (`dotnet publish clients/RaftLog.Cli -c Release -o DIR` makes DIR/raftlog).
. "$(dirname "$0")/../lib.sh"
PATH=$(cd "$(dirname "${1:?usage: command.sh RAFTLOG}")" && pwd):$PATH
export XDG_CONFIG_HOME=$work/config XDG_DATA_HOME=$work/share XDG_CACHE_HOME=$work/cache POWERSHELL_TELEMETRY_OPTOUT=1 POWERSHELL_UPDATECHECK=Off
cd "$work" || exit 1

# raftlog_to FILE WORD...: keeps stdout apart from the log.
raftlog_to() { exec raftlog "${@:2}" >"$1"; }

launch dev raftlog_to dev.out dev --port 0 --admin-port 0 -o jsonl
require "dev starts" await dev grep -qs '"consoleUrl":.*}$' dev.out
told() { sed "s/.*\"$1\":\"\([^\"]*\)\".*/\1/" dev.out; }
servers=$(told bootstrapServers) console=$(told consoleUrl)
export RAFTLOG_BOOTSTRAP_SERVERS=$servers RAFTLOG_ADMIN_URL=$console

# ends NAME CODE: sends SIGTERM and asserts that the process exits with CODE.
ends() {
  stop "$1"
  [ $? = "$2" ]
}

round_trip() { seq 100000 | raftlog produce numbers && raftlog consume numbers --until end | cmp - <(seq 100000); }
reader_leaves() { (set -o pipefail; [ "$(timeout 60 raftlog consume numbers | head -1)" = 1 ]); }
shares_a_file() { { echo 0; raftlog consume numbers -n 2; echo 3; } >shared && cmp shared <(seq 0 3); }
disk_is_full() {
  raftlog consume numbers -n 2 >/dev/full
  [ $? = 1 ]
}
interrupted() {
  launch consumer raftlog_to interrupted consume numbers --from -1 -o json
  await consumer grep -qs 100000 interrupted && ends consumer 130 && [ "$(tail -1 interrupted)" = "}" ]
}
outlives_its_terminal() {
  local servers
  launch broker raftlog broker run --set node.dataDir=:memory: "${any_ports[@]}"
  await_broker broker && kill -HUP "${pids[broker]}" && raftlog topic list -b "$servers" && ends broker 0
}

check "records go through pipes" round_trip
check "consume ends when its reader has gone" reader_leaves
check "output goes on where the shell's file is" shares_a_file
check "output that cannot be written is a failure" disk_is_full
check "a signal leaves whole JSON, and exit code 130" interrupted
check "broker run outlives SIGHUP, and stops at SIGTERM" outlives_its_terminal

# Native AOT restricts reflection, which the JSON, YAML, histogram and archive libraries may need.
# prints PATTERN WORD...: asserts that raftlog succeeds and that an output line matches PATTERN.
prints() { raftlog "${@:2}" >result && grep -qE -- "$1" result || ! cat result; }
profile_is_kept() { raftlog profile add kept -b kept.example:9092 && prints '"value": "kept.example:9092"' profile show --profile kept -o json && raftlog profile remove kept --yes; }
bundle_is_written() { prints '^ *gaps: \[\]$' debug bundle --file bundle.zip -o yaml && grep -qa '/metrics.txt' bundle.zip; }
config_is_checked() {
  printf 'node:\n  id: 7\n  rakc: north\n' >wrong.yaml
  raftlog broker config check --config wrong.yaml -o json >result
  [ $? = 2 ] && grep -F '"source": "wrong.yaml:3:3"' result || ! cat result
}
check "explain reads the admin API" soon prints '"endOffset": 100000' explain partition numbers/0 --for 100ms -o json
check "top reads the admin API" soon prints '"broker": 1' top --interval 100ms -o json
check "a profile is written and read" profile_is_kept
check "bench counts its latencies" prints '"latencyMs": [0-9]' bench roundtrip --records 20 -o json
check "a bundle lacks nothing" bundle_is_written
check "config check finds the place of a mistake" config_is_checked

# A slow machine needs more than half a second.
line="raftlog --timeout 60s -b $servers topic describe num"
in_bash() {
  # shellcheck source=/dev/null # The CLI prints the script.
  . <(raftlog completion bash)
  COMP_LINE=$line COMP_POINT=${#line} _raftlog raftlog num describe
  printf '%s\n' "${COMPREPLY[@]}"
}
in_zsh() {
  # Stub compadd, which works only inside zsh's line editor.
  zsh -fc 'compdef() { :; }; compadd() { print -l ${(P)2}; }; . <(raftlog completion zsh); words=(${=1}); CURRENT=$#words PREFIX=num; _raftlog' zsh "$line"
}
# shellcheck disable=SC2016 # fish expands the variable.
in_fish() { fish --no-config -c 'raftlog completion fish | source; complete -C $argv[1]' "$line"; }
# tab_in_pwsh LINE...: prints each LINE's completions on one line. The cursor is at ^, or else at the end.
tab_in_pwsh() {
  # shellcheck disable=SC2016 # PowerShell expands the variables.
  printf '%s\n' "$@" | pwsh -NoProfile -Command '
    raftlog completion pwsh | Out-String | Invoke-Expression
    foreach ($line in $input) { (TabExpansion2 $line.Replace("^", "") "$line^".IndexOf("^")).CompletionMatches.CompletionText -join " " }'
}
in_pwsh() { tab_in_pwsh "$line"; }
completes() { diff <("in_$1") <(echo numbers); }
for shell in bash zsh fish pwsh; do
  if has $shell; then check "$shell completes a topic" completes $shell; else missing_tool "completion" "$shell is missing"; fi
done

# PowerShell passes the completer a syntax tree; the other shells pass words.
pwsh_reads_lines() {
  local raftlog="raftlog --timeout 60s" group
  for group in billing "bill of fare" "bill's"; do raftlog consume numbers -n 1 -g "$group" >/dev/null || return; done
  ln -s "$(command -v raftlog)" raftlog.exe # as on Windows
  diff <(printf '%s\n' topic topic --output "json jsonl" consume numbers numbers numbers numbers numbers billing) <(tab_in_pwsh \
    "echo hello | raftlog topi" "./raftlog.exe topi" "raftlog topic list --ou" "raftlog topic list -o j" "raftlog con^ numbers" \
    "$raftlog consume ^ -n 1" "$raftlog consume 'num" "$raftlog consume \"num^\"" "$raftlog -b $servers,$servers consume num" \
    "$raftlog produce --key 'two words' num" "$raftlog group describe bill")
}
if has pwsh; then check "pwsh completes verbs, options and quoted words, and offers no name that needs quotes" pwsh_reads_lines; else missing_tool "completion" "pwsh is missing"; fi

check "dev stops at SIGTERM" ends dev 0
check "what it leaves is sound" prints '^ *state: "?sound' broker storage verify .raftlog/node-1 -o yaml
finish
