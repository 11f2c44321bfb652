using RaftLog.Primitives;

namespace RaftLog.Replication.Mirroring;

/// <summary>A partition's replicated mirror state. The position of the copy is the log end offset.</summary>
public sealed record MirrorState
{
    /// <summary>The state of a partition into which nothing was copied.</summary>
    public static MirrorState None { get; } = new();

    /// <summary>The stage.</summary>
    public MirrorPhase Phase { get; init; }

    /// <summary>The source's leader epoch of the last copied batch; -1 if there is none.</summary>
    public int SourceEpoch { get; init; } = -1;

    /// <summary>True if the source had compacted away whole batches between the copied ones.</summary>
    public bool HasGaps { get; init; }

    /// <summary>
    /// A time in Unix ms at which the copy began, or had all of the source's records. It is renewed rarely.
    /// </summary>
    public long InSyncAtMs { get; init; }

    /// <summary>True if the copy had all records at <see cref="InSyncAtMs"/>, and did not only begin then.</summary>
    public bool WasComplete { get; init; }

    /// <summary>
    /// The topic's <c>delete.retention.ms</c> at <see cref="InSyncAtMs"/>; null if it was not compacted.
    /// </summary>
    public long? DeleteRetentionMs { get; init; }

    /// <summary>The reason for <see cref="MirrorPhase.Failed"/>, as sentences; otherwise empty.</summary>
    public string Failure { get; init; } = "";

    /// <summary>The end of the copied records. Set when the promotion begins.</summary>
    public Offset CopiedEnd { get; init; }

    /// <summary>The number of transactions that were open when the promotion began.</summary>
    public int AbortedCount { get; init; }

    /// <summary>True from the first copied batch until the promotion is complete.</summary>
    public bool AwaitsPromotion => Phase is not (MirrorPhase.None or MirrorPhase.Promoted);
}
