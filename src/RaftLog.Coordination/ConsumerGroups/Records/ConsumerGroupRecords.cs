using System.Collections.Immutable;

namespace RaftLog.Coordination.ConsumerGroups.Records;

/// <summary>A consumer group (record type 3).</summary>
/// <param name="Stored">The group epoch; null when the group is deleted or downgraded.</param>
public sealed record ConsumerGroupRecord(string GroupId, StoredConsumerGroup? Stored) : GroupRecord(GroupId)
{
    /// <inheritdoc/>
    public override bool IsTombstone => Stored is null;
}

/// <summary>The group epoch, which is bumped whenever members, subscriptions or subscribed topics change.</summary>
/// <param name="MetadataHash">A hash of the subscribed topics at that time.</param>
public sealed record StoredConsumerGroup(int Epoch, long MetadataHash);

/// <summary>A member of a consumer group (record type 5).</summary>
/// <param name="Stored">The member's metadata; null for a tombstone.</param>
public sealed record ConsumerMemberRecord(string GroupId, string MemberId, ConsumerMemberMetadata? Stored)
    : GroupRecord(GroupId)
{
    /// <inheritdoc/>
    public override bool IsTombstone => Stored is null;
}

/// <summary>The epoch of a group's target assignment (record type 6).</summary>
/// <param name="Stored">The epoch; null when the group is deleted or downgraded.</param>
public sealed record TargetEpochRecord(string GroupId, StoredTargetEpoch? Stored) : GroupRecord(GroupId)
{
    /// <inheritdoc/>
    public override bool IsTombstone => Stored is null;
}

/// <summary>The epoch of a target assignment.</summary>
/// <param name="Epoch">The group epoch for which the assignment was computed.</param>
/// <param name="MadeAtMs">The time it was computed, in Unix ms; 0 in records written by Kafka before 4.3.</param>
public sealed record StoredTargetEpoch(int Epoch, long MadeAtMs);

/// <summary>A member's target assignment (record type 7).</summary>
/// <param name="Target">The partitions; null for a tombstone.</param>
public sealed record TargetAssignmentRecord(string GroupId, string MemberId, PartitionSet? Target)
    : GroupRecord(GroupId)
{
    /// <inheritdoc/>
    public override bool IsTombstone => Target is null;
}

/// <summary>A member's current assignment (record type 8).</summary>
/// <param name="Current">The member's epoch and partitions; null for a tombstone.</param>
public sealed record CurrentAssignmentRecord(string GroupId, string MemberId, MemberAssignment? Current)
    : GroupRecord(GroupId)
{
    /// <inheritdoc/>
    public override bool IsTombstone => Current is null;
}

/// <summary>The topics that a regular expression matches (record type 16).</summary>
/// <param name="Pattern">The expression, as its subscribers wrote it.</param>
/// <param name="Resolved">The topics; null once the last member stops using the expression.</param>
public sealed record ResolvedPatternRecord(string GroupId, string Pattern, ResolvedPattern? Resolved)
    : GroupRecord(GroupId)
{
    /// <inheritdoc/>
    public override bool IsTombstone => Resolved is null;
}

/// <summary>The result of resolving a regular expression.</summary>
/// <param name="Topics">The topics' names, in ordinal order.</param>
/// <param name="Version">In Kafka, the version of the metadata image used to resolve it. RaftLog writes 0.</param>
/// <param name="ResolvedAtMs">The time it was resolved, in Unix ms.</param>
public sealed record ResolvedPattern(ImmutableArray<string> Topics, long Version, long ResolvedAtMs);

/// <summary>The metadata that a consumer group member supplied. Compared by content.</summary>
public sealed record ConsumerMemberMetadata
{
    /// <summary>The <c>group.instance.id</c> (KIP-345); null for a dynamic member.</summary>
    public string? InstanceId { get; init; }

    /// <summary>The member's rack; null if not provided.</summary>
    public string? RackId { get; init; }

    /// <summary>The client id.</summary>
    public required string ClientId { get; init; }

    /// <summary>The client's address.</summary>
    public required string ClientHost { get; init; }

    /// <summary>The subscribed topic names, distinct and in ordinal order.</summary>
    public ImmutableArray<string> Topics { get; init; } = [];

