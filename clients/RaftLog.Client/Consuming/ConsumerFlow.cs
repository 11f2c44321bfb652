using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;
using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>
/// The consumer's work between records: revokes and assigns partitions as the group directs, invokes callbacks, and
/// finds the next batch. As a result, callbacks never run concurrently with the application's read loop, and a
/// partition is revoked only while none of its records is being processed.
/// </summary>
internal sealed class ConsumerFlow : IAsyncDisposable
{
    private static readonly TimeSpan LastCommitTimeMax = TimeSpan.FromSeconds(10);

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

    /// <summary>
    /// The offsets of seeks that were made in manually assigned partitions before the first read. The consumer also
    /// locks this dictionary while it takes ownership of those partitions.
    /// </summary>
    private readonly Dictionary<TopicPartition, long> _earlySeeks = [];

    /// <summary>
    /// The manually assigned partitions that were paused before the first read. Guarded by <see cref="_earlySeeks"/>.
    /// </summary>
    private readonly HashSet<TopicPartition> _earlyPauses = [];

    /// <summary>Copy-on-write. Replaced only while holding <c>_pollLock</c>.</summary>
    private volatile IReadOnlyDictionary<TopicPartition, OwnedPartition> _owned =
        new Dictionary<TopicPartition, OwnedPartition>();
    private TargetAssignment? _reconciled;
    private ClusterView? _checkedView;

    /// <summary>
    /// Completes when the handlers of the revoked partitions have ended; null if no revocation is waiting for handlers.
    /// </summary>
    private Task? _draining;
    private Task? _timers;
    private int _readers;

    /// <summary>True once the consumer closes without waiting for its handlers.</summary>
    private volatile bool _isLeavingAtOnce;

    /// <summary>
    /// The rest of a batch that was cut at an undeserializable record. It comes before all other batches.
    /// </summary>
    private ReadyBatch? _remainder;

