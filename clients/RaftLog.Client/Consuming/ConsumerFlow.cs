using Microsoft.Extensions.Logging;
using RaftLog.Client.Connections;
using RaftLog.Client.Metadata;
using RaftLog.Client.Reading;
using RaftLog.Client.Telemetry;

namespace RaftLog.Client.Consuming;

/// <summary>
/// The consumer's work between records: revokes and assigns partitions as the group directs, invokes callbacks, and finds the next batch. As a
/// result, callbacks never run concurrently with the application's read loop, and a partition is revoked only while none of its records is being
/// processed.
/// </summary>
internal sealed class ConsumerFlow : IAsyncDisposable
{
    private static readonly TimeSpan LastCommitTimeMax = TimeSpan.FromSeconds(10);

    private readonly RaftLogClient _client;
    private readonly ConsumerSettings _settings;
    private readonly ILogger _log;
    private readonly AsyncSignal _news = new();
    private readonly CancellationTokenSource _closing = new();
    private readonly CancellationTokenSource _end = new();
    private readonly ConnectionSet _connections;
    private readonly IMembership _membership;
    private readonly GroupOffsets _offsets;
    private readonly ConsumerFetcher _fetcher;

    /// <summary>Held while the consumer works between records, and released while the application processes them.</summary>
    private readonly SemaphoreSlim _inside = new(1);
    private readonly ConsumerShutdown _ending;

    /// <summary>Seeks in manually assigned partitions before the first read. Also the lock under which those partitions become owned.</summary>
    private readonly Dictionary<TopicPartition, long> _earlySeeks = [];

    /// <summary>Copy-on-write. Replaced only while holding <c>_inside</c>.</summary>
    private volatile IReadOnlyDictionary<TopicPartition, OwnedPartition> _owned = new Dictionary<TopicPartition, OwnedPartition>();
    private GroupTarget? _reached;
    private ClusterView? _checkedView;

    /// <summary>Completes when the handlers of the revoked partitions have ended; null if no revocation waits for any.</summary>
    private Task? _settling;
    private Task? _timers;
    private int _readers;

    /// <summary>The rest of a batch that was cut at an undeserializable record. It comes before all other batches.</summary>
    private ReadyBatch? _rest;

    /// <summary>True while the start offsets of some partitions are looked up in the background.</summary>
    private bool _awaitsStarts;

    /// <param name="client">The client.</param>
    /// <param name="settings">The consumer settings.</param>
    /// <param name="forget">Called when the consumer has closed.</param>
    internal ConsumerFlow(RaftLogClient client, ConsumerSettings settings, Action forget)
    {
        (_client, _settings, _ending, _log) = (client, settings, new ConsumerShutdown(forget), ConsumerLog.Of(client));
        PollTimer = new PollTimer(client.Options.TimeProvider);
        var coordinator = new Coordinator(client, settings.Group.GroupId);
        _membership = settings.Partitions is { } partitions
            ? new FixedMembership(partitions)
            : new GroupMembership(client, settings.Group, coordinator, _news, PollTimer);
        _offsets = new GroupOffsets(client, settings.Group, coordinator, _membership) { IsTransactional = settings.AckMode == AckMode.Transactional };
        _connections = new ConnectionSet(client.Services);
        _fetcher = new ConsumerFetcher(client, _connections, settings, _closing.Token);
        Lag = new LagMonitor(client, this);
    }

    internal LagMonitor Lag { get; }

    /// <summary>Must be notified each time the application requests a record.</summary>
    internal PollTimer PollTimer { get; }

    /// <summary>True when <see cref="TendAsync"/> has something to do.</summary>
    internal bool HasNews => !ReferenceEquals(_membership.Target, _reached) || _settling is { IsCompleted: true };

    internal IReadOnlyDictionary<TopicPartition, OwnedPartition> Owned => _owned;

    internal GroupOffsets Offsets => _offsets;

    internal ConsumerSettings Settings => _settings;

    internal ILogger Log => _log;

    /// <summary>
    /// Waits until no record of the given partitions is in progress. Null for read loops, where requesting the next record implies that.
    /// </summary>
    internal Func<IReadOnlyCollection<OwnedPartition>, Task>? Settle { get; set; }

