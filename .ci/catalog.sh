# The suites of `.ci/run full`, `release` and `search`, by part. These prefixes describe a suite:
#   job=release      it runs once per release: a variant of another suite, another platform, the packages, or a resource limit
#   job=search       it tries fresh seeds for about a minute. `full` runs it once, and `search` repeats it
#   alone=true       it measures time or needs idle CPUs. The other suites run in pairs
#   early=true       it is deterministic and builds nothing, so it uses the CPU time that the native builds leave
#   tools="TOOL..."  it needs these tools (install_tool)
# shellcheck shell=bash
# shellcheck disable=SC2034,SC2154 # jobs.sh reads the variables, and sets $seed.
. .ci/prerequisites.sh

# `tests` and `simulator` are apart, because the second would wait for the build lock of the first.
parts=(tests client_model clients interop simulator packages arm64 storage cluster operations kubernetes)

# The commit and the highest format level of the previous release, and of the release before it.
previous_commit=561e03f40 previous_level=12
older_commit=bcabc252 older_level=9

chaos=$PWD/tests/system/RaftLog.Chaos/bin/Release/net11.0/RaftLog.Chaos
snippets=$PWD/tests/system/RaftLog.Snippets/bin/Release/net11.0/RaftLog.Snippets
simulator=$PWD/tests/simulation/RaftLog.Simulator/bin/Release/net11.0/RaftLog.Simulator
cluster_simulator=$PWD/tests/simulation/RaftLog.ClusterSimulator/bin/Release/net11.0/RaftLog.ClusterSimulator
fuzzer=$PWD/tests/simulation/RaftLog.Fuzz/bin/Release/net11.0/RaftLog.Fuzz
bug_bank=$PWD/tests/simulation/RaftLog.BugBank/bin/Release/net11.0/RaftLog.BugBank
interop=tests/system/interop
programs=tests/system/programs
broker=$cache/broker/raftlog-broker
cli=$cache/cli/raftlog
previous_broker=$(release_broker $previous_commit)
older_broker=$(release_broker $older_commit)

# Precedes a command that builds in the checkout, where two builds would write the same files.
building=(flock "$cache/build.lock")

part_tests() {
  run "named tests find planted bugs" "${building[@]}" "$bug_bank" tests
  job=search early=true run "fuzzer" "$fuzzer" --seed "$seed" --executions 2000000
  local alone=true tools="s3 azurite schema-clients" all_tests=(RAFTLOG_TEST_SEED="$seed" .ci/dotnet-test -p:Tier=all)
  run "dotnet test, slow tests included" env "${all_tests[@]}"
  job=release run "dotnet test, with ten times the inputs" env RAFTLOG_TEST_SCALE=10 "${all_tests[@]}"
}

part_simulator() {
  run "clusters" "${building[@]}" "$simulator" ci --draw "$seed" --events 2000000
  job=release run "clusters, ten million events" "${building[@]}" "$simulator" ci --draw "$seed" --events 10000000
  job=release run "whole brokers find planted bugs" "${building[@]}" \
    dotnet run -c Release -p:BugBank=true --project tests/simulation/RaftLog.ClusterSimulator -- bugbank
  local model regression early=true
  for regression in 90 766 933 823549750; do run "share groups, seed $regression" "$simulator" shares --seed $regression --events 10000; done
  for regression in 1009884953 157702693; do run "full disks, seed $regression" "$simulator" disks --seed $regression; done
  for regression in 47341209 188134654 233106433 138065857; do
    run "holders of full disks, seed $regression" "$cluster_simulator" disks --seed $regression
  done
  for regression in 829749922 953083848 984127426; do run "backups, seed $regression" "$cluster_simulator" backups --seed $regression; done
  for regression in 943509503 688111464; do
    run "unclean elections, seed $regression" "$cluster_simulator" unclean-elections --seed $regression
  done
  run "restores, seed 199075134" "$cluster_simulator" restores --seed 199075134
  run "tiering, seed 10000000176854690" "$simulator" --seed 10000000176854690
  job=search run "whole brokers" "$cluster_simulator" --seeds "$(seeds 50)"
  run "whole brokers, replayed" "$cluster_simulator" --seeds "$(seeds 10)" --replay
  run "backups, replayed" "$cluster_simulator" backups --seeds "$(seeds 3)" --replay
  job=search run "share groups" "$simulator" shares --seeds "$(seeds 100)" --events 10000
  job=search run "full disks" "$simulator" disks --seeds "$(seeds 30)"
  job=search run "holders of full disks" "$cluster_simulator" disks --seeds "$(seeds 50)"
  job=search run "backups" "$cluster_simulator" backups --seeds "$(seeds 50)"
  job=search run "offline upgrades" "$cluster_simulator" upgrades --seeds "$(seeds 100)"
  for model in unclean-elections restores promotions; do
    job=search run "branches, $model" "$cluster_simulator" $model --seeds "$(seeds 30)"
  done
  # Only seeds from these values on have every disk fault, and tiered storage.
  job=search run "cluster seeds" "$simulator" --seeds "$(seeds 100 5000000000000000)"
  job=search run "tiering" "$simulator" --seeds "$(seeds 100 10000000000000000)"
}

