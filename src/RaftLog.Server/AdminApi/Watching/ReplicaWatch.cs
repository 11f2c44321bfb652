using RaftLog.Server.AdminApi.Asking;
using RaftLog.Server.AdminApi.Shapes;
using RaftLog.Server.Taps;

namespace RaftLog.Server.AdminApi.Watching;

/// <summary>What was seen of a replica. Counts are of the time it was watched, and states of its end.</summary>
/// <param name="Partition">Its partition.</param>
/// <param name="Figures">Its offsets, and its trouble.</param>
internal sealed record ReplicaWatch(PartitionId Partition, ReplicaFigures Figures)
{
    /// <summary>What is known of its trouble.</summary>
    public string? Detail { get; init; }

    /// <summary>Whom it follows, or its own broker.</summary>
    public int? Leader { get; init; }

    /// <summary>By how much its term has risen.</summary>
    public int Terms { get; init; }

    /// <summary>By how many bytes it has grown.</summary>
    public long Growth { get; init; }

    /// <summary>True when entries have waited for its disk all the time, and none got there.</summary>
    public bool IsDiskStalled { get; init; }

    /// <summary>Null unless it leads, and a majority of the voters lives.</summary>
    public LeaderWatch? Led { get; init; }

    internal ReplicaCondition? Trouble => Figures.Trouble;
}

/// <summary>What only a leader knows.</summary>
/// <param name="InSync">The copies that keep up.</param>
/// <param name="InSyncMin">How many acks=all takes.</param>
/// <param name="IsStalled">True when records have waited for their commit all the time.</param>
/// <param name="HeldBackMoves">While the rate for new replicas is used up: how many partitions share it. Otherwise null.</param>
/// <param name="Transaction">The one that has kept the stable offset where it is.</param>
/// <param name="Unread">What a consumer group has before it; null when that was not asked for, or not found in time.</param>
/// <param name="Readers">Who has fetched, where that was asked for.</param>
internal sealed record LeaderWatch(
    IReadOnlyList<int> InSync, int InSyncMin, bool IsStalled, int? HeldBackMoves, OpenTransaction? Transaction, NextRecord? Unread, IReadOnlyList<ReaderTally> Readers)
{
    /// <summary>The brokers that a reassignment needs for a quorum. Null from a release that does not report them.</summary>
    public IReadOnlyList<int>? AwaitedVoters { get; init; }
}

/// <summary>A transaction that is open in a partition.</summary>
/// <param name="ProducerId">Whose.</param>
/// <param name="Offset">Where it begins.</param>
/// <param name="Silence">Since its producer last wrote there.</param>
internal sealed record OpenTransaction(long ProducerId, long Offset, TimeSpan Silence);

/// <summary>The first record from an offset on that a reader of committed records gets.</summary>
/// <param name="Offset">Null when there is none: only markers, aborted records, or an open transaction.</param>
/// <param name="Age">That of its batch, by its timestamps.</param>
/// <param name="IsUnreadable">True when the disk does not give it back.</param>
internal sealed record NextRecord(long? Offset, TimeSpan? Age = null, bool IsUnreadable = false);
