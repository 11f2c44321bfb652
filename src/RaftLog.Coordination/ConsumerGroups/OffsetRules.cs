using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Classic;
using RaftLog.Coordination.ConsumerGroups.Offsets;
using RaftLog.Coordination.ConsumerGroups.Records;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;

namespace RaftLog.Coordination.ConsumerGroups;

/// <summary>Commits, fetches, deletes and expires offsets, for groups of either protocol.</summary>
internal sealed class OffsetRules(GroupContext context, RebalanceRules rebalances)
{
    private const long None = -1;

    internal void DecideCommit(
        in GroupCaller caller,
        OffsetCommitRequest request,
        bool isTransactional,
        in DecisionTime now
    )
    {
        var error = CheckCommit(caller.Version, request, isTransactional);

        // Producers expect ILLEGAL_GENERATION for a stale consumer (KIP-447). A transactional commit does not prove
        // that the consumer is alive, so it does not extend the session.
        if (isTransactional && error is ErrorCode.StaleMemberEpoch or ErrorCode.GroupIdNotFound)
            error = ErrorCode.IllegalGeneration;
        if (!isTransactional && error == ErrorCode.None)
            RestartSessionTimer(request, now);
        var expiresAtMs = request.RetentionTimeMs < 0 ? None : now.UnixMs + request.RetentionTimeMs;
        var response = new OffsetCommitResponse();
        var (committed, memberId) = (0, request.GenerationIdOrMemberEpoch >= 0 ? request.MemberId : null);
        foreach (var topic in request.Topics)
        {
            var rows = new OffsetCommitResponse.Topic { Name = topic.Name, TopicId = topic.TopicId };
            foreach (var partition in topic.Partitions)
            {
                var metadata = partition.CommittedMetadata ?? "";
                var key = new OffsetKey(request.GroupId, topic.Name, partition.PartitionIndex);
                var (outcome, isFenced) =
                    error != ErrorCode.None ? (error, false)
                    : metadata.Length > context.Settings.OffsetMetadataMax ? (ErrorCode.OffsetMetadataTooLarge, false)
                    : context.Fence.Check(caller, key, partition, memberId, isTransactional, now.UnixMs);
                rows.Partitions.Add(new() { PartitionIndex = key.Partition, ErrorCode = outcome });
                if (outcome != ErrorCode.None)
                    continue;
                var offset = new CommittedOffset(
                    partition.CommittedOffset,
                    partition.CommittedLeaderEpoch,
                    metadata,
                    now.UnixMs,
                    expiresAtMs,
                    topic.TopicId
                )
                {
                    IsFenced = isFenced,
                };
                context.Decision.Append(context.Branches.RecordOf(key, offset));
                committed++;
            }

            response.Topics.Add(rows);
        }

        if (committed > 0)
            context.Observer.OffsetsCommitted(request.GroupId, committed);
        context.Decision.Respond(caller.Handle, response);
    }

    /// <summary>
    /// Fetches the requested offsets, or all offsets if the topic list is null. A partition with no committed offset
    /// gets -1 and no error (KP-66).
    /// </summary>
    internal void DecideFetch(in GroupCaller caller, OffsetFetchRequest.Group request, bool requireStable)
    {
        var response = new OffsetFetchResponse.Group { GroupId = request.GroupId };
        if (context.TryFind(request.GroupId, out var group))
            response.ErrorCode = group.CheckOffsetFetch(request.MemberId, request.MemberEpoch);
        if (response.ErrorCode == ErrorCode.None && MayLackRestore(request))
            response.ErrorCode = ErrorCode.CoordinatorLoadInProgress;
        if (response.ErrorCode == ErrorCode.None)
            context.Fence.RecordRead(caller, request.GroupId, isConsumer: request.Topics is not null);
        if (response.ErrorCode == ErrorCode.None && request.Topics is not null)
            group?.RecordPoll(caller, request.MemberId, PollRequests.FetchedOffsets, context.Decision);
        if (response.ErrorCode != ErrorCode.None)
        {
            // A group-level error has no partition results.
        }
        else if (request.Topics is { } topics)
        {
            foreach (var topic in topics)
            {
                response.Topics.Add(
                    new OffsetFetchResponse.TopicsRow
                    {
                        Name = topic.Name,
                        TopicId = topic.TopicId,
                        Partitions =
                        [
                            .. topic.PartitionIndexes.Select(partition =>
                                Row(request.GroupId, topic.Name, partition, requireStable)
                            ),
                        ],
                    }
                );
            }
        }
        else
        {
            foreach (var topic in Valid(request.GroupId).GroupBy(static row => row.Topic, StringComparer.Ordinal))
            {
                response.Topics.Add(
                    new OffsetFetchResponse.TopicsRow
                    {
                        Name = topic.Key,
                        Partitions =
                        [
                            .. topic.Select(row => Row(request.GroupId, row.Topic, row.Partition, requireStable)),
                        ],
                    }
                );
            }
        }

        context.Decision.Respond(caller.Handle, response);
    }

