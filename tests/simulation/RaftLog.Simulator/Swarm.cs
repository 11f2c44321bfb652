using RaftLog.Simulation;
using RaftLog.Simulator.Compaction;
using RaftLog.Simulator.FullDisks;
using RaftLog.Simulator.Tiering;
using RaftLog.Storage.Node;

namespace RaftLog.Simulator;

/// <summary>
/// The features, faults and settings chosen by a seed. In swarm testing, many runs with a few features each find more
/// bugs than runs with everything enabled.
/// </summary>
internal sealed class Swarm
{
    /// <summary>
    /// Lower seeds, which tests and the bug bank refer to, use only plain topics. Seeds starting here ("wide" seeds)
    /// rotate through the other topic features.
    /// </summary>
    internal const ulong FirstWideSeed = 1_000_000;

    /// <summary>Two thirds of the seeds starting here use a write-ahead log.</summary>
    internal const ulong FirstWalSeed = 10_000_000;

    /// <summary>Starting here, one seed in five ends each flush after one write.</summary>
    internal const ulong FirstLimitedFlushSeed = 100_000_000;

    /// <summary>Seeds from here up to the tiered seeds also have hung disks and transient read errors.</summary>
    internal const ulong FirstFlakyDiskSeed = 5_000_000_000_000_000;

    /// <summary>Seeds starting here also use tiered storage.</summary>
    internal const ulong FirstTieredSeed = 10_000_000_000_000_000;

    /// <summary>Disabled in an outage run, which injects disk faults separately.</summary>
    private static readonly FaultKind[] DiskFaults =
    [
        FaultKind.FailedSync,
        FaultKind.FullDisk,
        FaultKind.BitRot,
        FaultKind.LostLog,
        FaultKind.Wipe,
        FaultKind.RolledBack,
        FaultKind.ReadError,
    ];

