namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Creates the store for one member of a group. Its service key is the type of the inbox's middleware.
/// </summary>
internal delegate IProgressStore ProgressStoreFactory(string group);

/// <summary>Names a stored offset. Several clusters may have the same topics and groups.</summary>
/// <param name="Cluster">The id of the group's first cluster, which a standby takes over with the offsets.</param>
/// <param name="Partition">The partition.</param>
internal readonly record struct ProgressKey(string Cluster, TopicPartition Partition);

/// <summary>Keeps one group member's offsets in the database that has the effects of its records.</summary>
internal interface IProgressStore
{
    /// <summary>Called when an attempt finds that the database has lost effects.</summary>
    Action? OnLoss { get; set; }

    /// <summary>Returns the offsets of those partitions that have one.</summary>
    Task<Dictionary<ProgressKey, long>> ReadAsync(IEnumerable<ProgressKey> partitions, CancellationToken ct);

    /// <summary>
    /// Stores the offsets of all owned partitions, unless the database has lost effects. Not thread-safe.
    /// </summary>
    Task<bool> TryWriteAsync(Dictionary<ProgressKey, long> offsets, CancellationToken ct);

    /// <summary>Forgets the writes so far. Call while no attempt runs.</summary>
    void Reset();
}
