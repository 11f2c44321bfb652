using System.Buffers.Binary;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using static RaftLog.Coordination.StoredMessages;

namespace RaftLog.Coordination.ConsumerGroups.Records;

/// <summary>
/// Serializes <c>__consumer_offsets</c> records in Kafka's format (<see cref="StoredMessages"/>), so that existing
/// tools can read the topic. Offsets are written in version 4, which includes the topic id (version 3 if the id is
/// unknown, version 1 with an explicit expiry time). Classic groups are written in version 3, and consumer groups
/// (KIP-848) in version 0. All of Kafka's versions are read; unknown types and versions are skipped, as in Kafka.
/// </summary>
public static class GroupRecordCodec
{
    private const short OffsetType = 1;
    private const short ClassicGroupType = 2;
    private const short ConsumerGroupType = 3;
    private const short ConsumerMemberType = 5;
    private const short TargetEpochType = 6;
    private const short TargetAssignmentType = 7;
    private const short CurrentAssignmentType = 8;
    private const short ResolvedPatternType = 16;
    private const short LegacyOffsetType = 0;

    private const short KeyVersion = 0;
    private const short OffsetVersion = 4;
    private const short OffsetWithoutTopicVersion = 3;
    private const short OffsetWithExpiryVersion = 1;
    private const short ClassicGroupVersion = 3;
    private const short ConsumerVersion = 0;

    /// <summary>Serializes the key and value. A null value is a tombstone.</summary>
    public static (byte[] Key, byte[]? Value) Write(GroupRecord record) =>
        record switch
        {
            OffsetRecord offset => (KeyOf(offset), ValueOf(offset.Committed)),
            ClassicGroupRecord group => (
                Bytes(ClassicGroupType, new GroupMetadataKey { Group = group.GroupId }, KeyVersion),
                group.Stored is null ? null : Bytes(ClassicGroupVersion, WireOf(group.Stored), ClassicGroupVersion)
            ),
            ConsumerGroupRecord group => Pair(
                ConsumerGroupType,
                new ConsumerGroupMetadataKey { GroupId = group.GroupId },
                Wire(group.Stored, ConsumerGroupRecordCodec.WireOf)
            ),
            ConsumerMemberRecord member => Pair(
                ConsumerMemberType,
                new ConsumerGroupMemberMetadataKey { GroupId = member.GroupId, MemberId = member.MemberId },
                Wire(member.Stored, ConsumerGroupRecordCodec.WireOf)
            ),
            TargetEpochRecord target => Pair(
                TargetEpochType,
                new ConsumerGroupTargetAssignmentMetadataKey { GroupId = target.GroupId },
                Wire(target.Stored, ConsumerGroupRecordCodec.WireOf)
            ),
            TargetAssignmentRecord target => Pair(
                TargetAssignmentType,
                new ConsumerGroupTargetAssignmentMemberKey { GroupId = target.GroupId, MemberId = target.MemberId },
                Wire(target.Target, ConsumerGroupRecordCodec.WireOf)
            ),
            CurrentAssignmentRecord current => Pair(
                CurrentAssignmentType,
                new ConsumerGroupCurrentMemberAssignmentKey { GroupId = current.GroupId, MemberId = current.MemberId },
                Wire(current.Current, ConsumerGroupRecordCodec.WireOf)
            ),
            ResolvedPatternRecord pattern => Pair(
                ResolvedPatternType,
                new ConsumerGroupRegularExpressionKey
                {
                    GroupId = pattern.GroupId,
                    RegularExpression = pattern.Pattern,
                },
                Wire(pattern.Resolved, ConsumerGroupRecordCodec.WireOf)
            ),
            ShareRecord { Key: var (type, key) } share => Pair(type, key, share.Value),
        };

    /// <summary>The combined size of the key and value, in bytes.</summary>
    public static int SizeOf(GroupRecord record)
    {
        var (key, value) = Write(record);
        return key.Length + (value?.Length ?? 0);
    }

