using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using static RaftLog.Coordination.ConsumerGroups.Records.GroupRecordCodec;

namespace RaftLog.Coordination.ConsumerGroups.Records;

/// <summary>
/// A share group's record in <c>__consumer_offsets</c>, in Kafka's format. Its value is never modified.
/// </summary>
internal closed record ShareRecord(string GroupId, IWireMessage? Value) : GroupRecord(GroupId)
{
    public override bool IsTombstone => Value is null;

    internal abstract (short Type, IWireMessage Message) Key { get; }

    /// <summary>Returns null for other record types and for unknown versions.</summary>
    internal static GroupRecord? Read(short type, ReadOnlyMemory<byte> key, byte[]? value) =>
        type switch
        {
            ShareGroupMetadataKey.RecordType => ReadPair(
                key,
                value,
                static (ShareGroupMetadataKey k, ShareGroupMetadataValue? v) => new ShareGroupRecord(k.GroupId, v)
            ),
            ShareGroupMemberMetadataKey.RecordType => ReadPair(
                key,
                value,
                static (ShareGroupMemberMetadataKey k, ShareGroupMemberMetadataValue? v) =>
                    new ShareMemberRecord(k.GroupId, k.MemberId, v)
            ),
            ShareGroupCurrentMemberAssignmentKey.RecordType => ReadPair(
                key,
                value,
                static (ShareGroupCurrentMemberAssignmentKey k, ShareGroupCurrentMemberAssignmentValue? v) =>
                    new ShareAssignmentRecord(k.GroupId, k.MemberId, v)
            ),
            ShareGroupStatePartitionMetadataKey.RecordType => ReadPair(
                key,
                value,
                static (ShareGroupStatePartitionMetadataKey k, ShareGroupStatePartitionMetadataValue? v) =>
                    new ShareTopicsRecord(k.GroupId, v)
            ),
            _ => null,
        };
}

/// <summary>The group epoch. Its tombstone deletes the group.</summary>
internal sealed record ShareGroupRecord(string GroupId, ShareGroupMetadataValue? Stored) : ShareRecord(GroupId, Stored)
{
    internal override (short Type, IWireMessage Message) Key =>
        (ShareGroupMetadataKey.RecordType, new ShareGroupMetadataKey { GroupId = GroupId });
}

/// <summary>A member's client and subscription.</summary>
internal sealed record ShareMemberRecord(string GroupId, string MemberId, ShareGroupMemberMetadataValue? Stored)
    : ShareRecord(GroupId, Stored)
{
    internal override (short Type, IWireMessage Message) Key =>
        (
            ShareGroupMemberMetadataKey.RecordType,
            new ShareGroupMemberMetadataKey { GroupId = GroupId, MemberId = MemberId }
        );
}

/// <summary>A member's epoch and partitions.</summary>
internal sealed record ShareAssignmentRecord(
    string GroupId,
    string MemberId,
    ShareGroupCurrentMemberAssignmentValue? Stored
) : ShareRecord(GroupId, Stored)
{
    internal override (short Type, IWireMessage Message) Key =>
        (
            ShareGroupCurrentMemberAssignmentKey.RecordType,
            new ShareGroupCurrentMemberAssignmentKey { GroupId = GroupId, MemberId = MemberId }
        );
}

/// <summary>
/// The topics in which the group may have delivery state, with the partitions they had when it subscribed.
/// </summary>
internal sealed record ShareTopicsRecord(string GroupId, ShareGroupStatePartitionMetadataValue? Stored)
    : ShareRecord(GroupId, Stored)
{
    internal override (short Type, IWireMessage Message) Key =>
        (ShareGroupStatePartitionMetadataKey.RecordType, new ShareGroupStatePartitionMetadataKey { GroupId = GroupId });
}