    /// <summary>The subscribed regular expression, or null.</summary>
    public string? Pattern { get; init; }

    /// <summary>The time allowed for revoking partitions, in ms.</summary>
    public int RebalanceTimeoutMs { get; init; } = -1;

    /// <summary>The requested server-side assignor; null for no preference.</summary>
    public string? ServerAssignor { get; init; }

    /// <summary>A classic member's JoinGroup parameters; null for a consumer-protocol member.</summary>
    public ClassicMembership? Classic { get; init; }

    /// <summary>
    /// The time at which the member rejoined a group with fenced offsets, in Unix ms; null once it has polled.
    /// </summary>
    internal long? RejoinedAtMs { get; init; }

    /// <summary>True if both members have the same subscription.</summary>
    internal bool HasSubscriptionOf(ConsumerMemberMetadata other) =>
        Pattern == other.Pattern && Topics.AsSpan().SequenceEqual(other.Topics.AsSpan());

    /// <inheritdoc/>
    public bool Equals(ConsumerMemberMetadata? other) =>
        other is not null
        && HasSubscriptionOf(other)
        && (InstanceId, RackId, ClientId, ClientHost, RebalanceTimeoutMs, ServerAssignor)
            == (
                other.InstanceId,
                other.RackId,
                other.ClientId,
                other.ClientHost,
                other.RebalanceTimeoutMs,
                other.ServerAssignor
            )
        && RejoinedAtMs == other.RejoinedAtMs
        && Equals(Classic, other.Classic);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(InstanceId, ClientId, Pattern, Topics.Length);
}

/// <summary>The JoinGroup parameters of a classic member in a consumer group. Compared by content.</summary>
/// <param name="SessionTimeoutMs">The session timeout.</param>
/// <param name="Protocols">The supported protocols, in order of preference.</param>
public sealed record ClassicMembership(int SessionTimeoutMs, ImmutableArray<MemberProtocol> Protocols)
{
    /// <inheritdoc/>
    public bool Equals(ClassicMembership? other)
    {
        if (other is null || SessionTimeoutMs != other.SessionTimeoutMs || Protocols.Length != other.Protocols.Length)
            return false;
        for (var i = 0; i < Protocols.Length; i++)
        {
            if (Protocols[i].Name != other.Protocols[i].Name)
                return false;
            if (!Protocols[i].Metadata.Span.SequenceEqual(other.Protocols[i].Metadata.Span))
                return false;
        }

        return true;
    }

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(SessionTimeoutMs, Protocols.Length);
}

/// <summary>The reconciliation state of a consumer group member, numbered as Kafka stores it.</summary>
public enum MemberState : byte
{
    /// <summary>The member has its full assignment for its epoch.</summary>
    Stable = 0,

    /// <summary>The member must revoke partitions, and has not acknowledged the revocation yet.</summary>
    UnrevokedPartitions = 1,

    /// <summary>Other members still own some of the member's target partitions.</summary>
    UnreleasedPartitions = 2,

    /// <summary>An unknown state, written by a later release.</summary>
    Unknown = 127,
}

/// <summary>The current assignment of a consumer group member. Compared by content.</summary>
/// <param name="Epoch">
/// The member epoch expected in requests; 0 before the first assignment, -2 for a static member that has left
/// temporarily.
/// </param>
/// <param name="PreviousEpoch">
/// The previous epoch, which the member still sends if the response with the new epoch was lost.
/// </param>
/// <param name="State">The reconciliation state.</param>
/// <param name="Assigned">The assigned partitions.</param>
/// <param name="PendingRevocation">The partitions that the member must revoke and may still own.</param>
public sealed record MemberAssignment(
    int Epoch,
    int PreviousEpoch,
    MemberState State,
    PartitionSet Assigned,
    PartitionSet PendingRevocation
)
{
    /// <summary>The state before the first assignment.</summary>
    public static MemberAssignment None { get; } =
        new(0, 0, MemberState.Stable, PartitionSet.Empty, PartitionSet.Empty);

    /// <summary>The epoch at which each partition was assigned, including partitions pending revocation.</summary>
    public PartitionEpochs Since { get; init; } = PartitionEpochs.Unknown;
}