    /// <summary>Called after partitions were resumed; null unless handlers run.</summary>
    internal Action? OnResumed { get; set; }

    /// <summary>Starts reading at the first unacknowledged record. Dispose the result when the read ends.</summary>
    /// <exception cref="InvalidOperationException">Another read is in progress.</exception>
    internal Reading Begin(bool inBatches = false)
    {
        Disposal.ThrowIf(_ending.HasBegun, typeof(Consumer<,>));
        if (_offsets.IsTransactional && !inBatches)
            throw new InvalidOperationException("This consumer's offsets are committed by transactions, which take them from batches. Call ReadBatchesAsync.");
        if (Interlocked.CompareExchange(ref _readers, 1, 0) != 0)
            throw new InvalidOperationException("This consumer is already being read. To read in parallel, create another consumer in the same group.");
        foreach (var partition in _owned.Values)
        {
            // Keep the current Passage, because an in-flight transaction commit may refer to it.
            if (_offsets.IsTransactional) partition.FetchState.Claims.TakeBack(isFetchLost: true);
            else partition.MoveTo(partition.FetchState.Proven);
        }

        _timers ??= Task.WhenAll(_settings.AckMode == AckMode.Manual ? Task.CompletedTask : CommitNowAndThenAsync(), Lag.RunAsync(_end.Token));
        return new Reading(this);
    }

