using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>
/// Fetches a consumer's partitions from their leaders or preferred followers. Keeps one fetch in flight per broker
/// while the application processes the previous response. The set of partitions may change between calls. Not
/// thread-safe.
/// </summary>
internal sealed class ConsumerFetcher(
    ClientCore client,
    ConnectionSet connections,
    ConsumerSettings settings,
    CancellationToken closing
)
{
    /// <summary>
    /// The maximum fetch wait while a partition is left out because its queue is full. The wait is short,
    /// because the partition cannot be added to a fetch that is already in flight.
    /// </summary>
    private static readonly TimeSpan ShortWait = TimeSpan.FromMilliseconds(25);

    private readonly ILogger _log = ConsumerLog.Of(client);
    private readonly FetchSessions _sessions = new FetchSessions(client, connections).CloseOn(closing);
    private readonly List<Fetch<PartitionTarget>> _fetches = [];
    private readonly Queue<ReadyBatch> _ready = new();
    private readonly List<PartitionFetchState> _blocked = [];
    private readonly List<FetchedBatch> _batches = [];
    private readonly Dictionary<OwnedPartition, Task<Dictionary<int, long>>> _startOffsetLookups = [];
    private PooledResponse<FetchResponse>? _response;
    private Task? _metadataRefresh;
    private RetryDeadline? _retryDeadline;
    private bool _hasHealthyPartition;

    /// <summary>
    /// The time of the first fetch failure after the last successful fetch. An outage can span several periods of
    /// <see cref="_retryDeadline"/>.
    /// </summary>
    private long? _failingSince;

    private long _successes;

    /// <summary>The number of partitions that were fetched without an error. Thread-safe.</summary>
    internal long Successes => Volatile.Read(ref _successes);

    /// <summary>Lowers the configured bytes per partition, to what the partitions' queues can accept.</summary>
    internal int PartitionBytesMax { get; set; } = int.MaxValue;

    /// <summary>Takes the next fetched batch that is still deliverable.</summary>
    internal bool TryTake(out ReadyBatch batch)
    {
        while (_ready.TryDequeue(out batch))
        {
            if (!batch.IsCurrent)
                continue;
            if (!batch.FetchState.Partition.IsPaused)
                return true;

            // Refetch the batch after the partition is resumed.
            batch.FetchState.Rewind(batch.Batch.From);
        }

        return false;
    }

    /// <summary>Takes the next batch if it follows the given batch in its partition.</summary>
    internal bool TryTakeMore(ref ReadyBatch batch)
    {
        if (!_ready.TryPeek(out var next) || !ReferenceEquals(next.Cursor, batch.Cursor) || !next.IsCurrent)
            return false;
        batch = _ready.Dequeue();
        return true;
    }

    /// <summary>
    /// Starts fetches and waits for a response or another event. Call it when no fetched batch is left.
    /// </summary>
    /// <param name="partitions">The owned partitions.</param>
    /// <param name="changed">Ends the wait when there is something else to do.</param>
    /// <param name="reader">Cancels work that only this call needs.</param>
    /// <param name="ct">Cancels background work that outlives this call.</param>
    /// <exception cref="RaftLogException">
    /// All fetches failed for the whole call timeout, or a partition has a non-retriable error.
    /// </exception>
    internal async Task AdvanceAsync(
        IEnumerable<OwnedPartition> partitions,
        Task changed,
        CancellationToken reader,
        CancellationToken ct
    )
    {
        Release();
        StartFetches(partitions, ct);
        var tasks = new List<Task>(_fetches.Count + 2) { changed };
        if (_metadataRefresh is not null)
            tasks.Add(_metadataRefresh);
        foreach (var fetch in _fetches)
            tasks.Add(fetch.Response);
        tasks.AddRange(_startOffsetLookups.Values);
        await Task.WhenAny(tasks).ConfigureAwait(false);
        await ApplyStartOffsetsAsync().ConfigureAwait(false);
        if (_metadataRefresh is { IsCompleted: true })
            await EndMetadataRefreshAsync().ConfigureAwait(false);
        if (!TryGetFinished(out var finished))
            return;

        _response = await finished.TryGetAsync().ConfigureAwait(false);
        if (_response is null || _response.Body.ErrorCode != ErrorCode.None)
        {
            // Problem is not null when the fetch has no response.
            var problem = _response is null
                ? finished.Problem!
                : new Problem(_response.Body.ErrorCode, finished.Leader.ToString());
            foreach (var target in finished.Cursors)
                Block(target.FetchState, problem, ct);
            return;
        }

        await HandleResponseAsync(finished, reader, ct).ConfigureAwait(false);
        StartFetches(partitions, ct);
    }

    /// <summary>Discards all fetched data and in-flight fetches.</summary>
    internal void Reset()
    {
        foreach (var fetch in _fetches)
            fetch.Abandon();
        _fetches.Clear();
        _ready.Clear();
        Release();
    }

    private void Release()
    {
        _response?.Dispose();
        _response = null;
    }

    /// <inheritdoc cref="FetchSessions.CloseAsync"/>
    internal Task CloseAsync() => _sessions.CloseAsync();

    private void StartFetches(IEnumerable<OwnedPartition> partitions, CancellationToken ct)
    {
        var idle = new Dictionary<BrokerAddress, List<PartitionTarget>>();
        var limits = settings.Limits with
        {
            PartitionBytesMax = Math.Min(settings.Limits.PartitionBytesMax, PartitionBytesMax),
        };
        List<OwnedPartition>? unstarted = null;
        foreach (var partition in partitions)
        {
            var fetchState = partition.FetchState;
            if (!partition.HasStart && !partition.IsRevoking && !_startOffsetLookups.ContainsKey(partition))
                (unstarted ??= []).Add(partition);
            if (
                partition.IsPaused
                || partition.IsRevoking
                || !partition.IsAnnounced
                || fetchState.IsBlocked
                || fetchState.IsDeferred
                || fetchState.IsFull
                || fetchState.Cursor.IsFetching
            )
                continue;
            if (fetchState.IsQueueFull)
            {
                if (limits.WaitMax > ShortWait)
                    limits = limits with { WaitMax = ShortWait };
                continue;
            }

            if (!_sessions.TryGetSource(client.Metadata.View, partition.Id.Name, out var leader))
            {
                Block(
                    fetchState,
                    new Problem(ErrorCode.LeaderNotAvailable, null, $"{partition.Id.Name} has no leader."),
                    ct
                );
                continue;
            }

            if (!idle.TryGetValue(leader, out var targets))
                idle[leader] = targets = [];
            targets.Add(new PartitionTarget(fetchState, fetchState.Cursor));
        }

        if (unstarted is not null)
            LookUpStarts(unstarted, ct);
        foreach (var (leader, targets) in idle)
        {
            if (_fetches.Exists(f => f.Leader == leader))
                continue;
            PartitionTarget[] all = [.. targets.OrderBy(static p => p.Cursor.Rotation.Order)];
            foreach (var (_, cursor) in all)
                cursor.IsFetching = true;
            _fetches.Add(_sessions.Start(leader, all, PositionOf, limits, ct));
        }
    }

    private FetchPosition PositionOf(PartitionTarget target)
    {
        var (partition, offset) = (target.FetchState.Partition, target.Cursor.Next);
        var epoch = partition.Epochs.Before(offset);

        // A broker cannot validate an epoch that is later than its own.
        var isKnown = epoch <= client.Metadata.View.Find(partition.Id.Name)?.LeaderEpoch;
        return new FetchPosition(partition.Id.Name, partition.TopicId, offset, isKnown ? epoch : LeaderEpochs.Unknown);
    }

    /// <summary>
    /// Starts one lookup per topic and leader. A leaderless partition gets a separate lookup, so that it does not delay
    /// the others.
    /// </summary>
    private void LookUpStarts(List<OwnedPartition> partitions, CancellationToken ct)
    {
        var view = client.Metadata.View;
        foreach (
            var group in partitions.GroupBy(p =>
                (p.Id.Topic, p.StartAt, Leaderless: view.TryGetLeader(p.Id.Name, out var leader) ? null : p, leader)
            )
        )
        {
            var lookup = OffsetLookup.FindAsync(
                client,
                group.Key.Topic,
                group.Key.StartAt,
                ct,
                [.. group.Select(static p => p.Id.Partition)],
                settings.Limits.Isolation
            );
            foreach (var partition in group)
                _startOffsetLookups[partition] = lookup;
        }
    }

    /// <summary>Applies the start offsets found so far. A failed lookup is restarted with the next fetches.</summary>
    private async ValueTask ApplyStartOffsetsAsync()
    {
        foreach (var (partition, lookup) in _startOffsetLookups)
        {
            if (!lookup.IsCompleted)
                continue;
            _startOffsetLookups.Remove(partition);
            try
            {
                var starts = await lookup.ConfigureAwait(false);
                if (partition.FetchState is { IsEnded: false, ProcessedOffset: OwnedPartition.UnknownOffset })
                    partition.ResetTo(starts[partition.Id.Partition]);
            }
            catch (RaftLogException e) when (partition.IsUnassigned || (e.IsRetriable && _successes > 0))
            {
                if (!partition.IsUnassigned)
                    ReportUnavailable(e);
            }
        }
    }

    private bool TryGetFinished([NotNullWhen(true)] out Fetch<PartitionTarget>? finished)
    {
        finished = _fetches.Find(static f => f.Response.IsCompleted);
        if (finished is null)
            return false;
        _fetches.Remove(finished);
        foreach (var (_, cursor) in finished.Cursors)
            cursor.IsFetching = false;
        return true;
    }

    private async Task HandleResponseAsync(Fetch<PartitionTarget> fetch, CancellationToken reader, CancellationToken ct)
    {
        foreach (var (index, row) in fetch.Rows)
        {
            var target = fetch.Cursors[index];
            if (target.FetchState.IsEnded || !ReferenceEquals(target.FetchState.Cursor, target.Cursor))
                continue;
            var code = Problem.ByName(row.ErrorCode);
            if (code == ErrorCode.None && row.DivergingEpoch is { EndOffset: >= 0 } diverging)
            {
                HandleTruncation(target, diverging.Epoch, diverging.EndOffset);
                continue;
            }

            var problem =
                code == ErrorCode.None
                    ? HandlePartition(target, row, fetch.Leader)
                    : new Problem(
                        code,
                        fetch.Leader.ToString(),
                        $"{target.FetchState.Partition.Id.Name} at offset {target.Cursor.Next}: {code.DefaultMessage()}"
                    );
            if (problem is null)
            {
                (_hasHealthyPartition, target.FetchState.Partition.IsFetchFailing) = (true, false);
                Volatile.Write(ref _successes, _successes + 1);
            }
            else if (
                problem.Code != ErrorCode.OffsetOutOfRange
                || !await TryResetOffsetAsync(target, reader).ConfigureAwait(false)
            )
            {
                Block(target.FetchState, problem, ct);
            }
        }

        if (_blocked.Count == 0)
            _retryDeadline = null;
    }

    private Problem? HandlePartition(
        in PartitionTarget target,
        FetchResponse.PartitionData response,
        BrokerAddress leader
    )
    {
        target.FetchState.Partition.EndOffset =
            settings.Limits.Isolation == Isolation.ReadCommitted ? response.LastStableOffset : response.HighWatermark;
        _failingSince = null;
        _batches.Clear();
        var problem = target.Cursor.ReadBatches(response, _batches, leader);
        foreach (var batch in _batches)
            _ready.Enqueue(new ReadyBatch(target.FetchState, target.Cursor, batch));
        return problem;
    }

    /// <summary>
    /// Returns to the first offset that the leader may have lost, as in an unclean election. New records reuse those
    /// offsets, and would otherwise be skipped.
    /// </summary>
    private void HandleTruncation(in PartitionTarget target, int epoch, long endOffset)
    {
        var partition = target.FetchState.Partition;
        var divergence = partition.Epochs.FindDivergence(epoch, endOffset);
        if (divergence >= target.Cursor.Next)
        {
            // The leader lacks the committed epoch, but nothing shows that it has lost a record.
            partition.Epochs.Clear();
            return;
        }

        if (settings.FailOnOffsetOutOfRange)
            throw new InvalidOffsetException(partition.Id.Name, target.Cursor.Next);
        ConsumerLog.LogTruncated(_log, settings.Group.GroupId, partition.Id.Name, divergence, target.Cursor.Next);
        if (partition.Committed > divergence)
            partition.Committed = OwnedPartition.UnknownOffset;
        partition.ResetTo(Math.Min(divergence, target.FetchState.ProcessedOffset));
    }

    /// <summary>
    /// Resets an out-of-range offset: to the log start offset after retention, or to StartAt after truncation. Returns
    /// false if the offset is in range after all, because a new leader had not caught up.
    /// </summary>
    private async Task<bool> TryResetOffsetAsync(PartitionTarget target, CancellationToken reader)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(reader, closing);
        var ct = linked.Token;
        var partition = target.FetchState.Partition;
        var at = target.Cursor.Next;
        var start = await FindAsync(Position.Earliest).ConfigureAwait(false);
        if (at >= start)
        {
            var end = await FindAsync(Position.End).ConfigureAwait(false);
            if (at <= end)
            {
                // Apache Kafka returns the same error for an epoch that it does not know.
                partition.Epochs.Clear();
                return false;
            }

            // Commits of given offsets never go below the committed offset, so they could not replace an invalid one.
            if (partition.Committed > end)
                partition.Committed = OwnedPartition.UnknownOffset;
            start = await FindAsync(settings.StartAt, settings.Limits.Isolation).ConfigureAwait(false);
        }

        // The application may have called seek in the meantime.
        if (target.FetchState.IsEnded)
            return true;
        if (settings.FailOnOffsetOutOfRange)
            throw new InvalidOffsetException(partition.Id.Name, at);
        ConsumerLog.OffsetGone(_log, settings.Group.GroupId, partition.Id.Name, at, start);

        // Queued records are still processed, although retention has deleted them.
        if (start > at && target.FetchState.HasUnfinished)
            target.FetchState.Rewind(start);
        else
            partition.ResetTo(start);
        return true;

        async Task<long> FindAsync(Position position, Isolation isolation = Isolation.ReadUncommitted) =>
            (
                await OffsetLookup
                    .FindAsync(client, partition.Id.Topic, position, ct, [partition.Id.Partition], isolation)
                    .ConfigureAwait(false)
            )[partition.Id.Partition];
    }

    /// <summary>Suspends fetching of a partition until the metadata is refreshed.</summary>
    private void Block(PartitionFetchState fetchState, Problem problem, CancellationToken ct)
    {
        _retryDeadline ??= client.NewCallDeadline($"Reading as group {settings.Group.GroupId}");
        if (!problem.MayBeTransient && problem.Code != ErrorCode.OffsetOutOfRange)
            throw _retryDeadline.Failure(problem);
        _failingSince ??= client.Time.GetTimestamp();
        fetchState.IsBlocked = fetchState.Partition.IsFetchFailing = true;
        _blocked.Add(fetchState);
        _metadataRefresh ??= RefreshMetadataAsync(_retryDeadline, problem, ct);
    }

    private async Task RefreshMetadataAsync(RetryDeadline retryDeadline, Problem problem, CancellationToken ct)
    {
        await retryDeadline.BackOffAsync(problem, ct).ConfigureAwait(false);
        await client.Metadata.RefreshAsync().WaitAsync(ct).ConfigureAwait(false);
    }

    private async Task EndMetadataRefreshAsync()
    {
        var refresh = _metadataRefresh!; // _metadataRefresh is not null: the caller has checked it.
        _metadataRefresh = null;
        foreach (var fetchState in _blocked)
            fetchState.IsBlocked = false;
        _blocked.Clear();
        try
        {
            await refresh.ConfigureAwait(false);
        }
        catch (RaftLogException e)
        {
            _retryDeadline = null;
            var elapsed = _failingSince is { } since ? client.Time.GetElapsedTime(since) : e.Elapsed;
            if (!_hasHealthyPartition)
                throw new RaftLogException(e.Operation, e.Problem, elapsed);
            _hasHealthyPartition = false;
            ReportUnavailable(e);
        }
    }

    private void ReportUnavailable(RaftLogException failure)
    {
        ConsumerLog.PartitionsUnavailable(_log, settings.Group.GroupId, failure.Message);
        settings.Group.OnPartialFailure?.Invoke(failure);
    }

    private readonly record struct PartitionTarget(PartitionFetchState FetchState, PartitionCursor Cursor);
}
