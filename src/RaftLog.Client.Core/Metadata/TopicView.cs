namespace RaftLog.Client.Metadata;

/// <summary>A topic's cached metadata. Immutable.</summary>
internal sealed class TopicView
{
    internal TopicView(string name, Guid id, PartitionView[] partitions)
    {
        (Name, Id, Partitions) = (name, id, partitions);
        AvailablePartitions = [.. Enumerable.Range(0, partitions.Length).Where(i => partitions[i].Leader >= 0)];
    }

    internal string Name { get; }

    /// <summary>The topic id; empty if the broker does not support topic ids.</summary>
    internal Guid Id { get; }

    internal bool IsInternal { get; private init; }

    internal PartitionView[] Partitions { get; }

    /// <summary>Numbers of the partitions that have a leader.</summary>
    internal int[] AvailablePartitions { get; }

    /// <summary>
    /// The timestamp since which brokers report the topic as unknown, or null. A lagging broker also reports a new
    /// topic as unknown.
    /// </summary>
    internal long? MissingSince { get; private init; }

    internal TopicView Missing(long since) =>
        new(Name, Id, Partitions) { IsInternal = IsInternal, MissingSince = since };

    /// <summary>
    /// Reads a topic; returns null if a partition is missing, which can happen during topic creation.
    /// </summary>
    internal static TopicView? Of(MetadataResponse.Topic topic)
    {
        var partitions = new PartitionView[topic.Partitions.Count];
        foreach (var partition in topic.Partitions)
        {
            if ((uint)partition.PartitionIndex >= (uint)partitions.Length)
                return null;
            partitions[partition.PartitionIndex] = new PartitionView(
                partition.LeaderId,
                partition.LeaderEpoch,
                partition.ReplicaNodes,
                partition.IsrNodes
            );
        }

        if (partitions.Length == 0 || Array.IndexOf(partitions, null) >= 0)
            return null;
        // Name is not null: the request asked for the topic by name.
        return new TopicView(topic.Name!, topic.TopicId, partitions) { IsInternal = topic.IsInternal };
    }

    /// <summary>
    /// Merges with the cached view, so that a lagging broker cannot roll it back. Keeps a cached partition if the
    /// response has a lower leader epoch, or has neither a leader nor an epoch.
    /// </summary>
    internal TopicView NotOlderThan(TopicView? known)
    {
        if (known is null || known.Id != Id)
            return this;

        // Without topic ids, a topic that was missing may have been recreated, which resets its epochs.
        if (Id == Guid.Empty && known.MissingSince is not null)
            return this;

        // A topic never loses partitions, so a response with fewer comes from a broker that lags behind.
        PartitionView[] partitions =
        [
            .. Partitions,
            .. Id == Guid.Empty ? [] : known.Partitions.Skip(Partitions.Length),
        ];
        for (var i = 0; i < Math.Min(partitions.Length, known.Partitions.Length); i++)
        {
            var isEpochComparable = partitions[i].LeaderEpoch >= 0 || partitions[i].Leader < 0;
            if (isEpochComparable && partitions[i].LeaderEpoch < known.Partitions[i].LeaderEpoch)
                partitions[i] = known.Partitions[i];
        }

        return new TopicView(Name, Id, partitions) { IsInternal = IsInternal };
    }
}