part_client_model() {
  job=search run "100 seeds" env RAFTLOG_TEST_SEED="$seed" RAFTLOG_TEST_SCALE=100 \
    .ci/dotnet-test -p:Tier=all --project tests/server/RaftLog.Client.Tests --filter-method '*_for_fresh_seeds'
}

part_clients() {
  job=release chaos "the .NET client while leaders die" leader-kills --kills 20 --seed "$seed"
  chaos "disposing .NET clients while brokers die" disposals --rounds 1000 --seed "$seed" --slack 3
  run "snippets of the manual" $programs/isolated "$snippets" run
  job=release run "samples" "${building[@]}" bash $programs/samples.sh "$broker"
  tools="postgres mariadb" run "the outbox and the inbox with PostgreSQL and MariaDB" bash $programs/outbox.sh "$broker" "$cli" 10000
  job=release tools="postgres mariadb" run "the outbox and the inbox, 50,000 transfers" bash $programs/outbox.sh "$broker" "$cli" 50000
  job=release run "Wolverine outbox" bash $programs/wolverine.sh "$broker"
}

part_interop() {
  tools=kafka-python run "kcat, kafka-python, kafkajs, Kafka's tools" bash $interop/run.sh "$broker"
  run "share groups with Kafka's tools" bash $interop/shares.sh "$broker"
  tools=legacy-clients run "clients of legacy protocol versions" bash $interop/legacy.sh "$broker"
  tools=kerberos run "Kerberos" bash $interop/kerberos.sh "$broker" "$cli"
  tools=botocore run "a mirror with MSK's IAM authentication" bash $interop/msk.sh "$broker" "$cli"
  run "kcat over TLS" bash $interop/tls.sh "$broker"
  tools=schema-clients run "schema registry" /usr/bin/python3 $interop/schemaregistry/run.py "$broker"
  job=release tools=kafka-python run "all clients with SASL and ACLs" bash $interop/secure.sh "$broker" "${RAFTLOG_KAFKA:-}"
  job=release run "reassignments with Kafka's tools" bash $interop/cluster.sh "$broker"
  run "groups after restores and unclean elections" bash $interop/branches.sh "$broker" "$cli"
  run "Kafka Streams, exactly once" bash $interop/streams.sh "$broker"
  job=release run "raftlog against Apache Kafka" bash $interop/command-kafka.sh "$cli"
  job=release run "moving from Apache Kafka" bash $interop/moving.sh "$broker" "$cli"
  run "moving from an open Apache Kafka" bash $interop/moving-open-cluster.sh "$broker" "$cli"
  run "other clients while leaders die" env NODE_PATH="$PWD/$interop/kafkajs/node_modules" "$chaos" clients --broker "$broker"
  job=release alone=true chaos "consumer groups of every client" groups --plan short --seed "$seed" --slack 2
  run "console in a browser" bash tests/system/console/run.sh "$broker"
}

part_packages() {
  run "Native AOT analyzers" "${building[@]}" .ci/analyze-aot
  tools=pwsh run "raftlog as a process" bash $programs/command.sh "$cli"
  tools=actionlint run "the release workflow" bash $programs/workflow.sh
  # These build with other settings, which replaces assemblies that a second suite would be using.
  local job=release alone=true
  run "archive, Debian package, image and tool" bash $programs/packages.sh "$broker" "$cli"
  run "NuGet packages in new projects" bash $programs/install.sh "$broker"
  run "programs and configuration of the previous release" bash $programs/releases.sh "$broker" "$previous_commit"
  run "Windows, under Wine" bash $programs/windows.sh
}

part_arm64() {
  job=release alone=true tools=arm64 run "packages under qemu" bash $programs/arm64.sh
}

part_storage() {
  chaos "starts that must fail" bad-start
  alone=true chaos "start-up time" startup --slack 6
  alone=true chaos "kill -9" kill --kills 15 --seed "$seed"
  chaos "fsync before each acknowledgement" fsync-order
  chaos "power cuts on a lying disk lose records" power-control
  chaos "power cuts under mixed load" power-cuts --cuts 30 --seed "$seed"
  job=release alone=true run "power cuts find planted bugs" "$bug_bank" chaos
  chaos "a full disk" disk-full
  run "full disks in a cluster" bash $programs/full-disks.sh "$broker" "$cli"
  chaos "disk faults in a cluster" disk-faults
  alone=true chaos "a slow disk and a hung disk" slow-disk
  job=release alone=true chaos "memory" memory --seconds 20
  alone=true chaos "a memory budget of 128 MiB, three brokers" memory-budget --budget-mib 128 --brokers 3
  job=release alone=true chaos "a memory budget of 256 MiB" memory-budget --budget-mib 256
  job=release alone=true chaos "a memory budget of 1 GiB" memory-budget --budget-mib 1024
  chaos "1,024 open files" open-files
  chaos "compaction under kill -9" compaction --records 500000 --keys 100000 --seed "$seed"
  tools=s3 chaos "tiering to SeaweedFS" tiering --store weed --data-mib 256 --outage-seconds 10
  job=release tools=s3 chaos "tiering to Garage" tiering --store garage --data-mib 64 --outage-seconds 2
  job=release tools=azurite chaos "tiering to Azurite" tiering --store azurite-blob --data-mib 64 --outage-seconds 2
  job=release tools=s3 chaos "tiering under faults" tiering-chaos --store weed --faults 12 --seed "$seed"
  run "tiering credentials" /usr/bin/python3 $programs/credentials.py "$broker"
}