    internal Swarm(ulong seed, DeterministicRandom random, RunKind kind)
    {
        var isOutage = IsOutage = kind == RunKind.Outage;
        HasTransactions = !isOutage && seed >= FirstWideSeed && seed % 2 == 0;
        int[] sizes = kind switch
        {
            RunKind.Outage => [2, 3, 3, 3, 4],
            RunKind.FullDisks => [1, 2, 2, 3, 3, 3, 3, 3, 5],
            _ => [1, 2, 2, 3, 3, 3, 3, 4, 4, 5, 5, 6, 7],
        };
        Nodes = sizes[random.Next(sizes.Length)];
        IsWide = seed >= FirstWideSeed;
        HasFlakyDisks = seed is >= FirstFlakyDiskSeed and < FirstTieredSeed;
        LosesLogsOfPairs = IsWide && seed % 8 < 4;
        WalBytes = seed >= FirstWalSeed && seed % 3 != 2 ? 1024 << random.Next(7) : 0;
        FlushBytesMax = seed >= FirstLimitedFlushSeed && seed % 5 == 2 ? 64 : IFlushScheduler.FlushBytesLimit;
        Scrubs = seed >= FirstWalSeed && seed % 5 == 4;
        Groups = 1 + random.Next(3);
        InitialVoters = random.Chance(0.7) ? Nodes : 1 + random.Next(Nodes);
        MemoryGroups = [.. Enumerable.Range(0, Groups).Select(_ => random.Chance(0.25))];
        var enabled = 0.3 + (random.Next(50) / 100.0);
        Faults =
        [
            .. Enum.GetValues<FaultKind>()
                .Where(fault => (HasFlakyDisks || fault < FaultKind.HungDisk) && random.Chance(enabled))
                .SelectMany(fault => Enumerable.Repeat(fault, WeightOf(fault))),
        ];
        FaultIntervalMs = 80 + random.Next(1250);
        OperationIntervalMs = (HasTransactions ? 20 : 1) + random.Next(40);
        DelayMaxMs = 1 + random.Next(40);
        FlushMaxMs = random.Chance(0.3) ? 200 : 1 + random.Next(20);
        Drifts = random.Chance(0.5);
        Trims = random.Chance(0.6);
        SegmentBytes = random.Chance(0.8) ? 600 + random.Next(6000) : 1 << 20;
        MaxInflight = 1 + random.Next(16);
        MaxAppendBytes = 1 + random.Next(4000);
        ChunkBytes = 16 + random.Next(400);
        TailBytes = random.Chance(0.5) ? 1 + random.Next(4000) : 1 << 20;
        JournalGarbage = random.Chance(0.5) ? random.Next(8) : 16 * 1024;
        QuiesceAfterMs = random.Chance(0.7) ? 50 + random.Next(1500) : -1;
        MinInSync = random.Chance(0.3) ? 1 + random.Next(InitialVoters) : 1;
        Checkpoints = random.Chance(0.5);
        FirstStartsMs = random.Chance(0.5) ? 1 + random.Next(6000) : 0;
        Forms = random.Chance(0.3);
        StateIntervalBytes = random.Chance(0.7) ? 1 + random.Next(4000) : 64 << 20;
        HasWitness = !Forms && InitialVoters % 2 == 0 && random.Chance(0.7);

        // Require more in-sync replicas than a commit needs. Only then does it matter that a witness is not a data
        // replica.
        if (HasWitness && random.Chance(0.5))
            MinInSync = (InitialVoters / 2) + 1;
        if (kind == RunKind.Shares)
        {
            Array.Clear(MemoryGroups);
            Faults =
            [
                .. Faults.Where(static fault =>
                    fault is FaultKind.FailedSync or FaultKind.FullDisk || !DiskFaults.Contains(fault)
                ),
                FaultKind.Transfer,
            ];
        }

        if (isOutage)
        {
            (Groups, InitialVoters, Forms, MinInSync, FirstStartsMs) = (
                Math.Min(Groups, 2),
                Math.Min(Nodes, 2 + random.Next(2)),
                false,
                1,
                0
            );
            (MemoryGroups, HasWitness, FaultIntervalMs, OperationIntervalMs) = (
                MemoryGroups[..Groups],
                random.Chance(0.6),
                100 + random.Next(600),
                40 + random.Next(80)
            );
            Faults =
            [
                .. Faults.Except(DiskFaults),
                FaultKind.Membership,
                FaultKind.Membership,
                FaultKind.Membership,
                FaultKind.Transfer,
            ];
        }

        if (kind == RunKind.FullDisks)
        {
            (Groups, MemoryGroups, InitialVoters, Forms, FirstStartsMs) = (2, [false, false], Nodes, false, 0);
            (HasWitness, MinInSync) = (Nodes == 2 && random.Chance(0.7), 1 + random.Next(Math.Min(Nodes, 2)));
            (Trims, SegmentBytes, TailBytes) = (false, DiskSwarm.SegmentBytes, 1 << 20);
            (FaultIntervalMs, OperationIntervalMs) = (2000 + random.Next(8000), 50);
            Faults = [.. Faults.Where(static fault => fault is FaultKind.Kill or FaultKind.Stop or FaultKind.Transfer)];
            Disks = new DiskSwarm(random, Machines);
        }

        if (seed >= FirstTieredSeed)
            (Tiering, Forms, Trims) = (new TieringSwarm(random), false, Trims && random.Chance(0.4));
        if (isOutage || seed < FirstWideSeed || seed % 4 < 2)
            return;
        Compaction = new CompactionSwarm(random);

        // Trims leave little to compact.
        Trims &= random.Chance(0.4);
    }

    /// <summary>True for seeds at or above <see cref="FirstWideSeed"/>.</summary>
    internal bool IsWide { get; }

    /// <summary>True if disks also hang, are slow for longer, and fail some reads.</summary>
    internal bool HasFlakyDisks { get; }

    /// <summary>True for the second run of a wide seed, in which any number of disks fail at once.</summary>
    internal bool IsOutage { get; }

    /// <summary>
    /// One of two voters may lose its log. Only some seeds have this fault, because it changes the course of the seeds
    /// that tests name.
    /// </summary>
    internal bool LosesLogsOfPairs { get; }

    /// <summary>The capacity of each node's write-ahead log; 0 for none.</summary>
    internal int WalBytes { get; }

