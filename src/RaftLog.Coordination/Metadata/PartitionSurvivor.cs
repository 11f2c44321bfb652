using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Records;

namespace RaftLog.Coordination.Metadata;

/// <summary>
/// The replica that a partition recovered from after permanently losing its majority (ADR 0013). Other replicas' logs
/// from before <paramref name="Epoch"/> no longer belong to the partition.
/// </summary>
/// <param name="Replica">The replica whose log was kept.</param>
/// <param name="Epoch">The term in which it becomes the sole voter; higher than every known term.</param>
/// <param name="End">The end of the survivor's committed records. Later records may have been lost.</param>
/// <param name="KnownEnd">The highest known log end offset of any replica; at least <paramref name="End"/>.</param>
public sealed record PartitionSurvivor(ReplicaIdentity Replica, Term Epoch, Offset End, Offset KnownEnd)
{
    /// <summary>The coordinators' markers for the open transactions, by first offset.</summary>
    public ImmutableSortedDictionary<Offset, TransactionMarker> Markers { get; init; } =
        ImmutableSortedDictionary<Offset, TransactionMarker>.Empty;
}
