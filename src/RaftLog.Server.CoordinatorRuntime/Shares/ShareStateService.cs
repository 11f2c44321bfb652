using RaftLog.Configs;
using RaftLog.Coordination.ConsumerGroups.Share;
using RaftLog.PeerProtocol;
using RaftLog.Primitives;
using RaftLog.Protocol;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Shares;
using RaftLog.Server.Cluster;
using RaftLog.Server.Cluster.Network;
using RaftLog.Server.CoordinatorRuntime.Groups;
using RaftLog.Server.CoordinatorRuntime.Transactions;
using StateRow = RaftLog.Protocol.Messages.DescribeShareGroupOffsetsResponse.Partition;

namespace RaftLog.Server.CoordinatorRuntime.Shares;

/// <summary>
/// Connects share group coordinators with the partition leaders that hold the delivery state. A leader asks the
/// coordinator before it creates state, and the coordinator's broker sends resets and deletions to the leaders.
/// </summary>
internal sealed class ShareStateService
{
    private const long Deletion = -1;
    private static readonly TimeSpan DescribeTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ChangeTimeout = TimeSpan.FromSeconds(10);

    private readonly CoordinatorServices _services;
    private readonly GroupCoordinator _groups;
    private readonly Leadership _leadership;
    private readonly TimeProvider _time;
    private readonly ShareCalls _starts;
    private readonly ShareCalls _states;

    internal ShareStateService(
        CoordinatorServices services,
        GroupCoordinator groups,
        SuspectLocks suspects,
        IPeerCalls peers,
        TimeProvider time
    )
    {
        (_services, _groups, _time) = (services, groups, time);
        _leadership = new Leadership(services.Cluster, services.Partitions);
        Suspects = new SuspectLookup(suspects, services.Cluster, peers, time);
        Subscriptions = new SubscriptionLookup(services.Cluster, _leadership, groups, peers, time);
        _starts = new(PeerCallKind.FindShareStarts, services.Cluster.SelfId, peers, time, FindStartsAsync);
        _states = new(PeerCallKind.ShareStates, services.Cluster.SelfId, peers, time, call =>
            Task.WhenAll(call.Rows.Select(row => ServeAsync(call.GroupId, row)))
        );
    }

    internal SuspectLookup Suspects { get; }

    internal SubscriptionLookup Subscriptions { get; }

    /// <summary>True once <c>share.version</c> is finalized.</summary>
    internal bool IsEnabled => _services.Cluster.Image.Features.ContainsKey(ClusterFeatures.ShareVersion);

    internal void Register(PeerCallDispatcher dispatcher)
    {
        _starts.Register(dispatcher);
        _states.Register(dispatcher);
        Suspects.Register(dispatcher);
        Subscriptions.Register(dispatcher);
    }

    /// <summary>
    /// Creates a group's state in partitions that this broker leads, if the group has subscribed to them.
    /// </summary>
    internal async Task<ShareResult[]> InitializeAsync(string groupId, IReadOnlyList<Partition> partitions)
    {
        // Records that arrive while the coordinator is asked belong to the group.
        var ends = partitions.Select(static partition => partition.Status.HighWatermark).ToList();
        var coordinator = _groups.TryLocate(groupId, out var shard) ? LeaderOf(shard) : NodeId.None;
        var starts = await _starts.CallAsync(
            coordinator,
            new() { GroupId = groupId, Rows = [.. partitions.Select(static partition => RowOf(partition.Id))] }
        );
        return await Task.WhenAll(
            partitions.Select(
                (partition, i) =>
                    ShareTasks.RunAsync(completed => Initialize(groupId, partition, starts[i], ends[i], completed))
            )
        );
    }

    /// <summary>
    /// Returns the state in each partition, in order. Where the first fetch will start at the log start offset, the
    /// group already has that offset and its lag.
    /// </summary>
    internal Task<StateRow[]> DescribeAsync(string groupId, ShareGroupView group, IEnumerable<RaftGroupId> partitions)
    {
        List<ShareStateCall.Row> all = [.. partitions.Select(RowOf)];

        // As in Kafka, a group that has just subscribed has no offsets until its members fetch.
        var isEarliest = !group.HasMembers && SettingsOf(groupId).OffsetReset.IsEarliest;
        foreach (var row in all.Where(row => isEarliest || row.Partition >= group.Topics[row.TopicId]))
            row.ExpectedEpoch = ShareStateCall.DescribeFromStart;
        return RetryAsync(all, DescribeTimeout, rows => CallLeadersAsync(groupId, rows));
    }

