using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>A topic's metadata. Immutable.</summary>
public sealed record TopicImage
{
    /// <summary>The topic id. Unlike the name, it is never reused.</summary>
    public required Guid Id { get; init; }

    /// <summary>The topic name.</summary>
    public required string Name { get; init; }

    /// <summary>True for a coordinator's topic, which clients cannot produce to or delete.</summary>
    public bool IsInternal { get; init; }

    /// <summary>The partitions, by index.</summary>
    public required ImmutableArray<PartitionImage> Partitions { get; init; }

    /// <summary>The configs set on the topic itself, by name (ordinal).</summary>
    public ImmutableSortedDictionary<string, string> Configs { get; init; } = MetadataImage.NoConfigs;

    /// <summary>The topic's origin while it is mirrored, and for an hour after its promotion; otherwise null.</summary>
    public TopicMirror? Mirror { get; init; }

    /// <summary>The branches of the partitions that were restored or elected uncleanly, by index.</summary>
    public ImmutableSortedDictionary<int, Branch> Branches { get; init; } =
        ImmutableSortedDictionary<int, Branch>.Empty;

    /// <summary>The time of the latest recovery that may have rewound the topic's groups, in Unix ms.</summary>
    public long? RecoveredAtMs { get; init; }

    /// <summary>True while the topic is a read-only copy of another cluster's topic.</summary>
    public bool IsMirrored => Mirror is { PromotedAtMs: 0 };

    /// <summary>The first partition's number of assigned data replicas.</summary>
    public short ReplicationFactor => (short)Partitions[0].Assignment.CopyCount();

    /// <summary>The Raft group of one of its partitions.</summary>
    public RaftGroupId GroupOf(int partition) => new(Id, partition);

    /// <summary>A partition's current branch.</summary>
    public Branch BranchOf(int partition) => Branches.GetValueOrDefault(partition) ?? Branch.First(Id);

    /// <summary>Returns the branch that continues from a copy of a partition's log.</summary>
    /// <param name="partition">The partition index.</param>
    /// <param name="id">The new branch's id.</param>
    /// <param name="lastTerm">The copy's last term, which shows on which side of an unclean election it is.</param>
    /// <param name="end">The copy's end offset.</param>
    public Branch Fork(int partition, Guid id, Term lastTerm, Offset end)
    {
        var sharedEnd = Partitions[partition] switch
        {
            // The copy has missed one election, or several.
            { Survivor: { } survivor } when lastTerm < survivor.Epoch => new Term(
                survivor.Epoch.Value - Term.UncleanElectionStep
            ).IsInOtherHistoryThan(lastTerm)
                ? Offset.Zero
                : Offset.Min(end, survivor.End),

            // This metadata has missed an election.
            { State: { IsReported: true } state } when lastTerm.IsInOtherHistoryThan(state.LeaderEpoch) => Offset.Zero,
            _ => end,
        };
        return BranchOf(partition).Fork(id, sharedEnd.Value);
    }
}

/// <summary>
/// A deleted topic that stays in the image until every broker has learned that it may delete its replicas.
/// </summary>
public sealed record DeletedTopicImage
{
    /// <summary>The topic id, which is never reused.</summary>
    public required Guid Id { get; init; }

    /// <summary>The topic's name, which a new topic may have reused.</summary>
    public required string Name { get; init; }

    /// <summary>The ids of the registered brokers that have not confirmed the deletion yet.</summary>
    public required ImmutableSortedSet<int> AwaitedBrokers { get; init; }

    /// <summary>
    /// The partitions whose logs are quarantined instead of deleted, because a restore has replaced the topic, and a
    /// replica may have records that the backup lacks.
    /// </summary>
    public ImmutableArray<int> KeptPartitions { get; init; } = [];
}
