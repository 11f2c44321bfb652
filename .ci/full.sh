# Sourced by .ci/run: the full tier. Each part is a function, and must pass within 40 minutes on two CPUs.
# Suites run one at a time, because many of them measure time.
# shellcheck shell=bash
. .ci/prerequisites.sh

parts=(tests simulator client_model clients interop packages arm64 storage cluster operations kubernetes)

# The previous release's commit and highest format level.
previous_commit=511c4669 previous_level=8

chaos=$PWD/tests/system/RaftLog.Chaos/bin/Release/net10.0/RaftLog.Chaos
snippets=$PWD/tests/system/RaftLog.Snippets/bin/Release/net10.0/RaftLog.Snippets
simulator=$PWD/tests/simulation/RaftLog.Simulator/bin/Release/net10.0/RaftLog.Simulator
broker=$cache/broker/raftlog-broker
cli=$cache/cli/raftlog
previous_broker=$(release_broker $previous_commit)

part_tests() {
  tools="s3 azurite schema-clients" run "dotnet test, slow tests included" env RAFTLOG_TEST_SEED="$seed" RAFTLOG_TEST_SCALE=10 .ci/dotnet-test -p:Tier=all
  run "fuzzer" dotnet run -c Release --no-build --project tests/simulation/RaftLog.Fuzz -- --seed "$seed"
}

part_simulator() {
  local regression
  run "clusters" "$simulator" ci --draw "$seed" --events 10000000
  for regression in 90 766 933 823549750; do run "share groups, seed $regression" "$simulator" shares --seed $regression --events 10000; done
  run "share groups" "$simulator" shares --seeds "$seed..$((seed + 999))" --events 10000
  run "full disks, seed 1009884953" "$simulator" disks --seed 1009884953
  run "full disks" "$simulator" disks --seeds "$seed..$((seed + 299))"
  run "backups" "$simulator" backups --seeds "$seed..$((seed + 999))"
  run "branches" "$simulator" branches --seeds "$seed..$((seed + 999))"
  run "tiering" "$simulator" --seeds 10000000000000000..10000000000000999
}

part_client_model() {
  run "2,000 seeds" env RAFTLOG_TEST_SEED="$seed" RAFTLOG_TEST_SCALE=2000 \
    .ci/dotnet-test -p:Tier=all --project tests/server/RaftLog.Client.Hosting.Tests --filter-method '*_for_fresh_seeds'
}

part_clients() {
  chaos "the .NET client while leaders die" leader-kills --kills 20 --seed "$seed"
  chaos "disposing .NET clients while brokers die" disposals --rounds 1000 --seed "$seed" --slack 3
  run "snippets of the manual" tests/system/programs/isolated "$snippets" run
  run "samples" bash tests/system/programs/samples.sh "$broker"
  tools=postgres run "the outbox and the inbox with PostgreSQL" bash tests/system/programs/outbox.sh "$broker" "$cli"
  run "Wolverine outbox" bash tests/system/programs/wolverine.sh "$broker"
  run "packages for .NET 8" bash tests/system/programs/net8.sh
}

part_interop() {
  tools=kafka-python run "kcat, kafka-python, kafkajs, Kafka's tools" bash tests/system/interop/run.sh "$broker"
  run "share groups with Kafka's tools" bash tests/system/interop/shares.sh "$broker"
  run "kcat over TLS" bash tests/system/interop/tls.sh "$broker"
  tools=schema-clients run "schema registry" /usr/bin/python3 tests/system/interop/schemaregistry/run.py "$broker"
  tools=kafka-python run "all clients with SASL and ACLs" bash tests/system/interop/secure.sh "$broker" "${RAFTLOG_KAFKA:-}"
  run "reassignments with Kafka's tools" bash tests/system/interop/cluster.sh "$broker"
  run "groups after restores and unclean elections" bash tests/system/interop/branches.sh "$broker" "$cli"
  run "Kafka Streams, exactly once" bash tests/system/interop/streams.sh "$broker"
  run "raftlog against Apache Kafka" bash tests/system/interop/command-kafka.sh "$cli"
  run "moving from Apache Kafka" bash tests/system/interop/moving.sh "$broker" "$cli"
  run "moving from an open Apache Kafka" bash tests/system/interop/moving-open-cluster.sh "$broker" "$cli"
  NODE_PATH=$PWD/tests/system/interop/kafkajs/node_modules chaos "other clients while leaders die" clients
  chaos "consumer groups of every client" groups --plan short --seed "$seed" --slack 2
  run "console in a browser" bash tests/system/console/run.sh "$broker"
}

