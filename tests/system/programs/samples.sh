#!/usr/bin/env bash
# Runs the programs in clients/samples against a new broker and checks their output. One is first published with Native
# AOT, which must give no warnings. The testing sample is run by `dotnet test` instead.
#   tests/system/programs/samples.sh BROKER
# The solution has to be built (`dotnet build -c Release`).
set -u
broker=${1:?usage: samples.sh BROKER}
. "$(dirname "$0")/../lib.sh"
samples=$repository/clients/samples
sample() { echo "$samples/$1/bin/Release/net11.0/$2.dll"; }

require "the broker starts" start_broker --set logging.level=warn
shows "hello" dotnet "$(sample hello Hello)" "$servers" <<'END'
en: hello
en: goodbye
END
shows "worker" dotnet "$(sample worker Worker)" "$servers" <<'END'
billed one coffee
billed two teas
not billed after 3 attempts: a unicorn. Unicorns have no price.
END
TMPDIR=$work shows "outbox" dotnet "$(sample outbox Outbox)" "$servers" <<'END'
rolled back a unicorn
billed one coffee for ada
billed two teas for ada
END
shows "queue" dotnet "$(sample queue Queue)" "$servers" <<'END'
sent welcome to ada@example.com
dead letter after 3 attempts: reminder
END
shows "exactly-once" dotnet "$(sample exactly-once ExactlyOnce)" "$servers" <<'END'
The till is out of paper. Uncommitted records will be redelivered.
receipt 1: one coffee, attempt 2
receipt 2: two teas, attempt 2
END
shows "confluent" dotnet "$(sample confluent WithConfluent)" <<'END'
en: hello
END

# Native AOT publishing requires a linker.
if ! has clang && ! has gcc; then
  missing_tool "native" "needs clang or gcc"
elif dotnet publish "$samples/native" -c Release -o "$work/native" -v q >"$work/publish" 2>&1 && ! grep -q 'warning' "$work/publish"; then
  pass "native: published without a warning"
  shows "native" "$work/native/Native" "$servers" <<'END'
1000 orders, 500500 cups
END
else
  fail "native: published without a warning" "$work/publish"
fi
finish