    /// <summary>Includes an offset whose move is not stored yet, and a commit within a day of a recovery.</summary>
    internal bool IsRecovered(string groupId, string topic, int partition) =>
        context.Offsets.Find(groupId, topic, partition) is { } stored
        && (
            stored.IsMirrored
            || stored.IsFenced
            || (
                context.Topics.TryGet(topic, out var image)
                && stored.CommittedAtMs < image.RecoveredAtMs + TopicSettings.RetentionPauseMsMax
            )
            || context.Branches.WasKept(topic, partition, stored)
            || context.Offsets.PrecedesElection(new(groupId, topic, partition))
            || Usable(topic, partition, stored)?.Branch != stored.Branch
        );

    internal void DecideDelete(in GroupCaller caller, OffsetDeleteRequest request)
    {
        var response = new OffsetDeleteResponse
        {
            ErrorCode = context.TryFind(request.GroupId, out var group)
                ? group.CheckOffsetDelete()
                : ErrorCode.GroupIdNotFound,
        };
        if (response.ErrorCode == ErrorCode.None)
        {
            foreach (var topic in request.Topics)
            {
                // group is not null: a missing group would have set the error code above.
                var error = group!.IsSubscribedTo(topic.Name) ? ErrorCode.GroupSubscribedToTopic : ErrorCode.None;
                var rows = new OffsetDeleteResponse.Topic { Name = topic.Name };
                foreach (var partition in topic.Partitions)
                {
                    rows.Partitions.Add(
                        new OffsetDeleteResponse.Partition
                        {
                            PartitionIndex = partition.PartitionIndex,
                            ErrorCode = error,
                        }
                    );
                    if (error == ErrorCode.None)
                        DeleteOffset(request.GroupId, topic.Name, partition.PartitionIndex);
                }

                response.Topics.Add(rows);
            }
        }

        context.Decision.Respond(caller.Handle, response);
    }

    /// <summary>
    /// Appends tombstones for all of a group's offsets, including those in open transactions. Returns their count.
    /// </summary>
    internal int DeleteAllOffsets(string groupId)
    {
        var forgotten = 0;
        foreach (var (_, topic, partition) in context.Offsets.KeysOf(groupId))
        {
            context.Decision.Append(new OffsetRecord(groupId, topic, partition, null));
            forgotten++;
        }

        return forgotten;
    }

    /// <summary>A group's committed offsets, except those of deleted topics.</summary>
    internal IEnumerable<(string Topic, int Partition, CommittedOffset Committed)> Valid(string groupId)
    {
        foreach (var (topic, partition, stored) in context.Offsets.Of(groupId))
        {
            if (Usable(topic, partition, stored.Committed) is { } usable)
                yield return (topic, partition, usable);
        }
    }

