using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>The state of one replica, as its broker reports it for an unclean election (ADR 0013).</summary>
public sealed record ReplicaLog(RaftGroupId Group, ReplicaIdentity Replica)
{
    /// <summary>True if the replica is the leader, so the partition needs no election.</summary>
    public bool IsLeader { get; init; }

    /// <summary>
    /// True if the replica's files cannot be read or written. Its log positions are then meaningless.
    /// </summary>
    public bool IsCorrupt { get; init; }

    /// <summary>
    /// True if the replica is closed until the survivor of an earlier unclean election becomes leader. A closed replica
    /// does not vote.
    /// </summary>
    public bool IsClosed { get; init; }

    /// <summary>
    /// True if the replica may have lost entries it acknowledged (ADR 0006). Its remaining entries are valid.
    /// </summary>
    public bool IsSuspect { get; init; }

    /// <summary>True while the replica is refilling a lost log. It holds a prefix of its leader's log.</summary>
    public bool IsRefilling { get; init; }

    /// <summary>
    /// True if the log lacks a membership change that the metadata has, so the replica does not campaign.
    /// </summary>
    public bool HasMissedConfiguration { get; init; }

    /// <summary>The highest term the replica has seen.</summary>
    public Term Term { get; init; }

    /// <summary>The term of the last log entry.</summary>
    public Term LastTerm { get; init; }

    /// <summary>The index of the last log entry.</summary>
    public LogIndex LastIndex { get; init; }

    /// <summary>The log end offset.</summary>
    public Offset End { get; init; }

    /// <summary>The voters in the log's latest configuration; the incoming voters during joint consensus.</summary>
    public ImmutableArray<ReplicaIdentity> Voters { get; init; } = [];

    /// <summary>The outgoing voters during joint consensus; otherwise empty.</summary>
    public ImmutableArray<ReplicaIdentity> OutgoingVoters { get; init; } = [];
}

/// <summary>The replica states collected from live brokers for an unclean election.</summary>
/// <param name="Logs">The replicas, in any order.</param>
/// <param name="Unresponsive">The live brokers that did not respond.</param>
public sealed record ReplicaSurvey(ImmutableArray<ReplicaLog> Logs, ImmutableSortedSet<int> Unresponsive)
{
    /// <summary>An empty survey.</summary>
    public static ReplicaSurvey None { get; } = new([], []);

    /// <summary>The metadata at the start of the survey; null if unknown.</summary>
    public MetadataImage? ImageAtStart { get; init; }

    /// <summary>The controller's wall clock at the end of the survey, in Unix ms.</summary>
    public long NowMs { get; init; }

    /// <summary>The assessments of the logs that an earlier survey chose; null if none was made.</summary>
    public ImmutableDictionary<RaftGroupId, ElectionLoss>? Losses { get; init; }
}