    /// <summary>The bytes after which a flush ends, and leaves later operations queued (ADR 0023).</summary>
    internal long FlushBytesMax { get; }

    /// <summary>
    /// True if bit rot strikes the WAL instead of the segments, where it would use up all spare replicas.
    /// </summary>
    internal bool CorruptsWal => WalBytes >= 32 << 10;

    /// <summary>True if the background scrub runs, with a pause of one second between passes.</summary>
    internal bool Scrubs { get; }

    internal int Nodes { get; }

    internal int Groups { get; }

    /// <summary>True if transactional producers run too. The other producers then write less.</summary>
    internal bool HasTransactions { get; }

    /// <summary>Null unless the groups are compacted.</summary>
    internal CompactionSwarm? Compaction { get; }

    /// <summary>Null unless the groups are uploaded to an object store.</summary>
    internal TieringSwarm? Tiering { get; }

    /// <summary>Null unless the disks have a capacity.</summary>
    internal DiskSwarm? Disks { get; }

    /// <summary>
    /// True if each link delivers Raft messages in order, as the broker's connections do with appends. Bulk writes need
    /// that, because every reordered append makes the leader resend its window.
    /// </summary>
    internal bool KeepsMessageOrder => Disks is not null;

    /// <summary>The number of nodes that start as voters. The other nodes may be added later.</summary>
    internal int InitialVoters { get; }

    /// <summary>
    /// True if an extra machine hosts the groups' witnesses, as with an even replication factor (ADR 0012).
    /// </summary>
    internal bool HasWitness { get; }

    /// <summary>The number of nodes, including the witness node.</summary>
    internal int Machines => HasWitness ? Nodes + 1 : Nodes;

    internal bool[] MemoryGroups { get; }

    internal FaultKind[] Faults { get; }

    internal int FaultIntervalMs { get; }

    internal int OperationIntervalMs { get; }

    internal int DelayMaxMs { get; }

    internal int FlushMaxMs { get; }

    internal bool Drifts { get; }

    internal bool Trims { get; }

    internal int StateIntervalBytes { get; }

    internal int SegmentBytes { get; }

    internal int MaxInflight { get; }

    internal int MaxAppendBytes { get; }

    internal int ChunkBytes { get; }

    internal int TailBytes { get; }

    internal int JournalGarbage { get; }

    /// <summary>The idle time after which a group quiesces. A negative value disables quiescing.</summary>
    internal int QuiesceAfterMs { get; }

    internal int MinInSync { get; }

    /// <summary>
    /// True if nodes keep a recovery checkpoint, which shortens recovery and proves that more entries were flushed.
    /// </summary>
    internal bool Checkpoints { get; }

    /// <summary>The time window in which the initial voters start at random; 0 if they start together.</summary>
    internal int FirstStartsMs { get; }

    /// <summary>
    /// True if the initial voters are seed brokers with empty disks that must form a cluster. Otherwise the cluster is
    /// preconfigured.
    /// </summary>
    internal bool Forms { get; }

    public override string ToString() =>
        $"{(IsOutage ? "outage, " : "")}{Nodes} nodes, {InitialVoters} voters, {Groups} groups ({MemoryGroups.Count(memory => memory)} in memory){(Forms ? ", forming" : "")}{(HasWitness ? ", a witness" : "")}, segments {SegmentBytes}, WAL {WalBytes}, "
        + $"{(HasTransactions ? "transactions, " : "")}{(Compaction is null ? "" : "compaction, ")}{(Disks is null ? "" : $"{Disks}, ")}min.insync {MinInSync}, faults every {FaultIntervalMs} ms: {string.Join(", ", Faults.Distinct())}";

    /// <summary>
    /// Gives more weight to faults that seldom apply, and would otherwise be too rare. When a fault does not apply,
    /// another type is tried.
    /// </summary>
    private static int WeightOf(FaultKind kind) =>
        kind switch
        {
            FaultKind.BitRot => 210,
            FaultKind.LostLog => 120,
            FaultKind.RolledBack => 24,
            FaultKind.Wipe => 3,
            FaultKind.Transfer or FaultKind.Membership or FaultKind.ReadError => 4,
            _ => 2,
        };
}
