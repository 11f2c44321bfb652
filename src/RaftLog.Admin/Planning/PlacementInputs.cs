using RaftLog.Primitives;

namespace RaftLog.Admin.Planning;

/// <summary>A broker, as <see cref="Placement"/> sees it.</summary>
internal sealed record PlacementBroker(int Id, string? Rack = null)
{
    internal bool IsExcluded { get; init; }

    internal bool IsInMaintenance { get; init; }

    /// <summary>True if the broker is in maintenance mode, or has just started and so may be in a crash loop.</summary>
    internal bool MayStopSoon { get; init; }

    /// <summary>True if the broker is down. It is then the first to lose a surplus replica.</summary>
    internal bool IsDown { get; init; }

    /// <summary>The disk space that replicas use or could still use.</summary>
    internal long CapacityBytes { get; init; } = long.MaxValue;

    /// <summary>The number of replicas that the broker has memory for.</summary>
    internal int ReplicasMax { get; init; } = int.MaxValue;

    /// <summary>False if the broker keeps its replicas, but gets no new ones.</summary>
    internal bool IsEligible => !(IsDown || IsExcluded);
}

/// <summary>A partition, as <see cref="Placement"/> sees it.</summary>
/// <param name="Name">The partition.</param>
/// <param name="Replicas">The replicas, or the target of an ongoing reassignment; the preferred leader first.</param>
internal sealed record PlacementPartition(TopicPartition Name, IReadOnlyList<int> Replicas)
{
    /// <summary>The broker of the witness; null if the partition has none, or the cluster does not report it.</summary>
    internal int? Witness { get; init; }

    /// <summary>The size of one replica.</summary>
    internal long Bytes { get; init; }

    /// <summary>False if the partition counts towards its brokers' load, but must not be changed.</summary>
    internal bool IsReassignable { get; init; } = true;

    /// <summary>A broker that must not get a replica of this partition.</summary>
    internal int? Avoid { get; init; }
}