part_packages() {
  tools=pwsh run "raftlog as a process" bash tests/system/programs/command.sh "$cli"
  run "archive, Debian package, image and tool" bash tests/system/programs/packages.sh "$broker" "$cli"
  tools=dotnet8 run "NuGet packages in new projects" bash tests/system/programs/install.sh "$broker"
  run "programs and configurations of earlier releases" bash tests/system/programs/releases.sh "$broker"
  run "Windows, under Wine" bash tests/system/programs/windows.sh
}

part_arm64() {
  tools=arm64 run "packages under qemu" bash tests/system/programs/arm64.sh
}

part_storage() {
  chaos "starts that must fail" bad-start
  chaos "start-up time" startup --slack 6
  chaos "kill -9" kill --kills 15 --seed "$seed"
  chaos "fsync before each acknowledgement" fsync-order
  chaos "power cuts on a lying disk lose records" power-control
  chaos "power cuts under mixed load" power-cuts --cuts 30 --seed "$seed"
  run "power cuts find planted bugs" dotnet run -c Release --no-build --project tests/simulation/RaftLog.BugBank -- chaos
  chaos "a full disk" disk-full
  run "full disks in a cluster" bash tests/system/programs/full-disks.sh "$broker" "$cli"
  chaos "disk faults in a cluster" disk-faults
  chaos "a slow disk and a hung disk" slow-disk
  chaos "memory" memory --seconds 20
  chaos "a memory budget of 128 MiB, three brokers" memory-budget --budget-mib 128 --brokers 3
  chaos "a memory budget of 256 MiB" memory-budget --budget-mib 256
  chaos "a memory budget of 1 GiB" memory-budget --budget-mib 1024
  chaos "1,024 open files" open-files
  chaos "compaction under kill -9" compaction --records 500000 --keys 100000 --seed "$seed"
  tools=s3 chaos "tiering to SeaweedFS" tiering --store weed --data-mib 256 --outage-seconds 10
  tools=s3 chaos "tiering to Garage" tiering --store garage --data-mib 64 --outage-seconds 2
  tools=azurite chaos "tiering to Azurite" tiering --store azurite-blob --data-mib 64 --outage-seconds 2
  tools=s3 chaos "tiering under faults" tiering-chaos --store weed --faults 12 --seed "$seed"
  run "tiering credentials" /usr/bin/python3 tests/system/programs/credentials.py "$broker"
}

part_cluster() {
  chaos "three replicas" cluster --plan short --seed "$seed" --slack 3
  chaos "two replicas" cluster --plan brief --seed "$seed" --slack 3 --replicas 2
  chaos "one replica" cluster --plan brief --seed "$seed" --slack 3 --replicas 1
  chaos "failover" failover --kills 5 --slack 3
  chaos "producers through leader changes" elections --plan short --seed "$seed"
  chaos "two replicas and any one broker lost" one-lost --slack 3
  chaos "two wiped seeds" wiped-seeds
  chaos "a rolled-back disk" rolled-back
  chaos "a lost majority" lost-majority
  chaos "saturated links between brokers" thin-link
  chaos "fetching from followers" follower-fetch --rounds 3
  chaos "many partitions" many-partitions --partitions 300 --slack 5
  chaos "coordinator failover" group-failover --groups 300 --kills 3 --slack 3
  chaos "transactions" transactions --plan short --seed "$seed" --slack 5
  chaos "queues with poison records" queues
  chaos "queues with delayed records" delays
  tools=s3 chaos "all features at once" soak --minutes 5 --seed "$seed"
}

