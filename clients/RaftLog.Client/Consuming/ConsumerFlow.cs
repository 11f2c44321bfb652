using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;

namespace RaftLog.Client.Consuming;

/// <summary>
/// The consumer's work between records: updates its <see cref="ConsumerAssignment"/>, and finds the next batch. As a
/// result, callbacks never run concurrently with the application's read loop, and a partition is revoked only while
/// none of its records is being processed.
/// </summary>
internal sealed class ConsumerFlow : IAsyncDisposable
{
    private readonly ClientCore _client;
    private readonly ConsumerSettings _settings;
    private readonly ILogger _log;
    private readonly AsyncSignal _changed = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _shutdown = new();
    private readonly ConnectionSet _connections;
    private readonly IMembership _membership;
    private readonly GroupOffsets _offsets;
    private readonly ConsumerFetcher _fetcher;

    /// <summary>
    /// Held while the consumer works between records, and released while the application processes them.
    /// </summary>
    private readonly SemaphoreSlim _pollLock = new(1);
    private readonly ConsumerShutdown _disposal;
    private readonly ConsumerAssignment _assignment;
    private Task? _timers;
    private int _readers;

    /// <summary>True once the consumer closes without waiting for its handlers.</summary>
    private volatile bool _isLeavingAtOnce;

    /// <summary>
    /// The rest of a batch that was cut at an undeserializable record. It comes before all other batches.
    /// </summary>
    private ReadyBatch? _remainder;

    /// <summary>
    /// True from a failed read until the next read. The heartbeats fail for the same cause meanwhile. The next read
    /// does not report their error, because the cause may have been fixed.
    /// </summary>
    private bool _hasReadFailed;

    /// <param name="client">The client.</param>
    /// <param name="settings">The consumer settings.</param>
    /// <param name="unregister">Called when the consumer has closed.</param>
    internal ConsumerFlow(ClientCore client, ConsumerSettings settings, Action unregister)
    {
        (_client, _settings, _disposal, _log) = (
            client,
            settings,
            new ConsumerShutdown(unregister),
            ConsumerLog.Of(client)
        );
        PollTimer = new PollTimer(client.Time);
        var coordinator = new Coordinator(client, settings.Group.GroupId);
        _membership = settings.Partitions is { } partitions
            ? new FixedMembership(partitions)
            : new GroupMembership(client, settings.Group, coordinator, _changed, PollTimer);
        _offsets = new GroupOffsets(
            client,
            settings.Group,
            coordinator,
            _membership,
            new StartPositions(settings.StartAt)
        )
        {
            IsTransactional = settings.AckMode == AckMode.Transactional,
        };
        _connections = new ConnectionSet(client.Services);
        _fetcher = new ConsumerFetcher(client, _connections, settings, _closing.Token);
        _assignment = new ConsumerAssignment(this, client, _membership, _closing.Token);
        Lag = new LagMonitor(client, this);
    }

    internal LagMonitor Lag { get; }

    /// <summary>Must be notified each time the application requests a record.</summary>
    internal PollTimer PollTimer { get; }

    /// <summary>True when <see cref="ReconcileAsync"/> has something to do.</summary>
    internal bool NeedsReconciliation => _assignment.NeedsReconciliation;

    internal IReadOnlyDictionary<TopicPartition, OwnedPartition> Owned => _assignment.Owned;

    internal GroupOffsets Offsets => _offsets;

    internal ConsumerSettings Settings => _settings;

    internal RaftLogClientOptions ClientOptions => _client.Options;

    internal ILogger Log => _log;

    /// <summary>
    /// Waits until no record of the given partitions is in progress. Null for read loops, where requesting the next
    /// record implies that the previous record is finished.
    /// </summary>
    internal Func<IReadOnlyCollection<OwnedPartition>, Task>? DrainHandlers { get; set; }

    /// <summary>The queues of <c>RunAsync</c>; null for other reads.</summary>
    internal IRecordQueues? Queues { get; set; }

