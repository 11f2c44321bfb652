using System.Collections.Immutable;
using RaftLog.Primitives;

namespace RaftLog.Coordination.Metadata;

/// <summary>The partition state that the leader last reported to the controller (ADR 0008). Immutable.</summary>
public sealed record ReportedState
{
    /// <summary>
    /// The leader, which is the broker that reported; <see cref="NodeId.None"/> before the first report.
    /// </summary>
    public required NodeId Leader { get; init; }

    /// <summary>The leader's term; <see cref="Term.None"/> before the first report.</summary>
    public required Term LeaderEpoch { get; init; }

    /// <summary>The ISR according to the leader. Responses to clients additionally exclude fenced brokers.</summary>
    public required ImmutableArray<NodeId> InSync { get; init; }

    /// <summary>
    /// The voters in the latest committed configuration; both incoming and outgoing voters during joint consensus.
    /// </summary>
    public required ImmutableArray<ReplicaIdentity> Voters { get; init; }

    /// <summary>The non-voting replicas.</summary>
    public required ImmutableArray<ReplicaIdentity> Learners { get; init; }

    /// <summary>The log index of the latest committed Raft configuration.</summary>
    public required LogIndex ConfigurationIndex { get; init; }

    /// <summary>The report's sequence number within the epoch, starting at 1; 0 before the first report.</summary>
    public required long ReportNumber { get; init; }

    /// <summary>True once any leader has reported.</summary>
    public bool IsReported => !Leader.IsNone;

    /// <summary>The state before the first report: no leader, and the initial voters.</summary>
    internal static ReportedState Initial(ImmutableArray<ReplicaIdentity> voters) =>
        new()
        {
            Leader = NodeId.None,
            LeaderEpoch = Term.None,
            InSync = ImmutableArray.CreateRange(voters.Copies(), static voter => voter.Node),
            Voters = voters,
            Learners = [],
            ConfigurationIndex = default,
            ReportNumber = 0,
        };

    /// <summary>
    /// True if this state has a higher epoch than <paramref name="other"/>, or the same epoch and a higher report
    /// number. Used to ignore reports that arrive out of order.
    /// </summary>
    internal bool Supersedes(ReportedState other) =>
        LeaderEpoch > other.LeaderEpoch || (LeaderEpoch == other.LeaderEpoch && ReportNumber > other.ReportNumber);
}