part_operations() {
  chaos "a rolling upgrade from the previous release" upgrade --previous-broker "$previous_broker" --format-level "$previous_level"
  chaos "a downgrade to the previous release" downgrade --previous-broker "$previous_broker" --cli "$cli"
  chaos "replacing a broker" growth
  chaos "the balancer fills a new broker and replaces a lost one" balancer
  chaos "the loss of any rack" racks --seed "$seed" --cli "$cli"
  tools=s3 chaos "rotating credentials" rotation --cli "$cli"
  chaos "securing a live cluster" securing --slack 3 --cli "$cli"
  chaos "the runbook's commands" operations --page docs/operating/runbook.md --slack 3 --cli "$cli"
  run "the commands of the operations manual" bash tests/system/programs/manual.sh "$broker" "$cli"
  run "dashboards and alerts in Prometheus" bash tests/system/programs/monitoring.sh "$broker"
}

part_kubernetes() {
  tools=helm run "Helm chart and Kubernetes manifest, rendered" bash tests/system/programs/kubernetes-templates.sh "$broker" "$cli"
  tools=helm run "Helm chart and Kubernetes manifest, running" env PREVIOUS_BROKER="$previous_broker" bash tests/system/programs/kubernetes.sh "$broker" "$cli"
  tools="helm kubernetes" run "Helm chart against a Kubernetes API server" bash tests/system/programs/kubernetes-api.sh "$broker" "$cli"
  tools="helm3 kubernetes" run "Helm chart against a Kubernetes API server, with Helm 3" bash tests/system/programs/kubernetes-api.sh "$broker" "$cli"
}

# chaos NAME SUITE [OPTION...]: a suite of tests/system/RaftLog.Chaos, against the native broker.
chaos() { run "$1" "$chaos" "$2" --broker "$broker" "${@:3}"; }

# [tools="TOOL..."] run NAME COMMAND...: declares a suite of the current part.
run() { "$action" "$part: $1" "${@:2}"; }

# for_each_suite FUNCTION: calls FUNCTION NAME COMMAND... for every suite.
for_each_suite() {
  local action=$1 part tools=""
  for part in "${parts[@]}"; do "part_$part"; done
}

list() { seed=1 for_each_suite print_name; }
print_name() { echo "$1"; }

# full PART|PATTERN
full() {
  local pattern=$1 seed=${RAFTLOG_TEST_SEED:-$((RANDOM * 32768 + RANDOM + 1))}
  last_note="To repeat this run: RAFTLOG_TEST_SEED=$seed .ci/run full${1:+ ${1@Q}}"
  ! declare -F "part_$1" >/dev/null || pattern="^$1: "
  list | grep -E -- "$pattern" >/dev/null || abort "full" "'$1' is no part (${parts[*]}) and matches no suite of .ci/run list"
  echo "$last_note"
  install_packages gcc xz-utils strace e2fsprogs jq chromium prometheus zsh fish iproute2 python3-yaml wine64 \
    python3-avro protobuf-compiler libprotobuf-dev libtest-json-schema-acceptance-perl &
  build Strict=false
  wait
  for_each_suite run_if_selected
  finish
}

# run_if_selected NAME COMMAND...: first installs the suite's tools, and builds the executables that its command names.
run_if_selected() {
  local tool
  # A suite sees only its own tools, so its result does not depend on the suites before it.
  local -x PATH=$PATH RAFTLOG_PYTHON=${RAFTLOG_PYTHON:-} RAFTLOG_DOTNET8=${RAFTLOG_DOTNET8:-}
  grep -qE -- "$pattern" <<<"$1" || return 0
  for tool in $tools; do install_tool "$tool" || skip "$1, with $tool" "the tool could not be installed"; done
  [[ $* != *"$broker"* ]] || once publish broker "$broker"
  [[ $* != *"$cli"* ]] || once publish clients/RaftLog.Cli "$cli"
  if [[ $* == *"$previous_broker"* ]] && ! build_release "$previous_commit"; then
    skip "$1" "needs commit $previous_commit, which a shallow clone lacks (git fetch --unshallow)"
    return
  fi
  suite "$@"
}

declare -A has_run
# once COMMAND...: runs the command unless this run already has.
once() { [ -n "${has_run[$*]:-}" ] || { has_run[$*]=1 && "$@"; }; }
