using RaftLog.Chaos.Clusters;
using RaftLog.Chaos.Groups;
using RaftLog.Chaos.Limits;
using RaftLog.Chaos.Operations;
using RaftLog.Chaos.Power;
using RaftLog.Chaos.Queues;
using RaftLog.Chaos.Racks;
using RaftLog.Chaos.Releases;
using RaftLog.Chaos.Restarts;
using RaftLog.Chaos.Soak;
using RaftLog.Chaos.Tiering;
using RaftLog.Chaos.Transactions;
using static RaftLog.Chaos.CommandLine.Flags;

namespace RaftLog.Chaos.CommandLine;

/// <summary>Every suite, in the order of the usage text.</summary>
internal static class Suites
{
    private const string Runbook = "docs/operating/runbook.md";
    private const string SecuringPage = "docs/operating/security/securing-a-live-cluster.md";

    internal static readonly Suite[] All =
    [
        new("kill", "Kills one broker during idempotent produces.", [Kills.Default(15), Seed, Slack], run =>
            new KillSuite(run.Broker, run.Get(Kills), run.Get(Seed), run.Get(Slack), run.Verdict).RunAsync()
        ),
        new("fsync-order", "Checks that each acknowledgement follows its fsync.", [], run =>
            new FsyncOrderSuite(run.Get(Flags.Broker), run.Verdict).RunAsync()
        ),
        new("startup", "Measures the startup time.", [Slack], run =>
            new StartupSuite(run.Broker, run.Get(Slack), run.Verdict).RunAsync()
        ),
        new("disk-full", "Fills one broker's disk.", [], run => new DiskFullSuite(run.Broker, run.Verdict).RunAsync()),
        new("bad-start", "Starts a broker with invalid settings and corrupt files.", [], run =>
            new BadStartSuite(run.Broker, run.Verdict).RunAsync()
        ),
        new("memory", "Measures resident memory under load.", [Seconds.Default(60)], run =>
            new MemorySuite(run.Broker, run.Get(Seconds), run.Verdict).RunAsync()
        ),
        new(
            "memory-budget",
            "Overloads brokers that have a memory budget.",
            [BudgetMiB.Default(128), Brokers.Default(1)],
            async run =>
            {
                using var suite = new MemoryBudgetSuite(run.Broker, run.Get(BudgetMiB), run.Get(Brokers), run.Verdict);
                await suite.RunAsync();
            }
        ),
        new("open-files", "Runs many partitions with 1,024 file descriptors.", [Partitions.Default(5000)], run =>
            new OpenFilesSuite(run.Broker, run.Get(Partitions), run.Verdict).RunAsync()
        ),
        new(
            "cluster",
            "Injects every kind of fault into a cluster under load.",
            [
                Plan.OneOf("short", "long", "brief", "zombies", "ends", "restores", "alone"),
                Seed,
                Slack,
                ReplicaCount.Where(static count => count is >= 1 and <= 3, "1, 2 or 3"),
            ],
            async run =>
            {
                var (brokers, replicas) = run.Get(Plan) == "alone" ? (1, 1) : (3, run.Get(ReplicaCount));
                using var suite = new ClusterSuite(
                    run.Broker,
                    FaultCounts.Named(run.Get(Plan)),
                    brokers,
                    replicas,
                    run.Get(Seed),
                    run.Get(Slack),
                    run.Verdict
                );
                await suite.RunAsync();
            }
        ),
        new(
            "failover",
            "Measures the pause in acknowledgements when a leader fails.",
            [Kills.Default(15), Slack, ReplicaCount],
            run =>
                new FailoverSuite(
                    run.Broker,
                    run.Get(Kills),
                    run.Get(Slack),
                    run.Get(ReplicaCount),
                    run.Verdict
                ).RunAsync()
        ),
        new("elections", "Changes leaders under idempotent producers.", [Plan, Seed, ReplicaCount], async run =>
        {
            var plan = ElectionPlan.OfChanges(run.Get(Plan) == "long" ? 200 : 20);
            using var suite = new ElectionsSuite(run.Broker, plan, run.Get(Seed), run.Get(ReplicaCount), run.Verdict);
            await suite.RunAsync();
        }),
        new("leader-kills", "Kills leaders under the .NET client.", [Kills.Default(20), Seed], async run =>
        {
            var plan = ElectionPlan.OfKills(run.Get(Kills));
            using var suite = new ElectionsSuite(run.Broker, plan, run.Get(Seed), replicas: 3, run.Verdict);
            await suite.RunAsync();
        }),
        new("disposals", "Disposes .NET clients while brokers crash.", [Rounds.Default(1000), Seed, Slack], run =>
            new DisposalSuite(run.Broker, run.Get(Rounds), run.Get(Seed), run.Get(Slack), run.Verdict).RunAsync()
        ),
        new(
            "many-partitions",
            "Measures creation, idle cost and failover of many partitions.",
            [Partitions.Default(1000), Slack],
            run => new ManyPartitionsSuite(run.Broker, run.Get(Partitions), run.Get(Slack), run.Verdict).RunAsync()
        ),
        new("clients", "Kills leaders under kcat, kafkajs and kafka-python.", [Kills.Default(5)], run =>
            new ClientsSuite(run.Broker, run.Get(Kills), run.Verdict).RunAsync()
        ),
        new(
            "rolling-restarts",
            "Restarts brokers in turn under librdkafka and Java clients, which must not stall.",
            [Rounds.Default(10), Seed],
            async run =>
            {
                using var suite = new RollingRestartsSuite(run.Broker, run.Get(Rounds), run.Get(Seed), run.Verdict);
                await suite.RunAsync();
            }
        ),
        new(
            "compaction",
            "Kills brokers during compaction.",
            [RecordCount.Default(500_000), Keys.Default(100_000), Seed],
            run =>
                new CompactionSuite(
                    run.Broker,
                    run.Get(RecordCount),
                    run.Get(Keys),
                    run.Get(Seed),
                    run.Verdict
                ).RunAsync()
        ),
        new(
            "balancer",
            "Lets the balancer fill a new broker and replace a lost broker.",
            [Partitions.Default(48), Rate.Default(1500)],
            run => new BalancerSuite(run.Broker, run.Get(Partitions), run.Get(Rate), run.Verdict).RunAsync()
        ),
        new(
            "queues",
            "Processes queues with poison records while brokers and workers are killed.",
            [RecordCount.Default(100_000), OutageSeconds.Default(60)],
            run => new QueuesSuite(run.Broker, run.Get(RecordCount), run.Get(OutageSeconds), run.Verdict).RunAsync()
        ),
        new("delays", "Delivers delayed records across a failover.", [RecordCount.Default(50_000)], run =>
            new DelaysSuite(run.Broker, run.Get(RecordCount), run.Verdict).RunAsync()
        ),
        new(
            "tiering",
            "Reads and restores records from an object store.",
            [Store, DataMiB.Default(256), OutageSeconds.Default(10)],
            run =>
                run.WithStoreAsync(run.Get(Store), store =>
                    new TieringSuite(
                        run.Broker,
                        store,
                        run.Get(DataMiB),
                        run.Get(OutageSeconds),
                        run.Verdict
                    ).RunAsync()
                )
        ),
        new(
            "tiering-chaos",
            "Injects faults into brokers and their object store.",
            [Store, Faults.Default(12), Seed],
            run =>
                run.WithStoreAsync(run.Get(Store), store =>
                    new TieringChaosSuite(run.Broker, store, run.Get(Faults), run.Get(Seed), run.Verdict).RunAsync()
                )
        ),
        new("growth", "Replaces a broker under load.", [], run => new GrowthSuite(run.Broker, run.Verdict).RunAsync()),
        new("follower-fetch", "Consumes from followers while brokers fail.", [Rounds.Default(1)], async run =>
        {
            using var suite = new FollowerFetchSuite(run.Broker, run.Verdict);
            await suite.RunAsync(run.Get(Rounds));
        }),
        new(
            "operations",
            "Runs the commands of the runbook under load.",
            [Page.Default(Runbook), Slack, CliOrPath],
            run =>
                new OperationsSuite(
                    run.Get(Flags.Broker),
                    run.Get(CliOrPath),
                    run.Get(Page),
                    run.Get(Slack),
                    run.Verdict
                ).RunAsync()
        ),
        new("securing", "Enables TLS, SASL and ACLs in a cluster under load.", [Slack, CliOrPath], run =>
            new SecuringSuite(
                run.Get(Flags.Broker),
                run.Get(CliOrPath),
                Runbook,
                SecuringPage,
                run.Get(Slack),
                run.Verdict
            ).RunAsync()
        ),
        new("racks", "Stops each rack while the cluster grows and shrinks.", [Seed.Default(1), Cli], run =>
            new RackLossSuite(run.Broker, run.Get(Cli), run.Get(Seed), run.Verdict).RunAsync()
        ),
        new("rotation", "Rotates credentials under load.", [Cli], run =>
            run.WithStoreAsync("weed", store =>
                new RotationSuite(run.Broker, run.Get(Cli), store, run.Verdict).RunAsync()
            )
        ),
        new("soak", "Runs all features at once under faults.", [Minutes.Default(120), Seed], run =>
            run.WithStoreAsync("weed", store =>
                new SoakSuite(
                    run.Broker,
                    store,
                    TimeSpan.FromMinutes(run.Get(Minutes)),
                    run.Get(Seed),
                    run.Verdict
                ).RunAsync()
            )
        ),
        new("upgrade", "Upgrades a cluster of the previous release under load.", [PreviousBroker, Level], run =>
            new UpgradeSuite(run.Get(Flags.Broker), run.Get(PreviousBroker), run.Get(Level), run.Verdict).RunAsync()
        ),
        new(
            "offline-upgrade",
            "Upgrades a cluster that is too old for a rolling upgrade.",
            [PreviousBroker, OlderBroker, Level],
            run =>
                new OfflineUpgradeSuite(
                    run.Get(Flags.Broker),
                    run.Get(PreviousBroker),
                    run.Get(OlderBroker),
                    run.Get(Level),
                    run.Verdict
                ).RunAsync()
        ),
        new("record-fixtures", "Records the stored data of a released broker.", [Level, Output], run =>
            new FixtureRecorder(run.Get(Flags.Broker), run.Get(Level), run.Get(Output), run.Verdict).RunAsync()
        ),
        new(
            "downgrade",
            "Upgrades a cluster with the format level held, and downgrades it.",
            [PreviousBroker, Cli],
            run => new DowngradeSuite(run.Broker, run.Get(PreviousBroker), run.Get(Cli), run.Verdict).RunAsync()
        ),
        new("one-lost", "Loses each broker in turn under a topic with two replicas.", [Slack], run =>
            new OneLostSuite(run.Broker, run.Get(Slack), run.Verdict).RunAsync()
        ),
        new("wiped-seeds", "Deletes the data of two of three seed brokers.", [], run =>
            new WipedSeedsSuite(run.Broker, run.Verdict).RunAsync()
        ),
        new("rolled-back", "Restores one broker from an old backup.", [], run =>
            new RolledBackSuite(run.Broker, run.Verdict).RunAsync()
        ),
        new("lost-majority", "Recovers a partition with an unclean election.", [], run =>
            new LostMajoritySuite(run.Broker, run.Verdict).RunAsync()
        ),
        new("disk-faults", "Gives one broker a slow, failing or full disk.", [ReplicaCount], run =>
            new DiskFaultsSuite(run.Get(Flags.Broker), run.Get(ReplicaCount), run.Verdict).RunAsync()
        ),
        new("power-cuts", "Cuts the power of brokers under mixed load.", [Cuts.Default(20), Seed], run =>
            new PowerCutsSuite(run.Broker, run.Get(Cuts), run.Get(Seed), run.Verdict).RunAsync()
        ),
        new("power-control", "Checks that power cuts lose records on a disk that ignores flushes.", [], run =>
            new PowerControlSuite(run.Broker, run.Verdict).RunAsync()
        ),
        new("slow-disk", "Throttles and freezes the controller's disk.", [], run =>
            new SlowDiskSuite(run.Broker, run.Verdict).RunAsync()
        ),
        new("thin-link", "Saturates the links between brokers.", [], run =>
            new ThinLinkSuite(run.Broker, run.Verdict).RunAsync()
        ),
        new("groups", "Injects faults into consumer groups of every client library.", [Plan, Seed, Slack], async run =>
        {
            var plan = GroupFaultCounts.Named(run.Get(Plan));
            using var suite = new GroupsSuite(run.Broker, plan, run.Get(Seed), run.Get(Slack), run.Verdict);
            await suite.RunAsync();
        }),
        new(
            "group-failover",
            "Measures the failover of a coordinator of many groups.",
            [GroupCount.Default(1000), Kills.Default(5), Slack],
            run =>
                new GroupFailoverSuite(
                    run.Broker,
                    run.Get(GroupCount),
                    run.Get(Kills),
                    run.Get(Slack),
                    run.Verdict
                ).RunAsync()
        ),
        new("transactions", "Injects faults into an exactly-once pipeline.", [Plan, Seed, Slack], run =>
            new TransactionsSuite(
                run.Broker,
                TransactionFaultCounts.Named(run.Get(Plan)),
                run.Get(Seed),
                run.Get(Slack),
                run.Verdict
            ).RunAsync()
        ),
    ];
}
