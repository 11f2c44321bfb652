namespace RaftLog.ClusterSimulator.Clients;

/// <summary>The faults of real consumers that the broker has to live with.</summary>
[Flags]
internal enum Habits
{
    None = 0,

    /// <summary>Like aiokafka: commits its position without a member id after it was removed from the group.</summary>
    CommitsAfterRemoval = 1,

    /// <summary>
    /// Like librdkafka (its issue 5586): after an OffsetFetch that got a coordinator error, it keeps its partitions
    /// and reads nothing.
    /// </summary>
    NeverRetriesOffsetFetch = 2,

    /// <summary>
    /// Like an application with a map of processed offsets: after it has rejoined, it commits the positions that it had
    /// before, and then restarts its poll loop.
    /// </summary>
    KeepsPositions = 4,
}