part_cluster() {
  chaos "three replicas" cluster --plan short --seed "$seed" --slack 3
  job=release chaos "two replicas" cluster --plan brief --seed "$seed" --slack 3 --replicas 2
  job=release chaos "one replica" cluster --plan brief --seed "$seed" --slack 3 --replicas 1
  alone=true chaos "failover" failover --kills 5 --slack 3
  job=release chaos "producers through leader changes" elections --plan short --seed "$seed"
  chaos "two replicas and any one broker lost" one-lost --slack 3
  chaos "two wiped seeds" wiped-seeds
  chaos "a rolled-back disk" rolled-back
  chaos "a lost majority" lost-majority
  job=release alone=true chaos "saturated links between brokers" thin-link
  chaos "fetching from followers" follower-fetch --rounds 3
  job=release alone=true chaos "many partitions" many-partitions --partitions 300 --slack 5
  alone=true chaos "coordinator failover" group-failover --groups 300 --kills 3 --slack 3
  job=release chaos "transactions" transactions --plan short --seed "$seed" --slack 5
  chaos "queues with poison records" queues
  job=release alone=true chaos "queues with delayed records" delays
  tools=s3 chaos "all features at once" soak --minutes 5 --seed "$seed"
}

part_operations() {
  chaos "a rolling upgrade from the previous release" upgrade --previous-broker "$previous_broker" --format-level "$previous_level"
  chaos "an offline upgrade from an older release" offline-upgrade --previous-broker "$previous_broker" \
    --older-broker "$older_broker" --format-level "$older_level"
  job=release chaos "a downgrade to the previous release" downgrade --previous-broker "$previous_broker" --cli "$cli"
  alone=true chaos "rolling restarts under stock clients" rolling-restarts --seed "$seed"
  chaos "replacing a broker" growth
  chaos "the balancer fills a new broker and replaces a lost one" balancer
  job=release chaos "the loss of any rack" racks --seed "$seed" --cli "$cli"
  tools=s3 chaos "rotating credentials" rotation --cli "$cli"
  job=release chaos "securing a live cluster" securing --slack 3 --cli "$cli"
  chaos "the runbook's commands" operations --page docs/operating/runbook.md --slack 3 --cli "$cli"
  run "the tutorial" $programs/isolated $programs/tutorial.sh "$cli"
  run "the commands of the operations manual" bash $programs/manual.sh "$broker" "$cli"
  run "dashboards and alerts in Prometheus" bash $programs/monitoring.sh "$broker" "$cli"
  run "the figures and alerts of incidents" bash $programs/incidents.sh "$broker" "$cli"
}

part_kubernetes() {
  tools=helm run "Helm chart and Kubernetes manifest, rendered" bash $programs/kubernetes-templates.sh "$broker" "$cli"
  local job=release
  tools=helm run "Helm chart and Kubernetes manifest, running" env PREVIOUS_BROKER="$previous_broker" bash $programs/kubernetes.sh "$broker" "$cli"
  tools="helm kubernetes" run "Helm chart against a Kubernetes API server" bash $programs/kubernetes-api.sh "$broker" "$cli"
  tools="helm3 kubernetes" run "Helm chart against a Kubernetes API server, with Helm 3" bash $programs/kubernetes-api.sh "$broker" "$cli"
}

# seeds COUNT [BASE]: prints the simulator's range of that many seeds, starting at BASE plus the run's seed.
seeds() { echo "$((${2:-0} + seed))..$((${2:-0} + seed + $1 - 1))"; }

# chaos NAME SUITE [OPTION...]: a suite of RaftLog.Chaos, against the native broker.
chaos() { run "$1" "$chaos" "$2" --broker "$broker" "${@:3}"; }

# run NAME COMMAND...: declares a suite of the current part.
run() { "$action" "$part: $1" "${@:2}"; }

# for_each_suite FUNCTION: calls FUNCTION NAME COMMAND... for every suite, with its prefixes as variables.
for_each_suite() {
  local action=$1 part job=full alone=false early=false tools=""
  for part in "${parts[@]}"; do "part_$part"; done
}
