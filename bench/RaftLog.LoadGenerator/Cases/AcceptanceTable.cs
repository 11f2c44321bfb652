using RaftLog.LoadGenerator.Load;
using RaftLog.LoadGenerator.Systems;

namespace RaftLog.LoadGenerator.Cases;

/// <summary>
/// The compared cases with their bounds. A "must" lies beyond the worst round against a warm rival, so missing it means
/// a regression.
/// </summary>
internal static class AcceptanceTable
{
    private static readonly SystemSpec RaftLog3 = new(SystemKind.RaftLog, 3);
    private static readonly SystemSpec Kafka3 = new(SystemKind.Kafka, 3);
    private static readonly SystemSpec SecureRaftLog3 = new(SystemKind.RaftLog, 3, IsTls: true);
    private static readonly SystemSpec SecureKafka3 = new(SystemKind.Kafka, 3, IsTls: true);
    private static readonly SystemSpec Disk3 = new(SystemKind.Disk, 3);
    private static readonly SystemSpec Nats3 = new(SystemKind.Nats, 3);
    private static readonly SystemSpec RaftLayer3 = new(SystemKind.RaftLayer, 3);
    private static readonly SystemSpec SofaJRaft3 = new(SystemKind.SofaJRaft, 3);

    /// <param name="duration">The duration of each measured phase.</param>
    /// <param name="warmUp">The duration of the warm-up, which runs the same workload.</param>
    internal static IReadOnlyList<AcceptanceCase> Cases(TimeSpan duration, TimeSpan warmUp)
    {
        var bulk = new Workload
        {
            Driver = Driver.Client,
            Duration = duration,
            WarmUp = warmUp,
        };
        var one = new Workload
        {
            Driver = Driver.OneInFlight,
            Partitions = 1,
            Duration = duration,
            WarmUp = warmUp,
        };
        var open = new Workload
        {
            Driver = Driver.OpenLoop,
            Duration = duration,
            WarmUp = warmUp,
        };
        var catchUp = new Workload
        {
            Driver = Driver.CatchUp,
            Duration = duration,
            WarmUp = warmUp,
        };
        var transactions = new Workload
        {
            Driver = Driver.Transactions,
            Partitions = 5,
            Duration = duration,
            WarmUp = warmUp,
        };
        var mixed = bulk with { NeighbourRate = 20 };
        var steady = bulk with { Driver = Driver.Steady };
        var raw = bulk with { Driver = Driver.Raw, Connections = 15 };
        var distant = catchUp with { Partitions = 32, RoundTrip = TimeSpan.FromMilliseconds(50) };
        var fanOut = catchUp with
        {
            Driver = Driver.FanOut,
            RatePerSecond = 30_000,
            BatchBytes = 64 << 10,
            Consumers = 10,
        };
        var services = open with { Partitions = 100, Producers = 16, RatePerSecond = 8000 };
        var failover = open with { Driver = Driver.Failover, RatePerSecond = 200 };
        return
        [
            new(
                "bulk",
                "1 KiB, 16 partitions, fsynced / Kafka as shipped",
                new(RaftLog3, Fsynced(bulk)),
                new(Kafka3, bulk),
                Criterion.Throughput(0.8, 1.3),
                Criterion.P99(1.5, 1),
                Criterion.CpuPerGigabyte(0.8, 0.4),
                Criterion.Memory(0.2, 0.1)
            ),
            new(
                "mixed",
                "the same beside a neighbour with 20 records/s / Kafka as shipped",
                new(RaftLog3, Fsynced(mixed)),
                new(Kafka3, mixed),
                Criterion.Throughput(0.8, 1.2),
                Criterion.NeighbourP99(1, 0.5)
            ),
            new(
                "steady",
                "1 KiB, 16 partitions, at half of the maximum, fsynced / Kafka as shipped",
                new(RaftLog3, Fsynced(steady)),
                new(Kafka3, steady),
                Criterion.Throughput(0.95, 1),
                Criterion.P50(1.2, 0.5),
                Criterion.P99(1.2, 0.5),
                Criterion.CpuPerGigabyte(0.8, 0.4)
            ),
            new(
                "raw",
                "prebuilt batches of 1 MiB, 16 partitions, fsynced / Kafka as shipped",
                new(RaftLog3, Fsynced(raw)),
                new(Kafka3, raw),
                Criterion.Throughput(0.8, 1.2),
                Criterion.P99(1.2, 1),
                Criterion.CpuPerGigabyte(0.8, 0.4)
            ),
            new(
                "raw-mixed",
                "the same beside a neighbour with 20 records/s / Kafka as shipped",
                new(RaftLog3, Fsynced(raw with { NeighbourRate = 20 })),
                new(Kafka3, raw with { NeighbourRate = 20 }),
                Criterion.Throughput(0.8, 1.2),
                Criterion.NeighbourP99(1, 0.5)
            ),
            new(
                "disk",
                "prebuilt batches of 1 MiB, 16 partitions, fsynced / a third of fio's best rate",
                new(RaftLog3, Fsynced(raw)),
                new(Disk3, raw with { Driver = Driver.Files, Level = "fsynced" }),
                Criterion.Throughput(0.6, 0.85)
            ),
            new(
                "memory-16",
                "1 KiB, 16 partitions, quorum-memory / Kafka as shipped",
                new(RaftLog3, InMemory(bulk)),
                new(Kafka3, bulk),
                Criterion.Throughput(1.1, 2),
                Criterion.CpuPerGigabyte(0.8, 0.4)
            ),
            new(
                "small",
                "1 KiB without linger at 1,000/s, end to end, fsynced / Kafka as shipped",
                new(RaftLog3, Fsynced(open)),
                new(Kafka3, open),
                Criterion.P50(0.2, 0.05),
                Criterion.P99(0.25, 0.03),
                Criterion.CpuPerRecord(0.65, 0.3)
            ),
            new(
                "services",
                "1 KiB without linger at 8,000/s, 100 partitions, end to end, fsynced / Kafka as shipped",
                new(RaftLog3, Fsynced(services)),
                new(Kafka3, services),
                Criterion.P99(0.5, 0.1),
                Criterion.CpuPerRecord(0.9, 0.5)
            ),
            new(
                "one",
                "one in flight, fsynced / Kafka with flush.messages=1",
                new(RaftLog3, Fsynced(one)),
                new(Kafka3, Flushing(one)),
                Criterion.Rate(2.3, 4),
                Criterion.P99(0.65, 0.3)
            ),
            new(
                "one-nats",
                "one in flight, fsynced / NATS JetStream that always syncs",
                new(RaftLog3, Fsynced(one)),
                new(Nats3, one),
                Criterion.Rate(1.3, 2)
            ),
            LeaderAck("bulk-acks-1", bulk, Criterion.Throughput(0.85, 1)),
            LeaderAck("one-acks-1", one, Criterion.Rate(0.85, 1)),
            Transactions("txn-20", transactions with { Producers = 20 }),
            Transactions("txn-20-v1", transactions with { Producers = 20, TransactionProtocol = 1 }),
            new(
                "failover",
                "kill -9 of one broker, end to end, fsynced / Kafka as shipped",
                new(RaftLog3, Fsynced(failover)),
                new(Kafka3, failover),
                Criterion.Outage(0.15, 0.05)
            ),
            new(
                "catch-up",
                "consumer catching up from the page cache / Kafka",
                new(RaftLog3, catchUp),
                new(Kafka3, catchUp),
                Criterion.Throughput(0.9, 1.3),
                Criterion.CpuPerGigabyte(1.8, 1)
            ),
            new(
                "distant",
                "consumer catching up from 50 ms away / Kafka",
                new(RaftLog3, distant),
                new(Kafka3, distant),
                Criterion.Throughput(0.9, 1)
            ),
            new(
                "fan-out",
                "30 MB/s to each of ten consumers, fsynced / Kafka as shipped",
                new(RaftLog3, Fsynced(fanOut)),
                new(Kafka3, fanOut),
                Criterion.CpuPerGigabyte(1, 0.5)
            ),
            new(
                "tls",
                "over TLS: 1 KiB, 16 partitions, fsynced / Kafka as shipped",
                new(SecureRaftLog3, Fsynced(bulk)),
                new(SecureKafka3, bulk),
                Criterion.Throughput(0.8, 1.5),
                Criterion.CpuPerGigabyte(0.9, 0.5)
            ),
            Raft("raft-1k", 1024, duration),
        ];
    }

