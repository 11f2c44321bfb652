using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>
/// A consumer group member: its metadata, target assignment and current assignment. Immutable. Each part is stored as a
/// separate record, which may be absent.
/// </summary>
internal sealed record ConsumerMember(string Id)
{
    /// <summary>The epoch of a static member that has left and is expected back (KIP-848).</summary>
    internal const int StaticLeaveEpoch = -2;

    internal static readonly ConsumerMemberMetadata EmptyMetadata = new() { ClientId = "", ClientHost = "" };

    public ConsumerMemberMetadata Metadata { get; init; } = EmptyMetadata;

    public MemberAssignment Current { get; init; } = MemberAssignment.None;

    public PartitionSet Target { get; init; } = PartitionSet.Empty;

    public bool HasMetadata { get; init; }

    public bool HasCurrent { get; init; }

    public bool HasTarget { get; init; }

    /// <summary>The requests that this coordinator has seen since a rejoin. They are not stored.</summary>
    internal (long RejoinedAtMs, PollRequests Requests) Polled { get; init; }

    /// <summary>True if the member uses the classic protocol (JoinGroup, SyncGroup).</summary>
    internal bool IsClassic => Metadata.Classic is not null;

    /// <summary>True if any of the member's records still exists.</summary>
    internal bool IsStored => HasMetadata || HasCurrent || HasTarget;

    /// <summary>True if the member has its full target assignment.</summary>
    internal bool IsReconciledTo(int targetEpoch) =>
        Current.State == MemberState.Stable && Current.Epoch == targetEpoch;

    internal MemberIdentity IdentityIn(Group group) => new(group.Id, Metadata.ClientId, Metadata.ClientHost);
}