    /// <summary>Handles pending group changes and returns the next batch of records.</summary>
    /// <param name="ct">Stops reading.</param>
    /// <param name="due">
    /// Once cancelled, the call returns the default value instead of waiting for a fetch. Call <see cref="Wake"/> after cancelling it.
    /// </param>
    /// <exception cref="RaftLogException">The group rejected this consumer, or reading kept failing for the whole call timeout.</exception>
    internal async ValueTask<ReadyBatch> NextAsync(CancellationToken ct, CancellationToken due = default)
    {
        using var cancellation = ct.UnsafeRegister(static news => ((AsyncSignal)news!).Set(), _news); // the state argument
        await EnterAsync(ct).ConfigureAwait(false);
        try
        {
            while (true)
            {
                ct.ThrowIfCancellationRequested();
                Disposal.ThrowIf(_ending.HasBegun, typeof(Consumer<,>));
                var news = _news.Next;
                try
                {
                    _membership.Resume();
                    CheckTopicIds();
                    if (_awaitsStarts && _owned.Values.Any(IsReadyToAnnounce)) _reached = null;
                    await ReachTargetAsync(ct).ConfigureAwait(false);
                    if (_offsets.IsTransactional) await TakeBackAsync(ct).ConfigureAwait(false);
                    if (TryTakeRest(out var batch) || _fetcher.TryTake(out batch)) return batch;
                    if (due.IsCancellationRequested) return default;
                    PrepareToFetch();
                    await _fetcher.AdvanceAsync(_owned.Values, news, ct, _end.Token).ConfigureAwait(false);
                }
                catch (RaftLogException e) when (e.IsRetriable && _settings.RetryIndefinitely)
                {
                    await PauseAfterAsync(e, ct).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (_ending.HasBegun && !ct.IsCancellationRequested)
        {
            throw Disposal.Of(typeof(Consumer<,>));
        }
        finally
        {
            Leave();
        }
    }

    /// <summary>Also false for a lost partition that is still in <see cref="Owned"/> because the application is stuck on a record.</summary>
    internal bool HasPosition(OwnedPartition partition) => partition is { IsVisible: true, HasStart: true, IsGone: false } && !_membership.Target.IsLost;

    /// <summary>Wakes the read loop so that it re-evaluates which partitions to fetch.</summary>
    internal void Wake() => _news.Set();

    /// <summary>Takes the next batch if it is already fetched and follows the given batch in its partition.</summary>
    internal bool TryTakeMore(ref ReadyBatch batch) => _rest is null && _fetcher.TryTakeMore(ref batch);

    /// <summary>Requeues the rest of the current batch, starting at an offset, as the next batch. Avoids another fetch.</summary>
    internal void PutBack(in ReadyBatch batch, long from) => _rest = batch with { Batch = batch.Batch with { From = from } };

    /// <summary>Applies assignment changes while the application is partway through a batch. The batch stays valid.</summary>
    internal async ValueTask TendAsync(CancellationToken ct)
    {
        await EnterAsync(ct).ConfigureAwait(false);
        try
        {
            do
            {
                Disposal.ThrowIf(_ending.HasBegun, typeof(Consumer<,>));
                try
                {
                    await ReachTargetAsync(ct).ConfigureAwait(false);
                }
                catch (RaftLogException e) when (e.IsRetriable && _settings.RetryIndefinitely)
                {
                    await PauseAfterAsync(e, ct).ConfigureAwait(false);
                }
            }
            while (_reached is null);
        }
        finally
        {
            Leave();
        }
    }

    /// <summary>Waits for an application task, applying assignment changes in the meantime.</summary>
    internal async ValueTask WaitAsync(Task something, CancellationToken ct)
    {
        while (!something.IsCompleted)
        {
            var news = _news.Next;
            if (HasNews) await TendAsync(ct).ConfigureAwait(false);
            await Task.WhenAny(something, news).WaitAsync(ct).ConfigureAwait(false);
        }
    }

    internal Task CommitAsync(IReadOnlyCollection<OwnedPartition> partitions, CancellationToken ct) =>
        _offsets.CommitAsync(partitions, _client.Options.CallTimeout, ct, isRequested: true);

    /// <summary>
    /// Commits the start offsets of partitions without a committed offset, so that their next owner does not look up the log end again. On return, no
    /// consumer commit is in flight that could overwrite a transaction's offsets.
    /// </summary>
    internal Task CommitStartsAsync(CancellationToken ct) => _ending.HasBegun ? Task.CompletedTask : CommitAsync([.. _owned.Values], ct);

    /// <summary>Seeks in those given partitions that belong to a topic, optionally restricted to one partition number.</summary>
    internal async Task SeekAsync(IReadOnlyCollection<OwnedPartition> partitions, string topic, int? only, Position position, CancellationToken ct)
    {
        var moved = partitions.Where(p => p.Id.Topic == topic).ToDictionary(static p => p.Id.Partition);
        var early = partitions.Count == 0 ? _settings.Partitions ?? [] : [];
        List<int> numbers = [.. moved.Keys, .. early.Where(p => p.Topic == topic).Select(static p => p.Partition)];
        if (only is not null) numbers.RemoveAll(number => number != only);
        if (numbers.Count == 0) return;
        var offsets = await OffsetLookup.FindAsync(_client, topic, position, ct, numbers, _settings.Limits.Isolation).ConfigureAwait(false);
        lock (_earlySeeks)
        {
            foreach (var number in numbers.Where(offsets.ContainsKey))
            {
                var name = new TopicPartition(topic, number);
                if (moved.TryGetValue(number, out var owned) || _owned.TryGetValue(name, out owned)) owned.Seek(offsets[number], position.Offsets?.ContainsKey(number) == true);
                else _earlySeeks[name] = offsets[number];
            }
        }

        _news.Set();
    }

    internal void Pause(IEnumerable<TopicPartition> partitions, bool isPaused)
    {
        foreach (var partition in partitions)
        {
            if (_owned.TryGetValue(partition, out var owned)) owned.IsPaused = isPaused;
        }

        if (!isPaused) OnResumed?.Invoke();
        _news.Set();
    }

    /// <inheritdoc cref="ConsumerShutdown.BeginCall"/>
    internal IDisposable BeginCall() => _ending.BeginCall();

    /// <summary>Revokes all partitions, commits the acknowledged offsets, and leaves the group.</summary>
    public ValueTask DisposeAsync() => new(_ending.ComeAsync(GiveUpAllAsync));

    /// <summary>Commits the acknowledged offsets and leaves the group without waiting for records in progress.</summary>
    internal Task LeaveAsync() => _ending.ComeAsync(LeaveAtOnceAsync);

    /// <summary>Stops without notifying the group, like a process crash.</summary>
    internal Task AbandonAsync() => _ending.ComeAsync(AbandonAtOnceAsync);

    private async Task GiveUpAllAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        _news.Set();
        await _inside.WaitAsync().ConfigureAwait(false);
        try
        {
            if (!_membership.Target.IsLost) await GiveUpAsync([.. _owned.Values], CancellationToken.None).ConfigureAwait(false);
        }
        finally
        {
            _inside.Release();
            await _membership.DisposeAsync().ConfigureAwait(false);
            await CloseAsync().ConfigureAwait(false);
        }
    }

    private async Task LeaveAtOnceAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        _news.Set();
        if (_settings.AckMode != AckMode.Manual) await CommitLastAsync([.. _owned.Values]).ConfigureAwait(false);
        await _membership.DisposeAsync().ConfigureAwait(false);
        await CloseAsync().ConfigureAwait(false);
    }

    private async Task AbandonAtOnceAsync()
    {
        _news.Set();
        if (_membership is GroupMembership membership) await membership.AbandonAsync().ConfigureAwait(false);
        await CloseAsync().ConfigureAwait(false);
    }

    private async Task CloseAsync()
    {
        await _end.CancelAsync().ConfigureAwait(false);
        if (_timers is { } timers) await timers.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await _fetcher.CloseAsync().ConfigureAwait(false);
        _connections.Dispose();
        _offsets.Dispose();
        _closing.Dispose();
        _end.Dispose();
    }

    private Task PauseAfterAsync(RaftLogException failure, CancellationToken ct)
    {
        ConsumerLog.ReadFailed(_log, _settings.Group.GroupId, failure.Message);
        return Task.Delay(_client.Options.RetryBackoff, _client.Options.TimeProvider, ct);
    }

    /// <summary>Called when all fetched records have been delivered.</summary>
    private void PrepareToFetch()
    {
        foreach (var partition in _owned.Values)
        {
            var fetchState = partition.FetchState;
            if (partition.IsRevoking) continue;
            if (_settings.FailOnMissingOffset && !partition.HasStart) throw new InvalidOffsetException(partition.Id.Name, offset: null);

            // Advance past trailing skipped offsets, such as transaction markers.
            if (fetchState.HasUnfinished || fetchState.IsCollected) continue;
            if (_offsets.IsTransactional) fetchState.Deliver(fetchState.Cursor.Next);
            else fetchState.Prove(fetchState.Cursor.Next);
        }
    }

    private bool TryTakeRest(out ReadyBatch batch)
    {
        (batch, _rest) = (_rest.GetValueOrDefault(), null);
        if (batch.FetchState is null || !batch.IsWanted) return false;
        if (!batch.FetchState.Partition.IsPaused) return true;
        batch.FetchState.Rewind(batch.Batch.From);
        return false;
    }

    private async ValueTask EnterAsync(CancellationToken ct)
    {
        await _inside.WaitAsync(ct).ConfigureAwait(false);
        PollTimer.SetWaiting(true);
    }

    private void Leave()
    {
        PollTimer.SetWaiting(false);
        _inside.Release();
    }

    /// <summary>Rewinds to redeliver batches that are in no transaction or in an aborted transaction.</summary>
    private async ValueTask TakeBackAsync(CancellationToken reader)
    {
        foreach (var partition in _owned.Values)
        {
            var fetchState = partition.FetchState;
            if (fetchState.Claims.IsInDoubt)
            {
                using var either = CancellationTokenSource.CreateLinkedTokenSource(reader, _closing.Token);
                var committed = await _offsets.FetchAsync([partition.Id], either.Token).ConfigureAwait(false);
                fetchState.Claims.Resolve(committed.GetValueOrDefault(partition.Id.Name, -1));
            }

            if (fetchState.Claims.TakeBack()) ConsumerLog.ComesAgain(_log, _settings.Group.GroupId, partition.Id.Name, fetchState.Cursor.Next);
        }
    }

    /// <summary>Triggers a revoke and re-assign of a recreated topic's partitions, so that they start at the new topic's offsets.</summary>
    private void CheckTopicIds()
    {
        var view = _client.Metadata.View;
        if (ReferenceEquals(view, _checkedView)) return;
        _checkedView = view;
        if (_owned.Values.Any(IsRecreated)) _reached = null;
    }

    /// <summary>Only for partitions that are assigned by name. A coordinator that assigns by id changes the target itself.</summary>
    private bool IsRecreated(OwnedPartition partition) =>
        partition.Id.TopicId == Guid.Empty && _client.Metadata.View.IsRecreated(partition.Id.Topic, partition.TopicId);

    private ValueTask ReachTargetAsync(CancellationToken ct) => HasNews ? ReachAsync(_membership.Pursue(), ct) : ValueTask.CompletedTask;

    /// <summary>
    /// Applies a target assignment. Each step leaves consistent state, so the next call can resume after a failure or cancellation.
    /// </summary>
    private async ValueTask ReachAsync(GroupTarget target, CancellationToken reader)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(reader, _closing.Token);
        var ct = either.Token;
        (_reached, _settling) = (null, null);
        if (target.IsLost)
        {
            await LoseAsync(ct).ConfigureAwait(false);
        }
        else
        {
            OwnedPartition[] unwanted = [.. _owned.Values.Where(p => p.IsRevoking || !target.Partitions.Contains(p.Id) || IsRecreated(p))];
            if (unwanted.Length > 0 && TrySettle(unwanted))
            {
                try
                {
                    await GiveUpAsync(unwanted, ct).ConfigureAwait(false);
                }
                finally
                {
                    Tell(target); // other members are waiting for these partitions
                }
            }

            await TakeAsync(target, ct).ConfigureAwait(false);
        }

        Tell(target);
        _reached = target;
    }