    /// <summary>
    /// Replaces each case's rival with another build of RaftLog, which must be no more than 15 % better.
    /// </summary>
    internal static IReadOnlyList<AcceptanceCase> BesidePrevious(IEnumerable<AcceptanceCase> cases) =>
        [
            .. cases
                .Where(static c => c.Ours.System.Kind == SystemKind.RaftLog)
                .DistinctBy(static c => c.Ours.ToString())
                .Select(static c => new AcceptanceCase(
                    c.Key,
                    $"{c.Ours.Workload.Name} / the previous build",
                    c.Ours,
                    c.Ours with
                    {
                        System = c.Ours.System with { Kind = SystemKind.Previous },
                    },
                    [.. c.Criteria.Select(static each => each with { Must = each.IsMoreBetter ? 0.85 : 1.15, Aim = 1 })]
                )),
        ];

    /// <summary>
    /// Acknowledges after a majority has fsynced. This is the default, set explicitly so the table shows it.
    /// </summary>
    internal static Workload Fsynced(Workload workload) =>
        workload with
        {
            Level = "fsynced",
            Configs = Config("raftlog.durability", "quorum-fsync"),
        };

    /// <summary>Acknowledges once a majority has the batch in memory, matching Kafka's default of no fsync.</summary>
    internal static Workload InMemory(Workload workload) =>
        workload with
        {
            Level = "quorum-memory",
            Configs = Config("raftlog.durability", "quorum-memory"),
        };

