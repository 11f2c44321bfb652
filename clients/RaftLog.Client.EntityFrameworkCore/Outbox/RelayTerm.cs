using System.Diagnostics.Metrics;
using RaftLog.Client.Telemetry;

namespace RaftLog.Client.EntityFrameworkCore.Outbox;

/// <summary>The work of a relay while it has the lease. Not thread-safe.</summary>
/// <remarks>
/// Three rules keep the order of each key (ADR 0045):
/// <list type="number">
/// <item>Records are read only after the earlier relays are fenced, and the lease is confirmed since.</item>
/// <item>A row is deleted only after the lease has stored its id. Any other row is published again.</item>
/// <item>A key's held records precede its other records, because a batch's records of a key are held together.</item>
/// </list>
/// </remarks>
internal sealed class RelayTerm(
    DbContext context,
    RelayLease lease,
    OutboxSender sender,
    Database database,
    OutboxOptions options,
    TimeProvider time
)
{
    /// <summary>
    /// Each transaction finds only one rejected record. After this many in a batch, the topic's other records there are
    /// held too, so that other topics continue.
    /// </summary>
    private const int RejectionsMax = 10;

    /// <summary>Retries that fail get at most a fifth of the relay's time.</summary>
    private const int PausePerFailedRetry = 4;

    private static readonly Counter<long> Published = Instruments.Meter.CreateCounter<long>(
        "raftlog.client.outbox.published",
        "{message}",
        "Records that the outbox relay has published."
    );

    private readonly OutboxTable _table = new(context);

    /// <summary>The last key hash that the current sweep over the held records has finished.</summary>
    private long _sweptTo;
    private bool _hasSweepPublished;
    private (long From, TimeSpan Length) _retryPause;

    internal async Task BeginAsync(CancellationToken ct)
    {
        await FenceAsync(ct).ConfigureAwait(false);
        await _table.DeleteAsync(lease.PublishedIds, ct).ConfigureAwait(false);
        lease.PublishedIds = [];
        if (await context.HasLockingReadsAsync(ct).ConfigureAwait(false))
            DatabaseLog.ReadsLock(database.Log, database.Name);
        DatabaseLog.RelayActive(database.Log, database.Name, sender.TransactionalId);
    }

    /// <summary>Works on one batch of new records, and on one of held records if that is due.</summary>
    /// <returns>False if there was nothing to do.</returns>
    internal async Task<bool> StepAsync(CancellationToken ct) =>
        await PublishNewAsync(ct).ConfigureAwait(false) | await RetryHeldAsync(ct).ConfigureAwait(false);

    /// <summary>A deposed relay can fence its successor, so the lease must be confirmed afterwards.</summary>
    private async Task FenceAsync(CancellationToken ct)
    {
        await lease.KeepDuringAsync(context, sender.FenceAsync(ct), ct).ConfigureAwait(false);
        await lease.RenewAsync(context, ct).ConfigureAwait(false);
    }

    private async Task<bool> PublishNewAsync(CancellationToken ct)
    {
        var batch = await _table.ReadNewAsync(sender.BytesMax, ct).ConfigureAwait(false);
        if (batch.Count == 0)
            return false;
        var heldKeys = await _table.ReadHeldKeysAsync(batch, ct).ConfigureAwait(false);
        var (held, rest) = (
            batch.FindAll(each => heldKeys.Contains(each.KeyHash)),
            batch.FindAll(each => !heldKeys.Contains(each.KeyHash))
        );
        for (var rejections = 1; rest.Count > 0; rejections++)
        {
            if (await PublishAsync(rest, ct).ConfigureAwait(false) is not (var published, { } rejection))
                break;
            var keys = rejection.Records.Select(static each => each.KeyHash).ToHashSet();
            var topic = rejections >= RejectionsMax ? rejection.Records[0].Topic : null;
            var isHeld = rest.Except(published).ToLookup(each => keys.Contains(each.KeyHash) || each.Topic == topic);
            held.AddRange(isHeld[true]);
            rest = [.. isHeld[false]];
        }

        await _table.HoldAsync(held, ct).ConfigureAwait(false);
        return true;
    }

    private async Task<bool> RetryHeldAsync(CancellationToken ct)
    {
        if (time.GetElapsedTime(_retryPause.From) < _retryPause.Length)
            return false;
        var started = time.GetTimestamp();
        var page = await _table.ReadHeldAsync(_sweptTo, sender.BytesMax, ct).ConfigureAwait(false);
        if (page.Count == 0)
        {
            var repeats = _hasSweepPublished;
            (_sweptTo, _hasSweepPublished, _retryPause) = (
                0,
                false,
                (started, repeats ? TimeSpan.Zero : options.RetryInterval)
            );
            return repeats;
        }

        // Behind a record that was rejected before, the others would only be aborted again.
        List<OutboxRecord> batch =
        [
            .. page.GroupBy(static each => each.KeyHash)
                .SelectMany(static key => key.Where((each, index) => index == 0 || key.First().Error is null)),
        ];
        _sweptTo = page[^1].KeyHash;
        while (batch.Count > 0)
        {
            var (published, rejection) = await PublishAsync(batch, ct).ConfigureAwait(false);
            _hasSweepPublished |= published.Count > 0;
            if (rejection is null)
                break;
            batch = [.. batch.Except(published).Except(rejection.Records)];
            _retryPause = (time.GetTimestamp(), time.GetElapsedTime(started) * PausePerFailedRetry);
            if (rejection.IsTopicWide)
                continue;

            // The records before it are tried now, and the sweep continues behind its key.
            var culprit = rejection.Records[0];
            batch.RemoveAll(each => (each.KeyHash, each.Sequence).CompareTo((culprit.KeyHash, culprit.Sequence)) > 0);
            _sweptTo = culprit.KeyHash;
        }

        return true;
    }

    /// <summary>Sends a batch, deletes the records that are published, and stores the reason for a rejection.</summary>
    private async Task<SendResult> PublishAsync(List<OutboxRecord> batch, CancellationToken ct)
    {
        var sending = sender.SendAsync(batch, ct);
        try
        {
            await lease.KeepDuringAsync(context, sending, ct).ConfigureAwait(false);
        }
        finally
        {
            // The batch may have committed while a renewal failed.
            if (sending.IsCompletedSuccessfully)
                lease.PublishedIds = (await sending.ConfigureAwait(false)).Published.ConvertAll(static each => each.Id);
        }

        var result = await sending.ConfigureAwait(false);
        if (result.Published.Count > 0)
        {
            Published.Add(result.Published.Count, OutboxMonitor.TagOf(database));
            await lease.RenewAsync(context, ct).ConfigureAwait(false);
            await _table.DeleteAsync(result.Published, ct).ConfigureAwait(false);
            lease.PublishedIds = [];
        }

        if (result.Rejection is not { } rejection)
            return result;

        // The producer can start a new epoch after an aborted transaction.
        await FenceAsync(ct).ConfigureAwait(false);
        var error = _table.ErrorOf(rejection.Reason);
        if (
            rejection.Records.DistinctBy(static each => each.KeyHash).Where(each => each.Error != error).ToList()
            is [var first, ..] changed
        )
        {
            await _table.SetErrorAsync(changed, error, ct).ConfigureAwait(false);
            DatabaseLog.RecordRejected(database.Log, first.Id, database.Name, first.Topic, error);
        }

        return result;
    }
}