    /// <summary>
    /// Returns the same offsets as <see cref="Valid"/>, in the same order. Called for all groups at once, so it
    /// minimizes allocations.
    /// </summary>
    internal List<OffsetSample> Sample(string groupId)
    {
        var rows = context.Offsets.Unsorted(groupId);
        List<OffsetSample> samples = new(rows.Length);
        var isRedrive = ShareConfigs.IsRedriveGroup(groupId);
        foreach (var (topic, partition, committed) in rows)
        {
            if (Usable(topic, partition, committed) is { } usable)
                samples.Add(
                    new(topic, partition, usable.Position) { RedriveMetadata = isRedrive ? usable.Metadata : null }
                );
        }

        samples.Sort(
            static (a, b) =>
                a.Topic == b.Topic ? a.Partition.CompareTo(b.Partition) : string.CompareOrdinal(a.Topic, b.Topic)
        );
        return samples;
    }

    /// <summary>
    /// Appends tombstones for the offsets of deleted topics. A tombstone also deletes a partition's pending offsets, so
    /// none of the partition's offsets may belong to a recreated topic with the same name.
    /// </summary>
    /// <param name="before">The topics at the previous call; null for the first.</param>
    internal void DeleteOffsetsOfDeletedTopics(TopicView? before)
    {
        foreach (var key in context.Offsets.KeysIn(topic => before is null || !context.Topics.IsSameAs(before, topic)))
        {
            if (context.Offsets.AllOf(key).All(offset => MayForget(key.Topic, key.Partition, offset, nowMs: null)))
                context.Decision.Append(new OffsetRecord(key.GroupId, key.Topic, key.Partition, null));
        }
    }

    /// <summary>
    /// Deletes a group's expired offsets, and the group itself if it has no offsets or members left (KIP-211).
    /// </summary>
    internal void DecideExpiry(Group group, in DecisionTime now)
    {
        var hasRemainingOffsets = context.Offsets.HasUnstable(group.Id);
        var expired = 0;
        foreach (var (topic, partition, stored) in context.Offsets.Of(group.Id))
        {
            if (!IsExpired(group, topic, partition, stored.Committed, now))
            {
                hasRemainingOffsets = true;
                continue;
            }

            context.Decision.Append(new OffsetRecord(group.Id, topic, partition, null));
            expired++;
        }

        if (expired > 0)
            context.Observer.OffsetsRemoved(group.Id, expired);
        if (!hasRemainingOffsets && group.IsEmpty)
            group.AppendTombstones(context.Decision);
    }

    private bool IsExpired(Group group, string topic, int partition, CommittedOffset committed, in DecisionTime now)
    {
        if (context.Offsets.IsUnstable(group.Id, topic, partition))
            return false;
        if (MayForget(topic, partition, committed, now.UptimeMs))
            return true;
        if (IsForDeletedTopic(topic, partition, committed))
            return false;

        // Dead letters outlive the offset retention, and a redrive without its offsets would send them all again.
        if (ShareConfigs.IsRedriveGroup(group.Id))
            return false;

        // The mirror cannot renew its offsets while its source is down, which is when a standby needs them.
        if (committed.IsMirrored && context.Topics.TryGet(topic, out var copy) && copy.Mirror is not null)
            return false;
        if (group.RetentionStartMs(committed) is not { } fromMs)
            return false;
        if (group.IsSubscribedTo(topic))
            return false;
        return committed.ExpiresAtMs >= 0
            ? now.UnixMs >= committed.ExpiresAtMs
            : now.UnixMs - fromMs >= context.Settings.OffsetsRetentionMs;
    }

    /// <summary>Returns null if the topic was deleted. The offset would skip records of a recreated topic.</summary>
    private CommittedOffset? Usable(string name, int partition, CommittedOffset committed) =>
        IsForDeletedTopic(name, partition, committed) ? null : context.Branches.Resolve(name, partition, committed);

    private bool IsForDeletedTopic(string name, int partition, CommittedOffset committed) =>
        committed.TopicId != Guid.Empty
        && context.DeletedTopics.Contains(committed.TopicId)
        && !(context.Topics.TryGet(name, out var topic) && OffsetBranches.Belongs(committed, topic, partition));