    /// <summary>Kafka with an fsync after each batch.</summary>
    internal static Workload Flushing(Workload workload) =>
        workload with
        {
            Level = "flush.messages=1",
            Configs = Config("flush.messages", "1"),
        };

    /// <summary>acks=1 is a weaker guarantee than acks=all, so it must not be slower.</summary>
    private static AcceptanceCase LeaderAck(string key, Workload workload, Criterion speed) =>
        new(
            key,
            $"{workload.Family}, acks=1 / acks=all",
            new(RaftLog3, Fsynced(workload) with { AcksAll = false }),
            new(RaftLog3, Fsynced(workload)),
            speed
        );

    private static AcceptanceCase Transactions(string key, Workload workload) =>
        new(
            key,
            $"{workload.Family}, fsynced / Kafka as shipped",
            new(RaftLog3, Fsynced(workload)),
            new(Kafka3, workload),
            Criterion.Commits(1.9, 4),
            Criterion.P99(0.55, 0.2)
        );

    private static AcceptanceCase Raft(string key, int bytes, TimeSpan duration)
    {
        var workload = new Workload
        {
            Driver = Driver.Entries,
            RecordBytes = bytes,
            Partitions = 1,
            InFlight = 1024,
            Level = "synced",
            Duration = duration,
        };
        return new(
            key,
            $"Raft layer, 3 replicas, synced, {bytes} B, 1,024 outstanding / SOFAJRaft",
            new(RaftLayer3, workload),
            new(SofaJRaft3, workload),
            Criterion.Rate(1.5, 3),
            Criterion.CpuPerRecord(0.6, 0.25)
        );
    }

    private static Dictionary<string, string> Config(string key, string value) => new() { [key] = value };
}