    /// <summary>True while the start offsets of some partitions are looked up in the background.</summary>
    private bool _awaitsStarts;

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
        Lag = new LagMonitor(client, this);
    }

    internal LagMonitor Lag { get; }

    /// <summary>Must be notified each time the application requests a record.</summary>
    internal PollTimer PollTimer { get; }

    /// <summary>True when <see cref="ReconcileAsync"/> has something to do.</summary>
    internal bool NeedsReconciliation =>
        !ReferenceEquals(_membership.Target, _reconciled) || _draining is { IsCompleted: true };

    internal IReadOnlyDictionary<TopicPartition, OwnedPartition> Owned => _owned;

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
        foreach (var partition in _owned.Values)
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
                    CheckTopicIds();
                    if (_awaitsStarts && _owned.Values.Any(IsReadyToAnnounce))
                        _reconciled = null;
                    await ApplyTargetIfChangedAsync(ct).ConfigureAwait(false);
                    if (_offsets.IsTransactional)
                        await RewindUncommittedAsync(ct).ConfigureAwait(false);
                    if (TryTakeRemainder(out var batch) || _fetcher.TryTake(out batch))
                        return batch;
                    if (due.IsCancellationRequested)
                        return default;
                    PrepareToFetch();
                    _fetcher.PartitionBytesMax = Queues?.FetchBytesMax ?? int.MaxValue;
                    await _fetcher.AdvanceAsync(_owned.Values, changed, ct, _shutdown.Token).ConfigureAwait(false);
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
            && (_fetcher.Successes > fetches || (_owned.Count == 0 && !NeedsReconciliation))
            && (
                !ofEveryPartition
                || _owned.Values.All(static p => p is { HasStart: true, IsFetchFailing: false, IsCommitInDoubt: false })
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
                    await ApplyTargetIfChangedAsync(ct).ConfigureAwait(false);
                }
                catch (RaftLogException e) when (e.IsRetriable && _settings.RetryIndefinitely)
                {
                    await BackOffAfterAsync(e, ct).ConfigureAwait(false);
                }
            } while (_reconciled is null);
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
        _disposal.HasBegun ? Task.CompletedTask : CommitAsync([.. _owned.Values], ct);

    /// <summary>
    /// Seeks in the given partitions, skipping those of other topics. If a partition number is given, seeks only in
    /// that partition.
    /// </summary>
    internal async Task SeekAsync(
        IReadOnlyCollection<OwnedPartition> partitions,
        string topic,
        int? only,
        Position position,
        CancellationToken ct
    )
    {
        var moved = partitions.Where(p => p.Id.Topic == topic).ToDictionary(static p => p.Id.Partition);
        var early = partitions.Count == 0 ? _settings.Partitions ?? [] : [];
        List<int> numbers = [.. moved.Keys, .. early.Where(p => p.Topic == topic).Select(static p => p.Partition)];
        if (only is not null)
            numbers.RemoveAll(number => number != only);
        if (numbers.Count == 0)
            return;
        var offsets = await OffsetLookup
            .FindAsync(_client, topic, position, ct, numbers, _settings.Limits.Isolation)
            .ConfigureAwait(false);
        lock (_earlySeeks)
        {
            foreach (var number in numbers.Where(offsets.ContainsKey))
            {
                var name = new TopicPartition(topic, number);
                var offset = offsets[number];
                if (!moved.TryGetValue(number, out var owned) && !_owned.TryGetValue(name, out owned))
                    _earlySeeks[name] = offset;
                else if (position.Offsets?.ContainsKey(number) == true)
                    owned.Seek(Queues?.SeekTarget(owned.FetchState, offset) ?? offset, isExact: true);
                else
                    owned.Seek(offset, isExact: false);
            }
        }

        Queues?.Refresh();
        _changed.Set();
    }

    internal void Pause(IEnumerable<TopicPartition> partitions, bool isPaused)
    {
        foreach (var partition in partitions)
        {
            lock (_earlySeeks)
            {
                if (_owned.TryGetValue(partition, out var owned))
                    owned.IsPaused = isPaused;
                else if (_settings.Partitions is not null)
                    _ = isPaused ? _earlyPauses.Add(partition) : _earlyPauses.Remove(partition);
            }
        }

        Queues?.Refresh();
        _changed.Set();
    }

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
            if (_membership.Target.IsLost)
                await HandleLostAsync(CancellationToken.None).ConfigureAwait(false);
            else
                await RevokeAsync([.. _owned.Values], CancellationToken.None).ConfigureAwait(false);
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
            await CommitLastAsync([.. _owned.Values]).ConfigureAwait(false);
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
        foreach (var partition in _owned.Values)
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
        foreach (var partition in _owned.Values)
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

    /// <summary>
    /// Triggers a revoke and re-assign of a recreated topic's partitions, so that they start at the new topic's
    /// offsets.
    /// </summary>
    private void CheckTopicIds()
    {
        var view = _client.Metadata.View;
        if (ReferenceEquals(view, _checkedView))
            return;
        _checkedView = view;
        if (_owned.Values.Any(IsRecreated))
            _reconciled = null;
    }

    /// <summary>
    /// Returns true if the partition was assigned by topic name and its topic has been recreated. A coordinator that
    /// assigns by topic id handles a recreated topic itself, by changing the target assignment.
    /// </summary>
    private bool IsRecreated(OwnedPartition partition) =>
        partition.Id.TopicId == Guid.Empty && _client.Metadata.View.IsRecreated(partition.Id.Topic, partition.TopicId);

    private ValueTask ApplyTargetIfChangedAsync(CancellationToken ct) =>
        NeedsReconciliation ? ApplyTargetAsync(_membership.BeginReconciliation(), ct) : ValueTask.CompletedTask;

    /// <summary>
    /// Applies a target assignment. Each step leaves consistent state, so the next call can resume after a failure or
    /// cancellation.
    /// </summary>
    private async ValueTask ApplyTargetAsync(TargetAssignment target, CancellationToken reader)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(reader, _closing.Token);
        var ct = linked.Token;
        (_reconciled, _draining) = (null, null);
        if (target.IsLost)
        {
            await HandleLostAsync(ct).ConfigureAwait(false);
        }
        else
        {
            OwnedPartition[] revoked =
            [
                .. _owned.Values.Where(p => p.IsRevoking || !target.Partitions.Contains(p.Id) || IsRecreated(p)),
            ];
            if (revoked.Length > 0 && TryDrain(revoked))
            {
                try
                {
                    await RevokeAsync(revoked, ct).ConfigureAwait(false);
                }
                finally
                {
                    ReportOwned(target); // other members are waiting for these partitions
                }
            }

            await AssignAsync(target, ct).ConfigureAwait(false);
        }

        ReportOwned(target);
        _reconciled = target;
    }

    /// <summary>
    /// Stops fetching records of the given partitions. Returns false while handlers are still processing their
    /// records. The consumer keeps reading the other partitions in the meantime.
    /// </summary>
    private bool TryDrain(OwnedPartition[] partitions)
    {
        foreach (var partition in partitions)
        {
            partition.IsRevoking = true;
            partition.FetchState.End();
        }

        if (DrainHandlers?.Invoke(partitions) is not { IsCompleted: false } draining)
            return true;
        _draining = draining;
        _ = draining.ContinueWith(
            _ => _changed.Set(),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        return false;
    }

    private void ReportOwned(TargetAssignment target) =>
        _membership.ReportOwned(target, [.. _owned.Values.Select(static p => p.Id)]);

    private async Task RevokeAsync(OwnedPartition[] partitions, CancellationToken ct)
    {
        if (partitions.Length == 0)
            return;
        foreach (var partition in partitions)
            partition.FetchState.End();
        if (DrainHandlers is { } drain)
            await drain(partitions).ConfigureAwait(false);
        try
        {
            await CallBackAsync(_settings.OnRevoked, partitions, ct).ConfigureAwait(false);
        }
        finally
        {
            // Commit even if the callback throws or is cancelled: the next owner is waiting and would reprocess these
            // records.
            if (_settings.AckMode != AckMode.Manual)
                await CommitLastAsync(partitions).ConfigureAwait(false);
            Remove(partitions);
            ConsumerLog.Revoked(_log, _settings.Group.GroupId, NamesOf(partitions));
        }
    }

    private async Task HandleLostAsync(CancellationToken ct)
    {
        OwnedPartition[] partitions = [.. _owned.Values];
        if (partitions.Length == 0)
            return;
        foreach (var partition in partitions)
            partition.FetchState.End();

        // An application that is stuck on a record gets no new partitions until it finishes.
        if (DrainHandlers is { } drain)
            await drain(partitions).WaitAsync(ct).ConfigureAwait(false);
        Remove(partitions);
        ConsumerLog.Lost(_log, _settings.Group.GroupId, NamesOf(partitions));
        await CallBackAsync(_settings.OnLost, partitions, ct).ConfigureAwait(false);
    }

    private async Task AssignAsync(TargetAssignment target, CancellationToken ct)
    {
        GroupPartition[] added = [.. target.Partitions.Where(p => !_owned.ContainsKey(p.Name))];
        if (added.Length > 0)
        {
            var started = await _offsets
                .StartAsync(added, _settings.FailOnMissingOffset, _settings.Limits.Isolation, ct)
                .ConfigureAwait(false);
            lock (_earlySeeks)
            {
                foreach (var partition in started)
                {
                    if (_earlySeeks.Remove(partition.Id.Name, out var offset))
                        partition.ResetTo(offset);
                    partition.IsPaused = _earlyPauses.Remove(partition.Id.Name);
                }

                _owned = _owned.Values.Concat(started).ToDictionary(static p => p.Id.Name);
            }
        }

        OwnedPartition[] unannounced = [.. _owned.Values.Where(IsReadyToAnnounce)];
        foreach (var partition in unannounced)
            partition.IsVisible = true;
        _awaitsStarts = _owned.Values.Any(static p => !p.IsVisible);
        if (unannounced.Length == 0)
            return;
        await CallBackAsync(_settings.OnAssigned, unannounced, ct).ConfigureAwait(false);
        if (_offsets.IsTransactional)
            await CommitStartsAsync(ct).ConfigureAwait(false);
        foreach (var partition in unannounced)
            partition.IsAnnounced = true;
        ConsumerLog.Assigned(_log, _settings.Group.GroupId, NamesOf(unannounced));
    }

    private bool IsReadyToAnnounce(OwnedPartition partition) =>
        partition is { IsAnnounced: false, IsRevoking: false } && (partition.HasStart || _settings.FailOnMissingOffset);

    private async ValueTask CallBackAsync(
        Func<PartitionsChange, CancellationToken, ValueTask>? callback,
        OwnedPartition[] partitions,
        CancellationToken ct
    )
    {
        var visible = Array.FindAll(partitions, static p => p.IsVisible);
        if (callback is null || visible.Length == 0)
            return;
        using var call = BeginCall();

        // A callback is the application's work, so ProcessingTimeMax applies.
        var wasWaiting = PollTimer.IsWaiting;
        PollTimer.SetWaiting(false);
        try
        {
            await callback(new PartitionsChange(this, visible), ct).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (ct is { CanBeCanceled: true, IsCancellationRequested: false })
        {
            // An application takes this exception for its own shutdown, and stops reading without an error.
            ConsumerLog.CallbackCancelled(_log, e, _settings.Group.GroupId);
            throw;
        }
        finally
        {
            PollTimer.SetWaiting(wasWaiting);
        }
    }

    private void Remove(OwnedPartition[] partitions)
    {
        foreach (var partition in partitions)
            partition.IsUnassigned = true;
        _owned = _owned.Values.Except(partitions).ToDictionary(static p => p.Id.Name);
    }

    private async Task AutoCommitAsync()
    {
        using var timer = new PeriodicTimer(_settings.CommitInterval, _client.Time);
        while (await timer.WaitForNextTickAsync(_shutdown.Token).ConfigureAwait(false))
            await CommitOrLogAsync([.. _owned.Values], _client.Options.CallTimeout, _shutdown.Token)
                .ConfigureAwait(false);
    }

    /// <summary>
    /// Makes the final commit before a revocation. The timeout keeps an unresponsive coordinator from blocking the next
    /// owner.
    /// </summary>
    private async Task CommitLastAsync(OwnedPartition[] partitions)
    {
        var timeMax = _client.Options.WithinCall(LastCommitTimeMax);
        using var limit = new CancellationTokenSource(timeMax, _client.Time);
        try
        {
            await CommitOrLogAsync(partitions, timeMax, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            ConsumerLog.LastCommitFailed(_log, _settings.Group.GroupId, NamesOf(partitions), timeMax);
        }
    }

    /// <summary>
    /// Commits and only logs a failure. The commit is retried later or the records are redelivered, so the application
    /// need not act.
    /// </summary>
    private async Task CommitOrLogAsync(
        IReadOnlyCollection<OwnedPartition> partitions,
        TimeSpan limit,
        CancellationToken ct
    )
    {
        try
        {
            await _offsets.CommitAsync(partitions, limit, ct).ConfigureAwait(false);
        }
        catch (RaftLogException e)
        {
            ConsumerLog.CommitFailed(_log, _settings.Group.GroupId, e.Message);
            _settings.Group.OnPartialFailure?.Invoke(e);
        }
    }

    private static string NamesOf(IEnumerable<OwnedPartition> partitions) =>
        string.Join(
            ", ",
            partitions.Select(static p => p.Id.Name).OrderBy(static p => p.Topic).ThenBy(static p => p.Partition)
        );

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