    /// <summary>An offset without a topic id belongs to the topic that had its name at the previous check.</summary>
    private bool MayForget(string name, int partition, CommittedOffset committed, long? nowMs) =>
        committed.TopicId == Guid.Empty
            ? context.DeletedTopics.Contains(
                context.ConfirmedTopics is { } confirmed && confirmed.TryGet(name, out var known)
                    ? known.Id
                    : Guid.Empty
            )
            : IsForDeletedTopic(name, partition, committed)
                && context.DeletedTopics.MayForget(committed.TopicId, nowMs);

    /// <summary>
    /// True if the metadata may be older than a restore. Then neither an offset nor <c>auto.offset.reset</c> is safe.
    /// </summary>
    private bool MayLackRestore(OffsetFetchRequest.Group request) =>
        context.Settings.DeletedTopicRetentionMs > 0
        && (context.ConfirmedTopics is null ? HasUnknownBranch(request.GroupId) : RequestsHiddenOffset(request));

    private bool HasUnknownBranch(string groupId) =>
        Array.Exists(context.Offsets.Unsorted(groupId), each =>
            each.Committed.Branch != Guid.Empty
            && context.Topics.TryGet(each.Topic, out var topic)
            && !topic.BranchOf(each.Partition).Knows(each.Committed.Branch)
        );

    /// <summary>
    /// A member fetches an offset of a deleted topic only if it knows of a restore, or is about to lose the partition.
    /// </summary>
    private bool RequestsHiddenOffset(OffsetFetchRequest.Group request) =>
        request.Topics is { } topics
        && context.TryFind(request.GroupId, out var group)
        && topics.Exists(topic =>
            !context.Topics.TryGet(topic.Name, out _)
            && group.IsSubscribedTo(topic.Name)
            && topic.PartitionIndexes.Any(index => context.Offsets.Find(group.Id, topic.Name, index) is not null)
        );

    private ErrorCode CheckCommit(short version, OffsetCommitRequest request, bool isTransactional)
    {
        if (context.TryFind(request.GroupId, out var group))
        {
            return group.CheckOffsetCommit(
                new OffsetCommitter(
                    version,
                    request.MemberId,
                    request.GroupInstanceId,
                    request.GenerationIdOrMemberEpoch,
                    isTransactional
                ),
                request.Topics
            );
        }

        // A non-member may commit to a group that does not exist, which creates the group.
        return request.GenerationIdOrMemberEpoch < 0 ? ErrorCode.None : ErrorCode.GroupIdNotFound;
    }

    /// <summary>In a classic group, an offset commit counts as a heartbeat.</summary>
    private void RestartSessionTimer(OffsetCommitRequest request, in DecisionTime now)
    {
        if (
            context.Find<ClassicGroup>(request.GroupId)
                is { State: ClassicGroupState.Stable or ClassicGroupState.PreparingRebalance } group
            && group.Find(request.MemberId) is { } member
        )
        {
            rebalances.RestartSessionTimer(group, member, now);
        }
    }

    private OffsetFetchResponse.Partitions Row(string groupId, string topic, int partition, bool requireStable)
    {
        var isUnstable = requireStable && context.Offsets.IsUnstable(groupId, topic, partition);
        var committed = isUnstable ? null : context.Offsets.Find(groupId, topic, partition);
        committed = committed is null ? null : Usable(topic, partition, committed);
        return new OffsetFetchResponse.Partitions
        {
            PartitionIndex = partition,
            ErrorCode = isUnstable ? ErrorCode.UnstableOffsetCommit : ErrorCode.None,
            CommittedOffset = committed?.Position ?? None,
            CommittedLeaderEpoch = committed?.LeaderEpoch ?? (int)None,
            Metadata = committed?.Metadata ?? "",
        };
    }

    private void DeleteOffset(string groupId, string topic, int partition)
    {
        if (!context.Offsets.AllOf(new OffsetKey(groupId, topic, partition)).Any())
            return;
        context.Decision.Append(new OffsetRecord(groupId, topic, partition, null));
        context.Observer.OffsetsRemoved(groupId, 1);
    }
}
