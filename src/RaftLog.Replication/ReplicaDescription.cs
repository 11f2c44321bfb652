using RaftLog.Primitives;
using RaftLog.Raft;
using RaftLog.Replication.Replicas;

namespace RaftLog.Replication;

/// <summary>What a replica has in its log, and what it is worth: by this the best one is found when a majority is lost for good.</summary>
/// <param name="Self">The replica.</param>
public sealed record ReplicaDescription(Member Self)
{
    /// <summary>True while it leads its group, and a majority of the voters lives.</summary>
    public bool IsLeader { get; init; }

    /// <summary>True when its files cannot be used: nothing else is known then.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>True when it is closed until a survivor leads, whom it has to follow: it does not vote.</summary>
    public bool IsClosed { get; init; }

    /// <summary>True when it may have lost entries it acknowledged.</summary>
    public bool IsSuspect { get; init; }

    /// <summary>True while its log, which was lost, is filled again.</summary>
    public bool IsRefilling { get; init; }

    /// <summary>True when its log lacks a membership change that the cluster's metadata has, so that it does not campaign.</summary>
    public bool HasMissedConfiguration { get; init; }

    /// <summary>The highest term it has heard of.</summary>
    public Term Term { get; init; }

    /// <summary>The term of its last entry.</summary>
    public Term LastTerm { get; init; }

    /// <summary>Its last entry.</summary>
    public LogIndex LastIndex { get; init; }

    /// <summary>Where its records end (exclusive).</summary>
    public Offset EndOffset { get; init; }

    /// <summary>The newest configuration it knows; null of one that is not open.</summary>
    public RaftConfiguration? Configuration { get; init; }

    /// <summary>Of a replica that is open, on its pump.</summary>
    internal static ReplicaDescription Of(RaftReplica replica)
    {
        var node = replica.Node;
        return new ReplicaDescription(new Member(node.SelfId, node.ReplicaUuid))
        {
            IsLeader = replica.Members.LeadsLivingMajority,
            IsDamaged = replica.Health >= Partitions.PartitionHealth.Failed,
            IsSuspect = node.IsSuspect,
            IsRefilling = node.IsRefilling,
            HasMissedConfiguration = node.HasMissedConfiguration,
            Term = node.Term,
            LastTerm = replica.Store.LastTerm,
            LastIndex = replica.Store.LastIndex,
            EndOffset = replica.Store.EndOffset,
            Configuration = node.Configuration,
        };
    }
}
