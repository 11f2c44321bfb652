using RaftLog.Client.Metadata;
using RaftLog.Client.Reading;

namespace RaftLog.Client.Consuming;

/// <summary>
/// The partitions that a consumer owns. Revokes and assigns them as the group directs, and invokes the callbacks.
/// Ownership changes only under the flow's poll lock. Any thread may seek, pause and commit.
/// </summary>
/// <param name="flow">The consumer's flow.</param>
/// <param name="client">The client.</param>
/// <param name="membership">Provides the target assignment.</param>
/// <param name="closing">Cancelled when the consumer begins to close.</param>
internal sealed class ConsumerAssignment(
    ConsumerFlow flow,
    ClientCore client,
    IMembership membership,
    CancellationToken closing
)
{
    private static readonly TimeSpan LastCommitTimeMax = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The offsets of seeks that were made in manually assigned partitions before the first read. The consumer also
    /// locks this dictionary while it takes ownership of those partitions.
    /// </summary>
    private readonly Dictionary<TopicPartition, long> _earlySeeks = [];

    /// <summary>
    /// The manually assigned partitions that were paused before the first read. Guarded by <see cref="_earlySeeks"/>.
    /// </summary>
    private readonly HashSet<TopicPartition> _earlyPauses = [];

    /// <summary>Copy-on-write. Replaced only under the flow's poll lock.</summary>
    private volatile IReadOnlyDictionary<TopicPartition, OwnedPartition> _owned =
        new Dictionary<TopicPartition, OwnedPartition>();
    private TargetAssignment? _reconciled;
    private ClusterView? _checkedView;

    /// <summary>
    /// Completes when the handlers of the revoked partitions have ended; null if no revocation is waiting for handlers.
    /// </summary>
    private Task? _draining;

    /// <summary>True while the start offsets of some partitions are looked up in the background.</summary>
    private bool _awaitsStarts;

    internal IReadOnlyDictionary<TopicPartition, OwnedPartition> Owned => _owned;

    internal bool NeedsReconciliation =>
        !ReferenceEquals(membership.Target, _reconciled) || _draining is { IsCompleted: true };

    /// <summary>False after an attempt to apply the target has failed.</summary>
    internal bool HasReconciled => _reconciled is not null;

    private ConsumerSettings Settings => flow.Settings;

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
        var early = partitions.Count == 0 ? Settings.Partitions ?? [] : [];
        List<int> numbers = [.. moved.Keys, .. early.Where(p => p.Topic == topic).Select(static p => p.Partition)];
        if (only is not null)
            numbers.RemoveAll(number => number != only);
        if (numbers.Count == 0)
            return;
        var offsets = await OffsetLookup
            .FindAsync(client, topic, position, ct, numbers, Settings.Limits.Isolation)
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
                    owned.Seek(flow.Queues?.SeekTarget(owned.FetchState, offset) ?? offset, isExact: true);
                else
                    owned.Seek(offset, isExact: false);
            }
        }

        flow.Queues?.Refresh();
        flow.Wake();
    }

    internal void Pause(IEnumerable<TopicPartition> partitions, bool isPaused)
    {
        foreach (var partition in partitions)
        {
            lock (_earlySeeks)
            {
                if (_owned.TryGetValue(partition, out var owned))
                    owned.IsPaused = isPaused;
                else if (Settings.Partitions is not null)
                    _ = isPaused ? _earlyPauses.Add(partition) : _earlyPauses.Remove(partition);
            }
        }

        flow.Queues?.Refresh();
        flow.Wake();
    }

    /// <summary>Revokes all partitions, or reports them as lost.</summary>
    internal Task ReleaseAllAsync() =>
        membership.Target.IsLost
            ? HandleLostAsync(CancellationToken.None)
            : RevokeAsync([.. _owned.Values], CancellationToken.None);

    /// <summary>
    /// Requests a reconciliation if a partition has found its start offset, or if its topic was recreated. The
    /// partition then starts at the new topic's offsets.
    /// </summary>
    internal void CheckPartitions()
    {
        if (_awaitsStarts && _owned.Values.Any(IsReadyToAnnounce))
            _reconciled = null;
        var view = client.Metadata.View;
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
        partition.Id.TopicId == Guid.Empty && client.Metadata.View.IsRecreated(partition.Id.Topic, partition.TopicId);

    internal ValueTask ApplyTargetIfChangedAsync(CancellationToken ct) =>
        NeedsReconciliation ? ApplyTargetAsync(membership.BeginReconciliation(), ct) : ValueTask.CompletedTask;

    /// <summary>
    /// Applies a target assignment. Each step leaves consistent state, so the next call can resume after a failure or
    /// cancellation.
    /// </summary>
    private async ValueTask ApplyTargetAsync(TargetAssignment target, CancellationToken reader)
    {
        using var linked = CancellationTokenSource.CreateLinkedTokenSource(reader, closing);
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

        if (flow.DrainHandlers?.Invoke(partitions) is not { IsCompleted: false } draining)
            return true;
        _draining = draining;
        _ = draining.ContinueWith(
            _ => flow.Wake(),
            CancellationToken.None,
            TaskContinuationOptions.ExecuteSynchronously,
            TaskScheduler.Default
        );
        return false;
    }

    private void ReportOwned(TargetAssignment target) =>
        membership.ReportOwned(target, [.. _owned.Values.Select(static p => p.Id)]);

    private async Task RevokeAsync(OwnedPartition[] partitions, CancellationToken ct)
    {
        if (partitions.Length == 0)
            return;
        foreach (var partition in partitions)
            partition.FetchState.End();
        if (flow.DrainHandlers is { } drain)
            await drain(partitions).ConfigureAwait(false);
        try
        {
            await CallBackAsync(Settings.OnRevoked, partitions, ct).ConfigureAwait(false);
        }
        finally
        {
            // Commit even if the callback throws or is cancelled: the next owner is waiting and would reprocess these
            // records.
            if (Settings.AckMode != AckMode.Manual)
                await CommitLastAsync(partitions).ConfigureAwait(false);
            Remove(partitions);
            ConsumerLog.Revoked(flow.Log, Settings.Group.GroupId, NamesOf(partitions));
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
        if (flow.DrainHandlers is { } drain)
            await drain(partitions).WaitAsync(ct).ConfigureAwait(false);
        Remove(partitions);
        ConsumerLog.Lost(flow.Log, Settings.Group.GroupId, NamesOf(partitions));
        await CallBackAsync(Settings.OnLost, partitions, ct).ConfigureAwait(false);
    }

    private async Task AssignAsync(TargetAssignment target, CancellationToken ct)
    {
        GroupPartition[] added = [.. target.Partitions.Where(p => !_owned.ContainsKey(p.Name))];
        if (added.Length > 0)
        {
            var started = await flow
                .Offsets.StartAsync(added, Settings.FailOnMissingOffset, Settings.Limits.Isolation, ct)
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
        await CallBackAsync(Settings.OnAssigned, unannounced, ct).ConfigureAwait(false);
        if (flow.Offsets.IsTransactional)
            await flow.CommitStartsAsync(ct).ConfigureAwait(false);
        foreach (var partition in unannounced)
            partition.IsAnnounced = true;
        ConsumerLog.Assigned(flow.Log, Settings.Group.GroupId, NamesOf(unannounced));
    }

    private bool IsReadyToAnnounce(OwnedPartition partition) =>
        partition is { IsAnnounced: false, IsRevoking: false } && (partition.HasStart || Settings.FailOnMissingOffset);

    private async ValueTask CallBackAsync(
        Func<PartitionsChange, CancellationToken, ValueTask>? callback,
        OwnedPartition[] partitions,
        CancellationToken ct
    )
    {
        var visible = Array.FindAll(partitions, static p => p.IsVisible);
        if (callback is null || visible.Length == 0)
            return;
        using var call = flow.BeginCall();

        // A callback is the application's work, so ProcessingTimeMax applies.
        var wasWaiting = flow.PollTimer.IsWaiting;
        flow.PollTimer.SetWaiting(false);
        try
        {
            await callback(new PartitionsChange(flow, visible), ct).ConfigureAwait(false);
        }
        catch (OperationCanceledException e) when (ct is { CanBeCanceled: true, IsCancellationRequested: false })
        {
            // An application takes this exception for its own shutdown, and stops reading without an error.
            ConsumerLog.CallbackCancelled(flow.Log, e, Settings.Group.GroupId);
            throw;
        }
        finally
        {
            flow.PollTimer.SetWaiting(wasWaiting);
        }
    }

    private void Remove(OwnedPartition[] partitions)
    {
        foreach (var partition in partitions)
            partition.IsUnassigned = true;
        _owned = _owned.Values.Except(partitions).ToDictionary(static p => p.Id.Name);
    }

    /// <summary>
    /// Makes the final commit before a revocation. The timeout keeps an unresponsive coordinator from blocking the next
    /// owner.
    /// </summary>
    internal async Task CommitLastAsync(OwnedPartition[] partitions)
    {
        var timeMax = client.Options.WithinCall(LastCommitTimeMax);
        using var limit = new CancellationTokenSource(timeMax, client.Time);
        try
        {
            await CommitOrLogAsync(partitions, timeMax, limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            ConsumerLog.LastCommitFailed(flow.Log, Settings.Group.GroupId, NamesOf(partitions), timeMax);
        }
    }

    /// <summary>
    /// Commits and only logs a failure. The commit is retried later or the records are redelivered, so the application
    /// need not act.
    /// </summary>
    internal async Task CommitOrLogAsync(
        IReadOnlyCollection<OwnedPartition> partitions,
        TimeSpan limit,
        CancellationToken ct
    )
    {
        try
        {
            await flow.Offsets.CommitAsync(partitions, limit, ct).ConfigureAwait(false);
        }
        catch (RaftLogException e)
        {
            ConsumerLog.CommitFailed(flow.Log, Settings.Group.GroupId, e.Message);
            Settings.Group.OnPartialFailure?.Invoke(e);
        }
    }

    private static string NamesOf(IEnumerable<OwnedPartition> partitions) =>
        string.Join(
            ", ",
            partitions.Select(static p => p.Id.Name).OrderBy(static p => p.Topic).ThenBy(static p => p.Partition)
        );
}
