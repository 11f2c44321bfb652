using RaftLog.Replication;
using RaftLog.Server.Cluster.Limits;
using RaftLog.Simulation;
using RaftLog.Storage.Disks;

namespace RaftLog.Simulator.FullDisks;

/// <summary>The operator's way to free space.</summary>
internal enum Remedy
{
    TrimAll,
    TrimPart,
    ShortenRetention,
    DeleteTopic,
}

/// <summary>The disk sizes, load and remedy of a run in which disks fill up.</summary>
internal sealed class DiskSwarm
{
    internal const long SmallDiskBytes = 16 << 20;
    internal const int SegmentBytes = 256 << 10;
    private const long LargeDiskBytes = 1L << 30;
    private const long MinFreeDisk = 1L << 30;

    private readonly long[] _capacities;

    internal DiskSwarm(DeterministicRandom random, int machines)
    {
        var small = 1 + random.Next(machines);
        var first = random.Next(machines);
        _capacities =
        [
            .. Enumerable
                .Range(0, machines)
                .Select(i => (first + i) % machines < small ? SmallDiskBytes + random.Next(2 << 20) : LargeDiskBytes),
        ];
        AcksAll = random.Chance(0.4);
        BatchesPerBurst = 1 << random.Next(6);
        HasOtherWriter = random.Chance(0.5);
        BacklogExceedsReserve = random.Chance(0.5);
        Remedy = (Remedy)random.Next(Enum.GetValues<Remedy>().Length);
    }

    internal bool AcksAll { get; }

    internal int BatchesPerBurst { get; }

    /// <summary>True if another process suddenly takes all free space of the small disks.</summary>
    internal bool HasOtherWriter { get; }

    /// <summary>
    /// True if a partition may have more bytes in flight than the disk reserve holds, as on volumes of many gigabytes.
    /// </summary>
    internal bool BacklogExceedsReserve { get; }

    internal Remedy Remedy { get; }

    internal long CapacityOf(int node) => _capacities[node - 1];

    internal bool IsSmall(Node node) => CapacityOf(node.Id) < LargeDiskBytes;

    /// <summary>Returns the limits that the broker derives from its volume.</summary>
    internal static DiskBudget BudgetOf(IDisk disk) => DiskBudget.Of(disk, MinFreeDisk);

    internal ReplicationOptions Apply(ReplicationOptions options, IDisk disk) =>
        options with
        {
            FreeDiskBytesMin = MinFreeDisk,
            MaintenanceInterval = new ReplicationOptions().MaintenanceInterval,
            UncommittedBytesMax = 2 << 20,
            InFlightBytesMax = BacklogExceedsReserve ? long.MaxValue : BudgetOf(disk).UncommittedBytes,
            StateIntervalBytes = 1 << 20,
            TuneRaft = static raft => raft with { MaxAppendBytes = 64 << 10 },
        };

    public override string ToString() =>
        $"disks of {string.Join(", ", _capacities.Select(static bytes => bytes >> 20))} MiB, acks={(AcksAll ? "all" : "1")}, bursts of {BatchesPerBurst}"
        + $"{(HasOtherWriter ? ", another writer" : "")}{(BacklogExceedsReserve ? ", large backlog" : "")}, {Remedy}";
}
