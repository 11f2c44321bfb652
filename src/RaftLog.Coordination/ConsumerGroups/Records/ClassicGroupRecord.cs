using System.Collections.Immutable;

namespace RaftLog.Coordination.ConsumerGroups.Records;

/// <summary>A classic group (record type 2).</summary>
/// <param name="Stored">The latest stored generation; null for a tombstone.</param>
public sealed record ClassicGroupRecord(string GroupId, StoredClassicGroup? Stored) : GroupRecord(GroupId)
{
    /// <inheritdoc/>
    public override bool IsTombstone => Stored is null;
}

/// <summary>The persisted state of a classic group: the last generation whose assignment was stored.</summary>
/// <param name="ProtocolType">
/// The protocol type, such as <c>consumer</c> or <c>connect</c>; empty if no member has ever joined.
/// </param>
/// <param name="ProtocolName">The selected assignor; null in an empty group.</param>
/// <param name="LeaderId">The group leader's member id; null in an empty group.</param>
/// <param name="SinceMs">
/// The time the group entered this state, in Unix ms; -1 in records written by Kafka before 2.1.
/// </param>
/// <param name="Members">The members; none in an empty group.</param>
public sealed record StoredClassicGroup(
    string ProtocolType,
    int Generation,
    string? ProtocolName,
    string? LeaderId,
    long SinceMs,
    ImmutableArray<StoredClassicMember> Members
);

/// <summary>A member of a stored classic group.</summary>
/// <param name="MemberId">The member id.</param>
/// <param name="InstanceId">The <c>group.instance.id</c> (KIP-345); null for a dynamic member.</param>
/// <param name="ClientId">The client id.</param>
/// <param name="ClientHost">The client's address.</param>
/// <param name="RebalanceTimeoutMs">The rebalance timeout.</param>
/// <param name="SessionTimeoutMs">The session timeout.</param>
/// <param name="Subscription">The member's raw metadata for the selected protocol.</param>
/// <param name="Assignment">The raw assignment from the group leader.</param>
public sealed record StoredClassicMember(
    string MemberId,
    string? InstanceId,
    string ClientId,
    string ClientHost,
    int RebalanceTimeoutMs,
    int SessionTimeoutMs,
    ReadOnlyMemory<byte> Subscription,
    ReadOnlyMemory<byte> Assignment
);