    /// <summary>
    /// Parses a record. Returns null for an unknown type or version. The result does not reference the input buffers.
    /// </summary>
    /// <exception cref="MalformedMessageException">The bytes do not match the record's type and version.</exception>
    public static GroupRecord? Read(byte[] key, byte[]? value)
    {
        ArgumentNullException.ThrowIfNull(key);
        if (key.Length < sizeof(short))
            return null;
        var body = key.AsMemory(sizeof(short));
        return BinaryPrimitives.ReadInt16BigEndian(key) switch
        {
            LegacyOffsetType => ReadLegacyOffset(body, value),
            OffsetType => ReadOffset(body, value),
            ClassicGroupType => ReadClassicGroup(body, value),
            ConsumerGroupType => ReadPair<ConsumerGroupMetadataKey, ConsumerGroupMetadataValue>(
                body,
                value,
                static (key, stored) =>
                    new ConsumerGroupRecord(
                        key.GroupId,
                        stored is null ? null : ConsumerGroupRecordCodec.StoredOf(stored)
                    )
            ),
            ConsumerMemberType => ReadPair<ConsumerGroupMemberMetadataKey, ConsumerGroupMemberMetadataValue>(
                body,
                value,
                static (key, stored) =>
                    new ConsumerMemberRecord(
                        key.GroupId,
                        key.MemberId,
                        stored is null ? null : ConsumerGroupRecordCodec.StoredOf(stored)
                    )
            ),
            TargetEpochType => ReadPair<
                ConsumerGroupTargetAssignmentMetadataKey,
                ConsumerGroupTargetAssignmentMetadataValue
            >(body, value, static (key, stored) =>
                new TargetEpochRecord(key.GroupId, stored is null ? null : ConsumerGroupRecordCodec.StoredOf(stored))
            ),
            TargetAssignmentType => ReadPair<
                ConsumerGroupTargetAssignmentMemberKey,
                ConsumerGroupTargetAssignmentMemberValue
            >(body, value, static (key, stored) =>
                new TargetAssignmentRecord(
                    key.GroupId,
                    key.MemberId,
                    stored is null ? null : ConsumerGroupRecordCodec.StoredOf(stored)
                )
            ),
            CurrentAssignmentType => ReadPair<
                ConsumerGroupCurrentMemberAssignmentKey,
                ConsumerGroupCurrentMemberAssignmentValue
            >(body, value, static (key, stored) =>
                new CurrentAssignmentRecord(
                    key.GroupId,
                    key.MemberId,
                    stored is null ? null : ConsumerGroupRecordCodec.StoredOf(stored)
                )
            ),
            ResolvedPatternType => ReadPair<ConsumerGroupRegularExpressionKey, ConsumerGroupRegularExpressionValue>(
                body,
                value,
                static (key, stored) =>
                    new ResolvedPatternRecord(
                        key.GroupId,
                        key.RegularExpression,
                        stored is null ? null : ConsumerGroupRecordCodec.StoredOf(stored)
                    )
            ),
            var type => ShareRecord.Read(type, body, value),
        };
    }

    private static (byte[] Key, byte[]? Value) Pair(short type, IWireMessage key, IWireMessage? value) =>
        (Bytes(type, key, KeyVersion), value is null ? null : Bytes(ConsumerVersion, value, ConsumerVersion));

    private static IWireMessage? Wire<T>(T? stored, Func<T, IWireMessage> wireOf)
        where T : class => stored is null ? null : wireOf(stored);

    private static byte[] KeyOf(OffsetRecord record) =>
        Bytes(
            OffsetType,
            new OffsetCommitKey
            {
                Group = record.GroupId,
                Topic = record.Topic,
                Partition = record.Partition,
            },
            KeyVersion
        );

    private static byte[]? ValueOf(CommittedOffset? committed)
    {
        if (committed is null)
            return null;
        var version =
            committed.TopicId != Guid.Empty ? OffsetVersion
            : committed.ExpiresAtMs >= 0 ? OffsetWithExpiryVersion
            : OffsetWithoutTopicVersion;
        var value = new OffsetCommitValue
        {
            Offset = committed.Position,
            LeaderEpoch = committed.LeaderEpoch,
            Metadata = committed.Metadata,
            CommitTimestamp = committed.CommittedAtMs,
            ExpireTimestamp = committed.ExpiresAtMs,
            TaggedExpireTimestamp = committed.ExpiresAtMs,
            TopicId = committed.TopicId,
            IsMirrored = committed.IsMirrored,
            Branch = committed.LaterBranch,
            IsFenced = committed.IsFenced,
        };
        return Bytes(version, value, version);
    }