    /// <summary>Starts reading at the first unacknowledged record. Dispose the result when the read ends.</summary>
    /// <exception cref="InvalidOperationException">Another read is in progress.</exception>
    internal ReadScope BeginReading(bool inBatches = false)
    {
        Disposal.ThrowIf(_disposal.HasBegun, typeof(Consumer<,>));
        if (_offsets.IsTransactional && !inBatches)
            throw new InvalidOperationException(
                "This consumer's offsets are committed by transactions, which take them from batches. Call ReadBatchesAsync."
            );
        if (Interlocked.CompareExchange(ref _readers, 1, 0) != 0)
            throw new InvalidOperationException(
                "This consumer is already being read. To read in parallel, create another consumer in the same group."
            );
        foreach (var partition in Owned.Values)
        {
            // Keep the current PartitionFetchState, because an in-flight transaction commit may refer to it.
            if (_offsets.IsTransactional)
                partition.FetchState.Claims.RewindUnclaimed(isFetchLost: true);
            else
                partition.ResetTo(partition.FetchState.ProcessedOffset);
        }

        _timers ??= Task.WhenAll(
            _settings.AckMode == AckMode.Manual ? Task.CompletedTask : AutoCommitAsync(),
            Lag.RunAsync(_shutdown.Token)
        );
        return new ReadScope(this);
    }

