using RaftLog.Admin.Models;
using RaftLog.Coordination.Metadata;
using RaftLog.Primitives;

namespace RaftLog.Admin.Health;

/// <summary>
/// The input of <see cref="HealthRules"/>. The admin API gathers it from broker reports, and the CLI through the Kafka
/// protocol.
/// </summary>
/// <param name="HasController">True if the metadata quorum has a leader.</param>
/// <param name="Voters">The metadata voters; empty if unknown.</param>
/// <param name="LaggingVoters">The voters known to exceed <see cref="HealthRules.VoterLagMax"/>.</param>
/// <param name="Brokers">The registered brokers.</param>
/// <param name="Partitions">The partitions. Healthy partitions may be omitted.</param>
internal sealed record HealthEvidence(
    bool HasController,
    IReadOnlyList<int> Voters,
    IEnumerable<int> LaggingVoters,
    IReadOnlyList<BrokerEvidence> Brokers,
    IEnumerable<PartitionEvidence> Partitions
)
{
    /// <summary>Empty for Apache Kafka, whose partitions need no majority.</summary>
    internal IReadOnlyList<RackRisk> RackRisks { get; init; } = [];

    /// <summary>Null unless every broker supports a higher format level than the cluster has.</summary>
    internal HeldFormatLevel? HeldFormatLevel { get; init; }
}

/// <summary>The cluster's format level, and the higher level that every broker supports.</summary>
internal sealed record HeldFormatLevel(int Level, int Supported)
{
    internal static HeldFormatLevel? Of(MetadataImage image) =>
        image.SupportedFormatLevel() is var supported && supported > image.FormatLevel
            ? new(image.FormatLevel, supported)
            : null;
}

/// <summary>A broker's state.</summary>
/// <param name="Id">The broker id.</param>
/// <param name="IsDown">True if the broker is fenced, or unreachable from the other brokers.</param>
/// <param name="RequestFailure">
/// A sentence that describes the failed request to the broker, or null if the broker responded.
/// </param>
/// <param name="Disks">The data directories.</param>
/// <param name="Checks">The broker's own health checks; empty for Apache Kafka.</param>
/// <param name="UnderMinInSync">
/// The names of the partitions that the broker leads and whose ISR is known to be below <c>min.insync.replicas</c>.
/// </param>
/// <param name="AdviceIfLost">The result of <see cref="LostBrokerAdvice"/> for a broker that is down.</param>
/// <param name="IsInMaintenance">True if the broker is in maintenance mode.</param>
/// <param name="HasJustStarted">True if the broker is not stable yet.</param>
/// <param name="TopicDefaults">The broker's effective defaults, by topic config; null if unknown.</param>
internal sealed record BrokerEvidence(
    int Id,
    bool IsDown,
    string? RequestFailure,
    IEnumerable<DiskEvidence> Disks,
    IEnumerable<BrokerCheck> Checks,
    string? UnderMinInSync = null,
    string? AdviceIfLost = null,
    bool IsInMaintenance = false,
    bool HasJustStarted = false,
    IReadOnlyDictionary<string, string>? TopicDefaults = null
);

/// <summary>A data directory. Unknown sizes are null.</summary>
internal sealed record DiskEvidence(
    string Path,
    long? TotalBytes,
    long? FreeBytes,
    bool IsFull = false,
    bool IsOffline = false,
    long? MinimumBytes = null
)
{
    /// <summary>The bytes that new replicas may take. Assumes the default minimum if the broker reports none.</summary>
    internal long? RoomBytes =>
        (TotalBytes, FreeBytes) switch
        {
            _ when IsFull || IsOffline => 0,
            (> 0 and { } total, >= 0 and { } free) => FreeSpaceRule
                .For(MinimumBytes ?? FreeSpaceRule.DefaultMinFreeDisk, total)
                .RoomForReplicas(free),
            _ => null,
        };

    public long? TotalInodes { get; init; }

    public long? FreeInodes { get; init; }

    /// <summary>The largest uses, largest first; empty if unknown.</summary>
    public IReadOnlyList<DiskShare> Holders
    {
        get => field ?? [];
        init;
    }

    /// <summary>The free percentage of the bytes or of the inodes, whichever is lower.</summary>
    internal int FreePercent =>
        Math.Min(FreeSpaceRule.FreePercent(FreeBytes, TotalBytes), FreeSpaceRule.FreePercent(FreeInodes, TotalInodes));

    /// <summary>True if the inodes are running out, and faster than the bytes.</summary>
    internal bool LacksInodes =>
        FreePercent < Math.Min(FreeSpaceRule.FillingPercent, FreeSpaceRule.FreePercent(FreeBytes, TotalBytes));

    internal static DiskEvidence Of(DiskUse disk) =>
        new(disk.Path, disk.TotalBytes, disk.FreeBytes, disk.IsFull, MinimumBytes: disk.ReserveBytes)
        {
            TotalInodes = disk.TotalInodes,
            FreeInodes = disk.FreeInodes,
            Holders = disk.Holders ?? [],
        };

    internal long ScarceAmountOf(DiskShare holder) => LacksInodes ? holder.Files : holder.Bytes;
}

/// <summary>
/// A partition's condition from <see cref="HealthRules.ConditionOf"/>, and the brokers of its replicas outside the ISR.
/// </summary>
internal sealed record PartitionEvidence(
    string Topic,
    int Index,
    PartitionCondition Condition,
    IEnumerable<int> OutOfSync
)
{
    internal TopicPartition Name => new(Topic, Index);
}
