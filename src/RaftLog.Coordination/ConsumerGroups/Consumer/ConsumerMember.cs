using RaftLog.Coordination.ConsumerGroups.Records;

namespace RaftLog.Coordination.ConsumerGroups.Consumer;

/// <summary>
/// A member of a consumer group: what it said, what it shall have, what it has. Immutable; each part is a record of its own, which may
/// not be there.
/// </summary>
/// <param name="Id">Its id.</param>
internal sealed record ConsumerMember(string Id)
{
    /// <summary>The epoch of a static member that has left and is expected back (KIP-848).</summary>
    internal const int AwayEpoch = -2;

    internal static readonly ConsumerMemberMetadata NothingSaid = new() { ClientId = "", ClientHost = "" };

    public ConsumerMemberMetadata Metadata { get; init; } = NothingSaid;

    public MemberAssignment Current { get; init; } = MemberAssignment.None;

    public PartitionSet Target { get; init; } = PartitionSet.Empty;

    public bool HasMetadata { get; init; }

    public bool HasCurrent { get; init; }

    public bool HasTarget { get; init; }

    /// <summary>Whether it speaks the classic protocol (JoinGroup, SyncGroup).</summary>
    internal bool IsClassic => Metadata.Classic is not null;

    /// <summary>Whether any record of it is left.</summary>
    internal bool IsStored => HasMetadata || HasCurrent || HasTarget;

    /// <summary>Whether it has all of its target.</summary>
    internal bool IsReconciledTo(int targetEpoch) => Current.State == MemberState.Stable && Current.Epoch == targetEpoch;
}