    /// <summary>Handles pending group changes and returns the next batch of records.</summary>
    /// <param name="ct">Stops reading.</param>
    /// <param name="due">
    /// Once cancelled, the call returns the default value instead of waiting for a fetch. Call <see cref="Wake"/> after
    /// cancelling it.
    /// </param>
    /// <exception cref="RaftLogException">
    /// The group rejected this consumer, or reading kept failing for the whole call timeout.
    /// </exception>
    internal async ValueTask<ReadyBatch> NextAsync(CancellationToken ct, CancellationToken due = default)
    {
        // The callback's argument is not null: it is _changed, which is passed to UnsafeRegister.
        using var cancellation = ct.UnsafeRegister(static changed => ((AsyncSignal)changed!).Set(), _changed);
        await EnterPollAsync(ct).ConfigureAwait(false);
        try
        {
            while (true)
            {
                ct.ThrowIfCancellationRequested();
                Disposal.ThrowIf(_disposal.HasBegun, typeof(Consumer<,>));
                var changed = _changed.Next;
                try
                {
                    _membership.Resume(dropsFailure: _hasReadFailed);
                    _hasReadFailed = false;
                    _assignment.CheckPartitions();
                    await _assignment.ApplyTargetIfChangedAsync(ct).ConfigureAwait(false);
                    if (_offsets.IsTransactional)
                        await RewindUncommittedAsync(ct).ConfigureAwait(false);
                    if (TryTakeRemainder(out var batch) || _fetcher.TryTake(out batch))
                        return batch;
                    if (due.IsCancellationRequested)
                        return default;
                    PrepareToFetch();
                    _fetcher.PartitionBytesMax = Queues?.FetchBytesMax ?? int.MaxValue;
                    await _fetcher.AdvanceAsync(Owned.Values, changed, ct, _shutdown.Token).ConfigureAwait(false);
                }
                catch (RaftLogException e) when (e.IsRetriable && _settings.RetryIndefinitely)
                {
                    await BackOffAfterAsync(e, ct).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (_disposal.HasBegun && !ct.IsCancellationRequested)
        {
            throw Disposal.Of(typeof(Consumer<,>));
        }
        catch (RaftLogException)
        {
            _hasReadFailed = true;
            throw;
        }
        finally
        {
            ExitPoll();
        }
    }

    /// <summary>
    /// Returns true if the consumer has a position in the partition. Returns false for a lost partition that is still
    /// in <see cref="Owned"/> because the application is stuck on a record.
    /// </summary>
    internal bool HasPosition(OwnedPartition partition) =>
        partition is { IsVisible: true, HasStart: true, IsUnassigned: false } && !_membership.Target.IsLost;

    /// <summary>
    /// Returns true if queued records may still start. They may during a revocation, but not after a seek, or once
    /// another member may own the partition.
    /// </summary>
    internal bool MayProcess(PartitionFetchState fetchState) =>
        fetchState == fetchState.Partition.FetchState && !_membership.Target.IsLost && !_isLeavingAtOnce;

    /// <summary>Returns a thread-safe check of whether a failure that has just occurred is over.</summary>
    /// <param name="ofEveryPartition">True to also require that no partition's fetch or commit is failing.</param>
    internal Func<bool> WatchRecovery(bool ofEveryPartition = false)
    {
        var fetches = _fetcher.Successes;
        return () =>
            _membership.IsStable
            && (_fetcher.Successes > fetches || (Owned.Count == 0 && !NeedsReconciliation))
            && (
                !ofEveryPartition
                || Owned.Values.All(static p => p is { HasStart: true, IsFetchFailing: false, IsCommitInDoubt: false })
            );
    }

    /// <summary>Wakes the read loop so that it re-evaluates which partitions to fetch.</summary>
    internal void Wake() => _changed.Set();

    /// <summary>Takes the next batch if it is already fetched and follows the given batch in its partition.</summary>
    internal bool TryTakeMore(ref ReadyBatch batch) => _remainder is null && _fetcher.TryTakeMore(ref batch);

    /// <summary>
    /// Requeues the rest of the current batch, starting at an offset, as the next batch. Avoids another fetch.
    /// </summary>
    internal void PutBack(in ReadyBatch batch, long from) =>
        _remainder = batch with { Batch = batch.Batch with { From = from } };

    /// <summary>
    /// Applies assignment changes while the application is partway through a batch. The batch stays valid.
    /// </summary>
    internal async ValueTask ReconcileAsync(CancellationToken ct)
    {
        await EnterPollAsync(ct).ConfigureAwait(false);
        try
        {
            do
            {
                Disposal.ThrowIf(_disposal.HasBegun, typeof(Consumer<,>));
                try
                {
                    await _assignment.ApplyTargetIfChangedAsync(ct).ConfigureAwait(false);
                }
                catch (RaftLogException e) when (e.IsRetriable && _settings.RetryIndefinitely)
                {
                    await BackOffAfterAsync(e, ct).ConfigureAwait(false);
                }
            } while (!_assignment.HasReconciled);
        }
        finally
        {
            ExitPoll();
        }
    }

    /// <summary>Waits for an application task, applying assignment changes in the meantime.</summary>
    internal async ValueTask WaitAsync(Task task, CancellationToken ct)
    {
        while (!task.IsCompleted)
        {
            var changed = _changed.Next;
            if (NeedsReconciliation)
                await ReconcileAsync(ct).ConfigureAwait(false);
            await Task.WhenAny(task, changed).WaitAsync(ct).ConfigureAwait(false);
        }
    }

    internal Task CommitAsync(IReadOnlyCollection<OwnedPartition> partitions, CancellationToken ct) =>
        _offsets.CommitAsync(partitions, _client.Options.CallTimeout, ct, isRequested: true);

    /// <summary>
    /// Commits the start offsets of partitions without a committed offset, so that their next owner does not look up
    /// the log end again. On return, no consumer commit is in flight that could overwrite a transaction's offsets.
    /// </summary>
    internal Task CommitStartsAsync(CancellationToken ct) =>
        _disposal.HasBegun ? Task.CompletedTask : CommitAsync([.. Owned.Values], ct);

    /// <inheritdoc cref="ConsumerAssignment.SeekAsync"/>
    internal Task SeekAsync(
        IReadOnlyCollection<OwnedPartition> partitions,
        string topic,
        int? only,
        Position position,
        CancellationToken ct
    ) => _assignment.SeekAsync(partitions, topic, only, position, ct);

    internal void Pause(IEnumerable<TopicPartition> partitions, bool isPaused) =>
        _assignment.Pause(partitions, isPaused);

    /// <inheritdoc cref="ConsumerShutdown.BeginCall"/>
    internal IDisposable BeginCall() => _disposal.BeginCall();

    /// <summary>Revokes all partitions, commits the acknowledged offsets, and leaves the group.</summary>
    public ValueTask DisposeAsync() => new(_disposal.RunOnceAsync(RevokeAllAndCloseAsync));

    /// <summary>
    /// Commits the acknowledged offsets and leaves the group without waiting for records in progress.
    /// </summary>
    internal Task LeaveAsync() => _disposal.RunOnceAsync(LeaveAtOnceAsync);

    /// <summary>Stops without notifying the group, like a process crash.</summary>
    internal Task AbandonAsync() => _disposal.RunOnceAsync(AbandonAtOnceAsync);

    private async Task RevokeAllAndCloseAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        _changed.Set();
        await _pollLock.WaitAsync().ConfigureAwait(false);
        try
        {
            await _assignment.ReleaseAllAsync().ConfigureAwait(false);
        }
        finally
        {
            _pollLock.Release();
            await _membership.DisposeAsync().ConfigureAwait(false);
            await CloseAsync().ConfigureAwait(false);
        }
    }

    private async Task LeaveAtOnceAsync()
    {
        _isLeavingAtOnce = true;
        await _closing.CancelAsync().ConfigureAwait(false);
        _changed.Set();
        if (_settings.AckMode != AckMode.Manual)
            await _assignment.CommitLastAsync([.. Owned.Values]).ConfigureAwait(false);
        await _membership.DisposeAsync().ConfigureAwait(false);
        await CloseAsync().ConfigureAwait(false);
    }

    private async Task AbandonAtOnceAsync()
    {
        _isLeavingAtOnce = true;
        _changed.Set();
        if (_membership is GroupMembership membership)
            await membership.AbandonAsync().ConfigureAwait(false);
        await CloseAsync().ConfigureAwait(false);
    }

    private async Task CloseAsync()
    {
        await _shutdown.CancelAsync().ConfigureAwait(false);
        if (_timers is { } timers)
            await timers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _fetcher.CloseAsync().ConfigureAwait(false);
        _connections.Dispose();
        _offsets.Dispose();
        _closing.Dispose();
        _shutdown.Dispose();
    }

    private Task BackOffAfterAsync(RaftLogException failure, CancellationToken ct)
    {
        ConsumerLog.ReadFailed(_log, _settings.Group.GroupId, failure.Message);
        return Task.Delay(_client.Options.RetryBackoff, _client.Time, ct);
    }

    /// <summary>Called when all fetched records have been delivered.</summary>
    private void PrepareToFetch()
    {
        foreach (var partition in Owned.Values)
        {
            var fetchState = partition.FetchState;
            if (partition.IsRevoking)
                continue;
            if (_settings.FailOnMissingOffset && !partition.HasStart)
                throw new InvalidOffsetException(partition.Id.Name, offset: null);

            // Advance past trailing skipped offsets, such as transaction markers.
            if (fetchState.HasUnfinished || fetchState.IsCollected)
                continue;
            if (_offsets.IsTransactional)
                fetchState.MarkDelivered(fetchState.Cursor.Next);
            else
                fetchState.MarkProcessed(fetchState.Cursor.Next);
        }
    }

    private bool TryTakeRemainder(out ReadyBatch batch)
    {
        (batch, _remainder) = (_remainder.GetValueOrDefault(), null);
        if (batch.FetchState is null || !batch.IsCurrent)
            return false;
        if (!batch.FetchState.Partition.IsPaused)
            return true;
        batch.FetchState.Rewind(batch.Batch.From);
        return false;
    }

    private async ValueTask EnterPollAsync(CancellationToken ct)
    {
        await _pollLock.WaitAsync(ct).ConfigureAwait(false);
        PollTimer.SetWaiting(true);
    }

    private void ExitPoll()
    {
        PollTimer.SetWaiting(false);
        _pollLock.Release();
    }

    /// <summary>Rewinds to redeliver batches that are in no transaction or in an aborted transaction.</summary>
    private async ValueTask RewindUncommittedAsync(CancellationToken reader)
    {
        foreach (var partition in Owned.Values)
        {
            var fetchState = partition.FetchState;
            if (fetchState.Claims.IsOutcomeUnknown)
            {
                using var linked = CancellationTokenSource.CreateLinkedTokenSource(reader, _closing.Token);
                var committed = await _offsets.FetchAsync([partition.Id], linked.Token).ConfigureAwait(false);
                fetchState.Claims.Resolve(committed.GetValueOrDefault(partition.Id.Name)?.Offset ?? -1);
            }

            if (fetchState.Claims.RewindUnclaimed())
                ConsumerLog.ComesAgain(_log, _settings.Group.GroupId, partition.Id.Name, fetchState.Cursor.Next);
        }
    }

    private async Task AutoCommitAsync()
    {
        using var timer = new PeriodicTimer(_settings.CommitInterval, _client.Time);
        while (await timer.WaitForNextTickAsync(_shutdown.Token).ConfigureAwait(false))
            await _assignment
                .CommitOrLogAsync([.. Owned.Values], _client.Options.CallTimeout, _shutdown.Token)
                .ConfigureAwait(false);
    }

    private void EndReading()
    {
        _remainder = null;
        _fetcher.Reset();
        Volatile.Write(ref _readers, 0);
    }

    /// <summary>An active read. Another read may start after this one is disposed.</summary>
    internal readonly struct ReadScope(ConsumerFlow flow) : IDisposable
    {
        public void Dispose() => flow.EndReading();
    }
}
