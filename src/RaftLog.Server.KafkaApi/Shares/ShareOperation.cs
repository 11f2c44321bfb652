using RaftLog.Coordination.ConsumerGroups;
using RaftLog.Protocol;
using RaftLog.Protocol.Messages;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Shares;
using RaftLog.Replication.Shares.Delivery;
using RaftLog.Server.CoordinatorRuntime.Shares;
using RaftLog.Server.KafkaApi.Fetch;
using RaftLog.Server.KafkaApi.Requests;
using RaftLog.Server.Security.Authorization;

namespace RaftLog.Server.KafkaApi.Shares;

/// <summary>
/// An in-flight ShareFetch or ShareAcknowledge request. It acquires records while its acknowledgements commit, and
/// responds when both are done. Disposing it releases the response's buffers.
/// </summary>
internal sealed class ShareOperation(ShareDependencies dependencies, RequestContext context, ShareRequest request)
    : IDisposable
{
    private const int LowMemoryBytesMax = 64 << 10;

    /// <summary>
    /// The longest wait for a condition that wakes no waiter: free memory, a session slot, a coordinator, or the end
    /// of a suspect record's lock in another partition.
    /// </summary>
    private static readonly TimeSpan RetryWait = TimeSpan.FromMilliseconds(200);

    private readonly FetchDependencies _services = dependencies.Fetch;
    private readonly ShareWait _wait = new(dependencies.Fetch.Deadlines);
    private readonly List<(Partition Partition, ShareFetch Fetch)> _acquired = [];
    private int _records;
    private int _bytes;
    private long _retainedBytes;
    private bool _hasError;
    private Suspicion _heldElsewhere;

    private Suspicion HeldHere => dependencies.States.Suspects.FindHere(request.GroupId, request.MemberId);

    public void Dispose()
    {
        _acquired.ForEach(static acquired => acquired.Fetch.Dispose());
        _acquired.Clear();
    }

    /// <summary>
    /// Advances the session and posts the acknowledgements before it first awaits, so requests keep their order.
    /// </summary>
    internal async Task RunAsync()
    {
        var lockMs = 0;
        ShareResult result;
        try
        {
            var settings = _services.Cluster.Configs.GroupSettings(_services.Cluster.Image, request.GroupId);
            lockMs = settings.LockDurationMs;
            result = CheckAccess();
            result = result.IsOk ? request.Check() : result;
            result = result.IsOk ? await ServeAsync(settings.ShareSessionsMax) : result;
        }
#pragma warning disable CA1031 // The request's exception boundary.
        catch (Exception e)
#pragma warning restore CA1031
        {
            RequestLog.RequestFailed(_services.Logger, context.Api, context.Version, context.Client, e);
            Undo();
            result = new(ErrorCode.UnknownServerError);
        }

        _wait.Finish();
        context.Respond(new ShareResponseBuilder(_services.Leadership, context, request).Build(result, lockMs), this);
    }

    private ShareResult CheckAccess() =>
        dependencies.States.CheckAccess(_services.Authorizer, context, AclOperation.Read, request.GroupId);

    private async Task<ShareResult> ServeAsync(int sessionsMax)
    {
        context.SetPendingWork(_wait);
        var result = dependencies.Sessions.Begin(request, context.Client, sessionsMax, _wait, out var session);
        if (result.Error == ErrorCode.ShareSessionLimitReached)
            await _wait.WaitAsync(RetryWait); // Clients retry without a backoff.
        if (!result.IsOk)
            return result;

        var acknowledged = Task.WhenAll(
            request
                .Partitions.Where(static row =>
                    row.Value.Acknowledgements.Count > 0 && row.Value.AcknowledgeResult.IsOk
                )
                .Select(row => AcknowledgeAsync(row.Key, row.Value))
        );
        if (request.Epoch == ShareSessionCache.CloseEpoch)
        {
            dependencies.Sessions.Close(session, SessionEnd.Closed);
        }
        else if (request.Fetch is { MaxRecords: > 0 } fetch && !session.Partitions.IsEmpty)
        {
            // Acknowledging a suspect record lets the member acquire more, also in other partitions.
            if (HeldHere != Suspicion.None)
                await acknowledged;
            await FetchAsync(fetch, session);
        }

        await acknowledged;

        if (
            _wait.IsAbandoned
            || !dependencies.Sessions.TryTrack(session, _acquired.Select(static acquired => acquired.Partition))
        )
            Undo();
        foreach (var (partition, fetched) in _acquired)
        {
            request.RowOf(IdOf(partition)).Records = fetched.Records;
            context.Retain(fetched.Records.Bytes);
            _services.Metrics.Sent(partition.Name.Topic, fetched.Records.Bytes);
        }

        if (_services.Quotas.AreSet)
            _services.Quotas.RecordFetched(context, _bytes);
        return default;
    }

    private static TopicIdPartition IdOf(Partition partition) => new(partition.Id.TopicId, partition.Id.Partition);

    private async Task AcknowledgeAsync(TopicIdPartition id, SharePartitionRow row)
    {
        var result = Find(id, out var error) is { } partition
            ? await ShareTasks.RunAsync(done =>
                partition.Shares.Acknowledge(request.GroupId, request.MemberId, row.Acknowledgements, done)
            )
            : new ShareResult(error);
        row.AcknowledgeResult =
            result.Error == ErrorCode.GroupIdNotFound
                ? new(ErrorCode.UnknownTopicOrPartition, "The group has not fetched from this partition.")
                : result;
    }

    private async Task FetchAsync(ShareFetchRequest fetch, ShareSession session)
    {
        var bytesMax = Math.Clamp(fetch.MaxBytes, 1, _services.Options.ResponseBytesMax);
        if (_services.Quotas.AreSet && (bytesMax = _services.Quotas.FetchBytesMax(context, bytesMax)) == 0)
            return;

        var all = session.Partitions.Partitions;
        var first = (int)((uint)session.Fetches % Math.Max(1, all.Length));
        TopicIdPartition[] partitions = [.. all[first..], .. all[..first]];
        var isWatchingAll = false;
        while (true)
        {
            if (await dependencies.States.Suspects.IsIsolatedElsewhereAsync(request.GroupId, request.MemberId))
                _heldElsewhere = Suspicion.Isolated;

            // A new record wakes all idle members, so they retry only the partitions that have changed.
            _wait.Reset();
            var changed = isWatchingAll ? Array.FindAll(partitions, id => !_wait.IsUnchanged(id)) : [];
            var pressure = context.MemoryPressure;
            var isRestricted = HeldHere != Suspicion.None || _heldElsewhere != Suspicion.None;
            isWatchingAll =
                pressure != MemoryPressure.Exhausted
                && _heldElsewhere != Suspicion.Isolated
                && await AcquireAllAsync(
                    fetch,
                    changed.Length > 0 ? changed : partitions,
                    pressure == MemoryPressure.High ? Math.Min(bytesMax, LowMemoryBytesMax) : bytesMax
                )
                && !isRestricted;
            if (await ConflictsWithOtherBrokersAsync())
            {
                Undo();
                isWatchingAll = false;
                continue;
            }

            var left = TimeSpan.FromMilliseconds(fetch.MaxWaitMs) - context.Age;
            if (_records > 0 || _hasError || left <= TimeSpan.Zero)
                return;

            // The jitter keeps two brokers that have yielded to each other from doing so again.
            var retryWait = isRestricted ? RetryWait * (50 + _services.Random.Next(50)) / 100 : RetryWait;
            await _wait.WaitAsync(isWatchingAll || left < retryWait ? left : retryWait);
            _heldElsewhere = Suspicion.None;

            // The ACLs are checked again, so that a waiting fetch gets no records after its access is revoked.
            if (!_wait.IsWaiting || !CheckAccess().IsOk)
                return;
        }
    }

    /// <summary>True if the acquired records would break an isolation, here or on another broker.</summary>
    private async Task<bool> ConflictsWithOtherBrokersAsync()
    {
        var acquired = _acquired.Select(static each => each.Fetch.Records.Suspicion).DefaultIfEmpty().Max();
        if (acquired == Suspicion.None)
            return false;
        _heldElsewhere = await dependencies.States.Suspects.FindElsewhereAsync(request.GroupId, request.MemberId);
        return !SuspectLocks.AreCompatible(acquired, _heldElsewhere);
    }

    /// <returns>False if a partition still has no state for the group, and so will not wake this request.</returns>
    private async Task<bool> AcquireAllAsync(ShareFetchRequest fetch, TopicIdPartition[] partitions, int bytesMax)
    {
        var uninitialized = await AcquireAsync(fetch, partitions, bytesMax);
        if (uninitialized.Count == 0)
            return true;

        // FENCED_STATE_EPOCH means that another member's fetch has created the state.
        foreach (
            var (partition, result) in uninitialized.Zip(
                await dependencies.States.InitializeAsync(request.GroupId, uninitialized)
            )
        )
        {
            if (result.Error is not (ErrorCode.None or ErrorCode.FencedStateEpoch or ErrorCode.GroupIdNotFound))
                Fail(IdOf(partition), result);
        }

        return !_hasError && await AcquireAsync(fetch, uninitialized.Select(IdOf), bytesMax) is [];
    }

    /// <returns>The partitions that have no state for the group.</returns>
    private async Task<List<Partition>> AcquireAsync(
        ShareFetchRequest fetch,
        IEnumerable<TopicIdPartition> partitions,
        int bytesMax
    )
    {
        List<Partition> uninitialized = [];
        foreach (var id in partitions)
        {
            if (Find(id, out var error) is not { } partition)
            {
                Fail(id, new(error));
                continue;
            }

            var bytesLeft = Math.Min(bytesMax, context.ResponseBytesAvailable) - _bytes;
            if (_records >= fetch.MaxRecords || bytesLeft <= 0 || _retainedBytes > _services.Options.RetainedBytesMax)
                continue;
            var records = new Acquisition(
                request.MemberId,
                fetch.MaxRecords - _records,
                completesBatches: fetch.ShareAcquireMode == 0,
                isFirstInResponse: _records == 0
            )
            {
                HeldElsewhere = _heldElsewhere,
            };
            var attempt = new ShareFetch(request.GroupId, records, bytesLeft, _wait.Watch(id));
            var claimed = context.Claim(bytesLeft);
            var result = await ShareTasks.RunAsync(done => partition.Shares.Acquire(attempt, done));
            context.Hold(-claimed);
            if (result.IsOk && records.Count > 0)
            {
                _acquired.Add((partition, attempt));
                partition.Shares.CutBatches(attempt);
                (_records, _bytes) = (_records + records.Count, _bytes + records.Bytes);
                _retainedBytes += attempt.RetainedBytes;
                context.Hold(attempt.RetainedBytes);
                continue;
            }

            attempt.Dispose();
            if (result.Error == ErrorCode.GroupIdNotFound)
                uninitialized.Add(partition);
            else if (!result.IsOk)
                Fail(id, result);
        }

        return uninitialized;
    }

    private Partition? Find(TopicIdPartition id, out ErrorCode error)
    {
        Partition? partition = null;
        if (!_services.Cluster.Image.TryGetTopic(id.TopicId, out var topic))
            error = ErrorCode.UnknownTopicId;
        else if (!_services.Authorizer.AllowsTopic(context, AclOperation.Read, topic.Name))
            error = ErrorCode.TopicAuthorizationFailed;
        else if ((uint)id.Partition >= (uint)topic.Partitions.Length)
            error = ErrorCode.UnknownTopicOrPartition;
        else
            error = dependencies.Partitions.TryGet(topic.GroupOf(id.Partition), out partition)
                ? ErrorCode.None
                : ErrorCode.NotLeaderOrFollower;
        return partition;
    }

    private void Fail(TopicIdPartition id, ShareResult result) =>
        (request.RowOf(id).FetchResult, _hasError) = (result, true);

    private void Undo()
    {
        _acquired.ForEach(static acquired => acquired.Partition.Shares.Undo(acquired.Fetch));
        context.Hold(-_retainedBytes);
        (_records, _bytes, _retainedBytes) = (0, 0, 0);
        Dispose();
    }
}