    /// <summary>Sets the start offset in each partition. A negative offset deletes the state.</summary>
    internal Task<StateRow[]> ResetAsync(string groupId, IEnumerable<(RaftGroupId Id, long StartOffset)> partitions) =>
        RetryAsync(
            [
                .. partitions.Select(static p => new ShareStateCall.Row
                {
                    TopicId = p.Id.TopicId,
                    Partition = p.Id.Partition,
                    StartOffset = p.StartOffset,
                }),
            ],
            ChangeTimeout,
            rows => ChangeAsync(groupId, rows)
        );

    /// <summary>
    /// Deletes an empty group's state in some topics, or the whole group if <paramref name="topics"/> is null. The
    /// coordinator forgets the topics last, so a failed deletion can be repeated.
    /// </summary>
    internal async Task<ShareGroupView> DeleteAsync(
        string groupId,
        ShareGroupView group,
        IReadOnlySet<Guid>? topics = null
    )
    {
        if (group.Error != ErrorCode.None)
            return group;
        var partitions = PartitionsOf(topics ?? group.Topics.Keys).Select(static id => (id, Deletion));
        if (
            Array.Find(await ResetAsync(groupId, partitions), static row => row.ErrorCode != ErrorCode.None) is
            { } failed
        )
            return new(
                ErrorCode.CoordinatorNotAvailable,
                $"A partition could not delete its delivery state ({failed.ErrorCode.ProtocolName()}). Retry when all partitions have a leader."
            );
        return await _groups.DecideAsync(groupId, (shares, caller) =>
            shares.DecideStateDeleted(caller, groupId, group.Epoch, topics)
        );
    }

    /// <summary>Lists the partitions of those topics that still exist.</summary>
    internal IEnumerable<RaftGroupId> PartitionsOf(IEnumerable<Guid> topicIds)
    {
        var image = _services.Cluster.Image;
        return topicIds.SelectMany(id =>
            image.TryGetTopic(id, out var topic) ? topic.Partitions.Select(p => topic.GroupOf(p.Index)) : []
        );
    }

    internal GroupSettings SettingsOf(string groupId) =>
        _services.Cluster.Configs.GroupSettings(_services.Cluster.Image, groupId);

    private static ShareStateCall.Row RowOf(RaftGroupId id) => new() { TopicId = id.TopicId, Partition = id.Partition };

    private NodeId LeaderOf(RaftGroupId id) => _leadership.Of(_services.Cluster.Image, id).Leader;

    /// <summary>Runs on the coordinator.</summary>
    private async Task<StateRow[]> FindStartsAsync(ShareStateCall call)
    {
        var group = await _groups.DecideAsync(call.GroupId, (shares, caller) =>
            shares.DecideView(caller, call.GroupId)
        );
        return
        [
            .. call.Rows.Select(row =>
                group.StartOffsetIn(row.TopicId, row.Partition) is { } start
                    ? new StateRow { StartOffset = start }
                    : ShareCalls.RowOf(row.Partition, ErrorCode.GroupIdNotFound)
            ),
        ];
    }

    private void Initialize(
        string groupId,
        Partition partition,
        StateRow start,
        Offset end,
        Action<ShareResult> completed
    )
    {
        var reset = start.StartOffset == 0 ? new ShareOffsetReset(IsEarliest: true) : SettingsOf(groupId).OffsetReset;
        if (start.ErrorCode != ErrorCode.None)
            completed(new ShareResult(ErrorCode.GroupIdNotFound));
        else if (reset.AgeMs is { } ageMs)
            partition.Shares.StartAtTime(groupId, Math.Max(0, _services.Now.UnixMs - ageMs), completed);
        else
            partition.Shares.Reset(groupId, expectedEpoch: 0, reset.IsEarliest ? Offset.Zero : end, completed);
    }

    /// <summary>
    /// Reads each state epoch and makes the change conditional on it, which fences delayed earlier attempts.
    /// </summary>
    private async Task<StateRow[]> ChangeAsync(string groupId, List<ShareStateCall.Row> rows)
    {
        rows.ForEach(static row => row.ExpectedEpoch = -1);
        var states = await CallLeadersAsync(groupId, rows);
        var group = await _groups.DecideAsync(groupId, (shares, caller) =>
            shares.DecideView(caller, groupId, requiresEmpty: true)
        );
        if (group.Error != ErrorCode.None)
            return [.. rows.Select(row => ShareCalls.RowOf(row.Partition, group.Error, group.Message))];

        List<int> reached = [.. Enumerable.Range(0, rows.Count).Where(i => states[i].ErrorCode == ErrorCode.None)];
        reached.ForEach(i => rows[i].ExpectedEpoch = states[i].Details.StateEpoch);
        foreach (var (i, result) in reached.Zip(await CallLeadersAsync(groupId, reached.ConvertAll(i => rows[i]))))
            states[i] = result;
        return states;
    }