    /// <summary>Stops delivering some partitions. False while handlers still run for them: the other partitions are read meanwhile.</summary>
    private bool TrySettle(OwnedPartition[] partitions)
    {
        foreach (var partition in partitions)
        {
            partition.IsRevoking = true;
            partition.FetchState.End();
        }

        if (Settle?.Invoke(partitions) is not { IsCompleted: false } settling) return true;
        _settling = settling;
        _ = settling.ContinueWith(_ => _news.Set(), CancellationToken.None, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        return false;
    }

    private void Tell(GroupTarget target) => _membership.Hold(target, [.. _owned.Values.Select(static p => p.Id)]);

    private async Task GiveUpAsync(OwnedPartition[] partitions, CancellationToken ct)
    {
        if (partitions.Length == 0) return;
        foreach (var partition in partitions) partition.FetchState.End();
        if (Settle is { } settle) await settle(partitions).ConfigureAwait(false);
        try
        {
            await CallBackAsync(_settings.OnRevoked, partitions, ct).ConfigureAwait(false);
        }
        finally
        {
            // Commit even if the callback throws or is cancelled: the next owner is waiting and would reprocess these records.
            if (_settings.AckMode != AckMode.Manual) await CommitLastAsync(partitions).ConfigureAwait(false);
            Remove(partitions);
            ConsumerLog.Revoked(_log, _settings.Group.GroupId, NamesOf(partitions));
        }
    }

    private async Task LoseAsync(CancellationToken ct)
    {
        OwnedPartition[] partitions = [.. _owned.Values];
        if (partitions.Length == 0) return;
        foreach (var partition in partitions) partition.FetchState.End();

        // An application that is stuck on a record gets no new partitions until it finishes.
        if (Settle is { } settle) await settle(partitions).WaitAsync(ct).ConfigureAwait(false);
        Remove(partitions);
        ConsumerLog.Lost(_log, _settings.Group.GroupId, NamesOf(partitions));
        await CallBackAsync(_settings.OnLost, partitions, ct).ConfigureAwait(false);
    }

    private async Task TakeAsync(GroupTarget target, CancellationToken ct)
    {
        GroupPartition[] added = [.. target.Partitions.Where(p => !_owned.ContainsKey(p.Name))];
        if (added.Length > 0)
        {
            var startAt = _settings.FailOnMissingOffset ? null : _settings.StartAt;
            var started = await _offsets.StartAsync(added, startAt, _settings.Limits.Isolation, ct).ConfigureAwait(false);
            lock (_earlySeeks)
            {
                foreach (var partition in started)
                {
                    if (_earlySeeks.Remove(partition.Id.Name, out var offset)) partition.MoveTo(offset);
                }

                _owned = _owned.Values.Concat(started).ToDictionary(static p => p.Id.Name);
            }
        }

        OwnedPartition[] unannounced = [.. _owned.Values.Where(IsReadyToAnnounce)];
        foreach (var partition in unannounced) partition.IsVisible = true;
        _awaitsStarts = _owned.Values.Any(static p => !p.IsVisible);
        if (unannounced.Length == 0) return;
        await CallBackAsync(_settings.OnAssigned, unannounced, ct).ConfigureAwait(false);
        if (_offsets.IsTransactional) await CommitStartsAsync(ct).ConfigureAwait(false);
        foreach (var partition in unannounced) partition.IsAnnounced = true;
        ConsumerLog.Assigned(_log, _settings.Group.GroupId, NamesOf(unannounced));
    }

    private bool IsReadyToAnnounce(OwnedPartition partition) =>
        partition is { IsAnnounced: false, IsRevoking: false } && (partition.HasStart || _settings.FailOnMissingOffset);

    private async ValueTask CallBackAsync(Func<PartitionsChange, CancellationToken, ValueTask>? callback, OwnedPartition[] partitions, CancellationToken ct)
    {
        var visible = Array.FindAll(partitions, static p => p.IsVisible);
        if (callback is null || visible.Length == 0) return;
        using var call = BeginCall();
        await callback(new PartitionsChange(this, visible), ct).ConfigureAwait(false);
    }

    private void Remove(OwnedPartition[] partitions)
    {
        foreach (var partition in partitions) partition.IsGone = true;
        _owned = _owned.Values.Except(partitions).ToDictionary(static p => p.Id.Name);
    }

    private async Task CommitNowAndThenAsync()
    {
        using var timer = new PeriodicTimer(_settings.CommitInterval, _client.Options.TimeProvider);
        while (await timer.WaitForNextTickAsync(_end.Token).ConfigureAwait(false))
            await CommitQuietlyAsync([.. _owned.Values], _client.Options.CallTimeout, _end.Token).ConfigureAwait(false);
    }

    /// <summary>Makes the final commit before a revocation. The timeout keeps an unresponsive coordinator from blocking the next owner.</summary>
    private async Task CommitLastAsync(OwnedPartition[] partitions)
    {
        var timeMax = _client.Options.WithinCall(LastCommitTimeMax);
        using var limit = new CancellationTokenSource(timeMax, _client.Options.TimeProvider);
        try
        {
            await CommitQuietlyAsync(partitions, timeMax, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            ConsumerLog.LastCommitFailed(_log, _settings.Group.GroupId, NamesOf(partitions), timeMax);
        }
    }

    /// <summary>
    /// Commits and only logs a failure. The commit is retried later or the records are redelivered, so the application need not act.
    /// </summary>
    private async Task CommitQuietlyAsync(IReadOnlyCollection<OwnedPartition> partitions, TimeSpan limit, CancellationToken ct)
    {
        try
        {
            await _offsets.CommitAsync(partitions, limit, ct).ConfigureAwait(false);
        }
        catch (RaftLogException e)
        {
            ConsumerLog.CommitFailed(_log, _settings.Group.GroupId, e.Message);
        }
    }

    private static string NamesOf(IEnumerable<OwnedPartition> partitions) => string.Join(", ", partitions.Select(static p => p.Id.Name).OrderBy(static p => p.Topic).ThenBy(static p => p.Partition));

    private void EndReading()
    {
        _rest = null;
        _fetcher.Reset();
        Volatile.Write(ref _readers, 0);
    }

    /// <summary>An active read. Another read may start after this one is disposed.</summary>
    internal readonly struct Reading(ConsumerFlow flow) : IDisposable
    {
        public void Dispose() => flow.EndReading();
    }
}
