using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>What a live broker says of its replica of a partition, for an unclean election (ADR 0013).</summary>
/// <param name="Group">The partition.</param>
/// <param name="Replica">The replica.</param>
public sealed record ReplicaLog(RaftGroupId Group, ReplicaIdentity Replica)
{
    /// <summary>True when it leads, so that the partition needs no election.</summary>
    public bool IsLeader { get; init; }

    /// <summary>True when its files cannot be read, or written; what is said of its log counts for nothing then.</summary>
    public bool IsDamaged { get; init; }

    /// <summary>True when it is closed until an earlier survivor leads, whom it has to follow: it does not vote.</summary>
    public bool IsClosed { get; init; }

    /// <summary>True when it may have lost entries it acknowledged (ADR 0006). What it still has is as good as any other's.</summary>
    public bool IsSuspect { get; init; }

    /// <summary>True while its log, which was lost, is being filled again: it holds the beginning of what its leader had.</summary>
    public bool IsRefilling { get; init; }

    /// <summary>True when its log lacks a membership change that the metadata has, so that it does not campaign.</summary>
    public bool HasMissedConfiguration { get; init; }

    /// <summary>The highest term it has heard of.</summary>
    public Term Term { get; init; }

    /// <summary>The term of its last entry.</summary>
    public Term LastTerm { get; init; }

    /// <summary>Its last entry.</summary>
    public LogIndex LastIndex { get; init; }

    /// <summary>Where its records end (exclusive).</summary>
    public Offset End { get; init; }

    /// <summary>Who votes by the newest configuration in its log, or is to vote once a joint phase ends.</summary>
    public ImmutableArray<ReplicaIdentity> Voters { get; init; } = [];

    /// <summary>Who else has to agree during a joint phase; empty outside one.</summary>
    public ImmutableArray<ReplicaIdentity> OutgoingVoters { get; init; } = [];
}

/// <summary>What live brokers say of their replicas, for an unclean election.</summary>
/// <param name="Logs">The replicas, in any order.</param>
/// <param name="Silent">The live brokers that gave no answer.</param>
public sealed record ReplicaSurvey(ImmutableArray<ReplicaLog> Logs, ImmutableSortedSet<int> Silent)
{
    /// <summary>Nobody was asked.</summary>
    public static ReplicaSurvey None { get; } = new([], []);

    /// <summary>The metadata before the first broker was asked; null when it is not known.</summary>
    public MetadataImage? ImageAtStart { get; init; }
}