    private static GroupMetadataValue WireOf(StoredClassicGroup group) =>
        new()
        {
            ProtocolType = group.ProtocolType,
            Generation = group.Generation,
            Protocol = group.ProtocolName,
            Leader = group.LeaderId,
            CurrentStateTimestamp = group.SinceMs,
            Members =
            [
                .. group.Members.Select(static member => new GroupMetadataValue.MemberMetadata
                {
                    MemberId = member.MemberId,
                    GroupInstanceId = member.InstanceId,
                    ClientId = member.ClientId,
                    ClientHost = member.ClientHost,
                    RebalanceTimeout = member.RebalanceTimeoutMs,
                    SessionTimeout = member.SessionTimeoutMs,
                    Subscription = member.Subscription,
                    Assignment = member.Assignment,
                }),
            ],
        };

    private static OffsetRecord? ReadLegacyOffset(ReadOnlyMemory<byte> keyBytes, byte[]? value)
    {
        var key = Parse<LegacyOffsetCommitKey>(keyBytes, KeyVersion);
        if (value is null)
            return new OffsetRecord(key.Group, key.Topic, key.Partition, null);
        return ReadVersioned<LegacyOffsetCommitValue>(value) is { } stored
            ? new OffsetRecord(
                key.Group,
                key.Topic,
                key.Partition,
                new CommittedOffset(stored.Offset, -1, stored.Metadata, stored.CommitTimestamp)
            )
            : null;
    }

    private static OffsetRecord? ReadOffset(ReadOnlyMemory<byte> keyBytes, byte[]? value)
    {
        var key = Parse<OffsetCommitKey>(keyBytes, KeyVersion);
        if (value is null)
            return new OffsetRecord(key.Group, key.Topic, key.Partition, null);
        return ReadVersioned<OffsetCommitValue>(value) is { } stored
            ? new OffsetRecord(
                key.Group,
                key.Topic,
                key.Partition,
                new CommittedOffset(
                    stored.Offset,
                    stored.LeaderEpoch,
                    stored.Metadata,
                    stored.CommitTimestamp,
                    Math.Max(stored.ExpireTimestamp, stored.TaggedExpireTimestamp),
                    stored.TopicId,
                    stored.IsMirrored
                )
                {
                    LaterBranch = stored.Branch,
                    IsFenced = stored.IsFenced,
                }
            )
            : null;
    }

    private static ClassicGroupRecord? ReadClassicGroup(ReadOnlyMemory<byte> keyBytes, byte[]? value)
    {
        var key = Parse<GroupMetadataKey>(keyBytes, KeyVersion);
        if (value is null)
            return new ClassicGroupRecord(key.Group, null);
        return ReadVersioned<GroupMetadataValue>(value) is { } stored
            ? new ClassicGroupRecord(key.Group, StoredOf(stored))
            : null;
    }

    internal static GroupRecord? ReadPair<TKey, TValue>(
        ReadOnlyMemory<byte> keyBytes,
        byte[]? value,
        Func<TKey, TValue?, GroupRecord> make
    )
        where TKey : class, IWireMessage<TKey>
        where TValue : class, IWireMessage<TValue>
    {
        var key = Parse<TKey>(keyBytes, KeyVersion);
        if (value is null)
            return make(key, null);
        return ReadVersioned<TValue>(value) is { } stored ? make(key, stored) : null;
    }

    private static StoredClassicGroup StoredOf(GroupMetadataValue value) =>
        new(
            value.ProtocolType,
            value.Generation,
            value.Protocol,
            value.Leader,
            value.CurrentStateTimestamp,
            [
                .. value.Members.Select(static member => new StoredClassicMember(
                    member.MemberId,
                    member.GroupInstanceId,
                    member.ClientId,
                    member.ClientHost,
                    // Version 0 has no rebalance timeout.
                    member.RebalanceTimeout < 0
                        ? member.SessionTimeout
                        : member.RebalanceTimeout,
                    member.SessionTimeout,
                    member.Subscription.ToArray(),
                    member.Assignment.ToArray()
                )),
            ]
        );
}