    private async Task<StateRow[]> RetryAsync(
        List<ShareStateCall.Row> rows,
        TimeSpan timeout,
        Func<List<ShareStateCall.Row>, Task<StateRow[]>> attempt
    )
    {
        var results = new StateRow[rows.Count];
        List<int> open = [.. Enumerable.Range(0, rows.Count)];
        for (var backoff = new LeaderRetryBackoff(_time); ; await backoff.WaitAsync())
        {
            foreach (var (i, result) in open.Zip(await attempt(open.ConvertAll(i => rows[i]))))
                results[i] = result;
            open.RemoveAll(i =>
                results[i].ErrorCode is not (ErrorCode.NotLeaderOrFollower or ErrorCode.FencedStateEpoch)
            );
            if (open.Count == 0 || backoff.Elapsed >= timeout)
                return results;
        }
    }

    private async Task<StateRow[]> CallLeadersAsync(string groupId, List<ShareStateCall.Row> rows)
    {
        var results = new StateRow[rows.Count];
        var byLeader = Enumerable.Range(0, rows.Count).GroupBy(i => LeaderOf(new(rows[i].TopicId, rows[i].Partition)));
        await Task.WhenAll(
            byLeader.Select(async led =>
            {
                var call = new ShareStateCall { GroupId = groupId, Rows = [.. led.Select(i => rows[i])] };
                foreach (var (i, result) in led.Zip(await _states.CallAsync(led.Key, call)))
                    results[i] = result;
            })
        );
        return results;
    }

    /// <summary>On the partition's leader: applies the row's change, if any, and describes the state.</summary>
    private async Task<StateRow> ServeAsync(string groupId, ShareStateCall.Row row)
    {
        if (!_services.Partitions.TryGet(new RaftGroupId(row.TopicId, row.Partition), out var partition))
            return ShareCalls.RowOf(row.Partition, ErrorCode.NotLeaderOrFollower);
        var result = await ShareTasks.RunAsync(
            row.ExpectedEpoch < 0
                ? partition.Shares.Synchronize
                : completed =>
                    partition.Shares.Reset(
                        groupId,
                        row.ExpectedEpoch,
                        row.StartOffset < 0 ? null : new Offset(row.StartOffset),
                        completed
                    )
        );
        var progress = partition.Shares.FindProgress(groupId)
            ?? (
                row.ExpectedEpoch == ShareStateCall.DescribeFromStart ? partition.Shares.ProgressAtStart(groupId) : null
            );
        if (!result.IsOk || progress is null)
            return ShareCalls.RowOf(row.Partition, result.Error, result.Message);

        var status = partition.Status;
        return new StateRow
        {
            PartitionIndex = row.Partition,
            StartOffset = progress.StartOffset.Value,
            LeaderEpoch = status.LeaderEpoch.Value,
            Lag = progress.LagAt(status.HighWatermark),
            Details = new()
            {
                StateEpoch = progress.Epoch,
                InFlight = progress.Locked,
                Waiting = progress.Waiting,
                PendingDeadLetters = progress.Archiving,
                Accepted = progress.Totals.Accepted,
                Redelivered = progress.Totals.Redelivered,
                ExpiredLocks = progress.Totals.Expired,
                DeadLettered = progress.Totals.DeadLettered,
                Discarded = progress.Totals.Discarded,
                Unstable =
                    SettingsOf(groupId).IsReadCommitted && progress.Cursor >= status.LastStableOffset
                        ? status.HighWatermark - progress.Cursor
                        : 0,
                IsInFlightFull = progress.IsInFlightFull,
                IsWaitingFull = progress.IsWaitingFull,
                DeadLetterFailure = progress.DeadLetterFailure,
                OldestAgeMs = progress.OldestAgeMsAt(status.HighWatermark, _services.Now.UnixMs) ?? -1,
                Isolated = progress.Totals.Isolated,
                Trimmed = progress.Totals.Trimmed,
            },
        };
    }
}
