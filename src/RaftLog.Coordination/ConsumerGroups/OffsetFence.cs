using System.Collections.ObjectModel;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Offsets;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>
/// Rejects a position from before a branch (ADR 0044). Invariant: a fenced offset advances only if the client knows the
/// new branch, and the partition has reached the position.
/// </summary>
/// <remarks>
/// The fence is stored with the offset, and a rejoin with the member. Other clients are known for one term.
/// </remarks>
internal sealed class OffsetFence(GroupContext context)
{
    private const int ClientsMax = 1000;

    /// <summary>The time in which a running client notices that its member was removed.</summary>
    private const long RemovalNoticeMs = 60_000;

    private readonly Dictionary<string, FencedGroup> _groups = new(StringComparer.Ordinal);

    /// <summary>Fences a moved offset. An elected log may lack a group's members, so no group is left out.</summary>
    internal CommittedOffset Apply(OffsetKey key, CommittedOffset stored, CommittedOffset moved)
    {
        var earlier = _groups.GetValueOrDefault(key.GroupId);
        var group = _groups[key.GroupId] = new()
        {
            Rewound = earlier?.Rewound ?? [],
            TrustedFromMs = earlier?.TrustedFromMs ?? [],
        };
        if (moved.Position < stored.Position)
            group.Rewound.Add(key);
        return moved with { IsFenced = true };
    }

    internal void Replay(OffsetRecord record)
    {
        if (record.Committed is not { IsFenced: true } committed)
            return;
        _groups.TryAdd(record.GroupId, new());
        _groups[record.GroupId].FencedAtMs = committed.CommittedAtMs;
    }

    /// <summary>
    /// Notes that a client has fetched the group's offsets, or described the group as admin tools do.
    /// </summary>
    internal void RecordRead(in GroupCaller caller, string groupId, bool isConsumer = false)
    {
        if (_groups.GetValueOrDefault(groupId) is not { Readers: var readers })
            return;
        if (readers.Count >= ClientsMax)
            readers.Clear();
        readers.Add((caller.ClientHost, caller.ClientId));
        if (isConsumer)
            readers.Add((caller.ClientHost, null));
    }

    /// <summary>
    /// Notes the classic members that a move removes. Such a client may commit its old position without a generation,
    /// although its application has read the group's offsets since.
    /// </summary>
    internal void RecordRemoval(ClassicGroup removed, long nowMs)
    {
        _groups.TryAdd(removed.Id, new());
        foreach (var member in removed.Members)
        {
            foreach (var clientId in (ReadOnlySpan<string?>)[member.ClientId, null])
                _groups[removed.Id].TrustedFromMs[(member.ClientHost, clientId)] = nowMs + RemovalNoticeMs;
        }
    }

    /// <summary>Notes that a member of the consumer protocol was rejected, so that its next join is a rejoin.</summary>
    internal void RecordRejection(string groupId, string memberId)
    {
        if (_groups.GetValueOrDefault(groupId) is not { RejectedMembers: var rejected })
            return;
        if (rejected.Count >= ClientsMax)
            rejected.Clear();
        rejected.Add(memberId);
    }

    internal bool IsRejoining(string groupId, string memberId) =>
        _groups.GetValueOrDefault(groupId)?.RejectedMembers.Contains(memberId) == true;

    /// <summary>Returns the partitions whose fenced offsets a commit would advance.</summary>
    internal IReadOnlyList<TopicPartition> ListAdvanced(OffsetCommitRequest request) =>
        _groups.ContainsKey(request.GroupId)
            ?
            [
                .. from topic in request.Topics
                from row in topic.Partitions
                where row.CommittedOffset > FindFenced(new(request.GroupId, topic.Name, row.PartitionIndex))?.Position
                select new TopicPartition(topic.Name, row.PartitionIndex),
            ]
            : Array.Empty<TopicPartition>();

    internal void RecordEnds(string groupId, IReadOnlyDictionary<TopicPartition, long> ends) =>
        _groups.GetValueOrDefault(groupId)?.Ends = ends;

    /// <summary>Returns the error for a commit, and whether the new offset is fenced.</summary>
    internal (ErrorCode Error, bool IsFenced) Check(
        in GroupCaller caller,
        OffsetKey key,
        OffsetCommitRequest.Partition commit,
        string? memberId,
        bool isTransactional,
        long nowMs
    )
    {
        if (!_groups.TryGetValue(key.GroupId, out var group))
            return (ErrorCode.None, false);

        if (MayHoldOldBatch(group, key, commit, memberId, nowMs))
            return Reject(caller, key, ErrorCode.UnknownMemberId);
        if (FindFenced(key) is not { } stored)
            return (ErrorCode.None, false);
        var isMember = memberId is not null;
        var client = (caller.ClientHost, isTransactional ? null : caller.ClientId);
        var knowsBranch = isMember || KnowsBranch(client, group, key, commit.CommittedLeaderEpoch, nowMs);
        var position = commit.CommittedOffset;
        if (position > stored.Position)
        {
            if (!knowsBranch)
                return Reject(caller, key, ErrorCode.UnknownMemberId);
            if (!group.Ends.TryGetValue(new(key.Topic, key.Partition), out var end))
                return (ErrorCode.CoordinatorLoadInProgress, true);

            // UNKNOWN_MEMBER_ID makes a producer abort its transaction, but would make a member rejoin at every commit.
            return position <= end
                ? (ErrorCode.None, false)
                : Reject(caller, key, isTransactional ? ErrorCode.UnknownMemberId : ErrorCode.OffsetOutOfRange);
        }

        // A removed member may have reset its position. Without a generation, its transaction would repeat output.
        if (
            isTransactional
            && !isMember
            && !TrustsAllClients(group, key)
            && (!knowsBranch || position < stored.Position)
        )
            return Reject(caller, key, ErrorCode.UnknownMemberId);

        // A running client repeats its position by itself, while its application may still hold an old one.
        return (ErrorCode.None, isMember || isTransactional || !knowsBranch);
    }

