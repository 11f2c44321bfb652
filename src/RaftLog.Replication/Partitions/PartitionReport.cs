using System.Collections.Immutable;
using RaftLog.Primitives;
using RaftLog.Raft;

namespace RaftLog.Replication.Partitions;

/// <summary>
/// A partition leader's report to the controller, which clients see in Metadata. Reports may arrive late or more than
/// once. The controller therefore keeps the report with the higher term or, within a term, the higher number.
/// </summary>
/// <param name="Group">Topic id and partition.</param>
/// <param name="Leader">The leader, which sends the report.</param>
/// <param name="Term">The leader's term, which clients know as the leader epoch.</param>
/// <param name="InSync">The ISR, including the leader.</param>
/// <param name="Voters">
/// The voters of the newest committed configuration, including the incoming voters of a joint configuration.
/// </param>
/// <param name="Learners">The non-voting members.</param>
/// <param name="ConfigurationIndex">The log index of that configuration.</param>
/// <param name="Number">A sequence number that increases with each report in the term; at least 1.</param>
public sealed record PartitionReport(
    RaftGroupId Group,
    NodeId Leader,
    Term Term,
    ImmutableArray<NodeId> InSync,
    ImmutableArray<Member> Voters,
    ImmutableArray<Member> Learners,
    LogIndex ConfigurationIndex,
    long Number
);
