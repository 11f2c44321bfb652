namespace RaftLog.Client.Metadata;

/// <summary>A topic as the client knows it; immutable.</summary>
internal sealed class TopicView
{
    internal TopicView(string name, Guid id, PartitionView[] partitions)
    {
        (Name, Id, Partitions) = (name, id, partitions);
        Led = [.. Enumerable.Range(0, partitions.Length).Where(i => partitions[i].Leader >= 0)];
    }

    internal string Name { get; }

    /// <summary>Zero when the broker has no ids.</summary>
    internal Guid Id { get; }

    internal bool IsInternal { get; private init; }

    internal PartitionView[] Partitions { get; }

    /// <summary>Numbers of the partitions that have a leader.</summary>
    internal int[] Led { get; }

    /// <summary>When brokers began to say that there is no such topic; null while they know it. One that lags behind says so of a new topic, too.</summary>
    internal long? MissingSince { get; private init; }

    /// <summary>This topic, which a broker does not know.</summary>
    internal TopicView Missing(long since) => new(Name, Id, Partitions) { IsInternal = IsInternal, MissingSince = since };

    /// <summary>Reads a topic; null when it lacks a partition, as it may while it is being created.</summary>
    internal static TopicView? Of(MetadataResponse.Topic topic)
    {
        var partitions = new PartitionView[topic.Partitions.Count];
        foreach (var partition in topic.Partitions)
        {
            if ((uint)partition.PartitionIndex >= (uint)partitions.Length) return null;
            partitions[partition.PartitionIndex] =
                new PartitionView(partition.LeaderId, partition.LeaderEpoch, partition.ReplicaNodes, partition.IsrNodes);
        }

        if (partitions.Length == 0 || Array.IndexOf(partitions, null) >= 0) return null;
        return new TopicView(topic.Name!, topic.TopicId, partitions) { IsInternal = topic.IsInternal }; // asked by name
    }

    /// <summary>
    /// This topic, but with an older view's leader where that is of a later epoch: the broker that was asked lags behind. So does one that knows neither
    /// a leader nor an epoch.
    /// </summary>
    internal TopicView NotOlderThan(TopicView? known)
    {
        if (known is null || known.Id != Id) return this;

        // Without ids, one that was missing may be another topic, whose epochs begin anew.
        if (Id == Guid.Empty && known.MissingSince is not null) return this;

        // A topic never loses partitions, so a response with fewer comes from a broker that lags behind.
        PartitionView[] partitions = [.. Partitions, .. Id == Guid.Empty ? [] : known.Partitions.Skip(Partitions.Length)];
        for (var i = 0; i < Math.Min(partitions.Length, known.Partitions.Length); i++)
        {
            var saysWhen = partitions[i].LeaderEpoch >= 0 || partitions[i].Leader < 0;
            if (saysWhen && partitions[i].LeaderEpoch < known.Partitions[i].LeaderEpoch) partitions[i] = known.Partitions[i];
        }

        return new TopicView(Name, Id, partitions) { IsInternal = IsInternal };
    }
}