    /// <summary>
    /// Java's client of the consumer protocol rejoins with its old id during a batch, which lasts until the
    /// <see cref="PollRequests"/>. An application that seeks fetches no offsets, so a timeout ends the wait.
    /// </summary>
    /// <remarks>Another member may have lifted the fence by then.</remarks>
    private bool MayHoldOldBatch(
        FencedGroup group,
        OffsetKey key,
        OffsetCommitRequest.Partition commit,
        string? memberId,
        long nowMs
    ) =>
        memberId is not null
        && context.Find<Group>(key.GroupId)?.FindRejoined(memberId) is { } member
        && nowMs - member.RejoinedAtMs < member.RebalanceTimeoutMs
        && context.Offsets.Find(key.GroupId, key.Topic, key.Partition) is { } stored
        && commit.CommittedOffset > stored.Position
        && (stored.IsFenced || member.RejoinedAtMs - group.FencedAtMs < member.RebalanceTimeoutMs)
        && !(commit.CommittedLeaderEpoch >= ElectedEpochOf(key));

    /// <summary>True if a client that commits without a generation has seen the group since the branch.</summary>
    /// <remarks>
    /// A consumer with assigned partitions fetches its offsets once, perhaps from an earlier coordinator.
    /// </remarks>
    private bool KnowsBranch(
        (string Host, string? ClientId) client,
        FencedGroup group,
        OffsetKey key,
        int leaderEpoch,
        long nowMs
    ) =>
        (group.Readers.Contains(client) && nowMs >= group.TrustedFromMs.GetValueOrDefault(client))
        || TrustsAllClients(group, key)
        || leaderEpoch >= ElectedEpochOf(key)
        || context.Find<Group>(key.GroupId) is { MembersCount: > 0, IsRebalancing: false };

    /// <summary>
    /// True for a group that never had members, unless it has read lost records. Some frameworks commit offsets that
    /// they never fetch.
    /// </summary>
    private bool TrustsAllClients(FencedGroup group, OffsetKey key) =>
        !HadMembers(key.GroupId) && !group.Rewound.Contains(key);

    private (ErrorCode Error, bool IsFenced) Reject(in GroupCaller caller, OffsetKey key, ErrorCode error)
    {
        context.Observer.CommitFenced(key.GroupId, new(key.Topic, key.Partition), caller.ClientId);
        return (error, true);
    }

    private bool HadMembers(string groupId) => context.TryFind(groupId, out var group) && group.ProtocolType.Length > 0;

    private CommittedOffset? FindFenced(OffsetKey key) =>
        context.Offsets.Find(key.GroupId, key.Topic, key.Partition) is { IsFenced: true } stored
        && context.Topics.TryGet(key.Topic, out var topic)
        && topic.Id == stored.TopicId
            ? stored
            : null;

    private int? ElectedEpochOf(OffsetKey key) =>
        context.Topics.TryGet(key.Topic, out var topic)
            ? topic.Partitions.ElementAtOrDefault(key.Partition)?.Survivor?.Epoch.Value
            : null;

    /// <summary>The state of a group's fence since its offsets were last moved.</summary>
    private sealed class FencedGroup
    {
        /// <summary>The offsets that were rewound in this term. The readers of an earlier term are unknown.</summary>
        internal HashSet<OffsetKey> Rewound { get; init; } = [];

        /// <summary>The commit time of the latest fenced offset.</summary>
        internal long FencedAtMs { get; set; }

        internal HashSet<string> RejectedMembers { get; } = [];

        /// <summary>A null client id stands for a consumer's transactional producer.</summary>
        internal HashSet<(string Host, string? ClientId)> Readers { get; } = [];

        /// <summary>The time from which a read counts, for each client of a removed member.</summary>
        internal Dictionary<(string Host, string? ClientId), long> TrustedFromMs { get; init; } = [];

        /// <summary>The high watermarks that were read for the latest commit.</summary>
        internal IReadOnlyDictionary<TopicPartition, long> Ends { get; set; } =
            ReadOnlyDictionary<TopicPartition, long>.Empty;
    }
}
