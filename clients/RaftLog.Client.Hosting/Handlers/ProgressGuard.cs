using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Logging;
using RaftLog.Client.Consuming;

namespace RaftLog.Client.Hosting.Handlers;

/// <summary>
/// Keeps a member from passing the records whose effects its database has lost, as in a failover to a lagging replica.
/// The member goes back to the database's offsets, unless another client, such as an operator's, has set the group's.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class ProgressGuard(
    IProgressStore store,
    RaftLogClient client,
    ConsumerFlow flow,
    string handler,
    ILogger log
)
{
    /// <summary>With a cluster id, ends the metadata of the offsets that the database has too.</summary>
    private const string TagPrefix = "raftlog-inbox:";

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly SemaphoreSlim _lock = new(1);
    private readonly Dictionary<OwnedPartition, ProgressKey> _compared = [];
    private TaskCompletionSource _loss = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Backoff? _backoff;
    private bool _isFailing;

    internal IProgressStore Store => store;

    private TimeProvider Time => flow.ClientOptions.TimeProvider;

    /// <summary>Consumes until the token is cancelled, or the database has lost effects. Call it again then.</summary>
    internal async Task RunAsync(Func<CancellationToken, Task> consume, CancellationToken stopping)
    {
        if (_loss.Task.IsCompleted)
            await UseDatabaseAsync(GoBackAfterLossAsync, stopping).ConfigureAwait(false);
        var loss = _loss;
        store.OnLoss = () => loss.TrySetResult();
        using var run = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var (consuming, writing) = (consume(run.Token), WritePeriodicallyAsync(run.Token));
        await Task.WhenAny(consuming, loss.Task).ConfigureAwait(false);
        await run.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(consuming, writing).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!loss.Task.IsCompleted)
            await consuming.ConfigureAwait(false);
    }

    /// <summary>
    /// Moves newly assigned partitions back, runs the application's callback, and stores their starts.
    /// </summary>
    internal async ValueTask AssignAsync(PartitionsChange change, Func<ValueTask> callback, CancellationToken ct)
    {
        var assigned = change.Partitions.Select(name => flow.Owned[name]).ToList();
        var resumed = assigned.FindAll(static each => ClusterOf(each) is not null);
        resumed.ForEach(static each => each.Tag = TagPrefix + ClusterOf(each));
        if (resumed.Count > 0)
            await UseDatabaseAsync(token => GoBackAsync(resumed, LogLevel.Information, token), ct)
                .ConfigureAwait(false);
        await callback().ConfigureAwait(false);
        try
        {
            await UseDatabaseAsync(token => WriteAsync(assigned, token), ct).ConfigureAwait(false);
        }
        catch (InvalidOperationException e) when (resumed.Count == 0)
        {
            // Middleware may choose each record's database, and the default one may lack the table.
            HandlerLog.ProgressNotStored(log, handler, e.GetBaseException().Message);
            _isFailing = true;
        }
    }

    /// <summary>After a failure, the next owner reads a few records again, and skips them.</summary>
    internal async Task TryWriteAsync()
    {
        using var limit = new CancellationTokenSource(HandlerService.FinalCleanupTimeout, Time);
        await WriteOrWarnAsync(limit.Token).ConfigureAwait(false);
    }

    private static string? ClusterOf(OwnedPartition partition) =>
        partition.StoredMetadata?.Split(TagPrefix) is [_, var cluster] ? cluster : null;

    private ProgressKey KeyOf(OwnedPartition partition) =>
        _compared.TryGetValue(partition, out var key)
            ? key
            : new(ClusterOf(partition) ?? client.ClusterId ?? "", partition.Id.Name);

    private async Task WritePeriodicallyAsync(CancellationToken ct)
    {
        while (true)
        {
            await Task.Delay(Interval, Time, ct).ConfigureAwait(false);
            await WriteOrWarnAsync(ct).ConfigureAwait(false);
        }
    }

    /// <summary>Warns once until a write succeeds. The attempts may not fail, because they update no row.</summary>
    private async Task WriteOrWarnAsync(CancellationToken ct)
    {
        var write = LockAsync(token => WriteAsync([], token), ct);
        await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (write.Exception is { } failure && !_isFailing && !ct.IsCancellationRequested)
            HandlerLog.ProgressNotStored(log, handler, failure.GetBaseException().Message);
        _isFailing = write.IsFaulted;
    }

    private async Task WriteAsync(List<OwnedPartition> assigned, CancellationToken ct)
    {
        assigned.ForEach(each => _compared[each] = KeyOf(each));
        foreach (var partition in _compared.Keys.Where(static each => each.IsUnassigned))
            _compared.Remove(partition);
        if (_compared.Count == 0 || _loss.Task.IsCompleted)
            return;
        var offsets = _compared.ToDictionary(static each => each.Value, static each => each.Key.Committable);
        if (!await store.TryWriteAsync(offsets, ct).ConfigureAwait(false))
            _loss.TrySetResult();
        foreach (var (partition, key) in _compared)
            partition.Tag = TagPrefix + key.Cluster;
    }

    private async Task GoBackAfterLossAsync(CancellationToken ct)
    {
        await GoBackAsync([.. _compared.Keys.Where(static each => !each.IsUnassigned)], LogLevel.Warning, ct)
            .ConfigureAwait(false);
        store.Reset();
        _loss = new(TaskCreationOptions.RunContinuationsAsynchronously);
        await WriteAsync([], ct).ConfigureAwait(false);
    }

    private async Task GoBackAsync(List<OwnedPartition> partitions, LogLevel level, CancellationToken ct)
    {
        var stored = await store.ReadAsync(partitions.Select(KeyOf), ct).ConfigureAwait(false);
        foreach (var partition in partitions)
        {
            var (name, position) = (partition.Id.Name, partition.Committable);
            if (!stored.TryGetValue(KeyOf(partition), out var offset))
            {
                HandlerLog.ProgressMissing(log, handler, name, position);
            }
            else if (offset < position)
            {
                HandlerLog.GoesBack(log, level, handler, name, position, offset);
                partition.Seek(offset, isExact: false);
            }
        }

        flow.Queues?.Refresh();
    }

    /// <summary>The caller restarts the member at once after a failure, so this call waits before it throws.</summary>
    private async Task UseDatabaseAsync(Func<CancellationToken, Task> work, CancellationToken ct)
    {
        try
        {
            await LockAsync(work, ct).ConfigureAwait(false);
            _backoff = null;
        }
        catch (Exception e) when (!ct.IsCancellationRequested)
        {
            await Task.Delay((_backoff ??= new(flow.ClientOptions.RetryBackoff, Interval)).Next(), Time, ct)
                .ConfigureAwait(false);
            throw new InvalidOperationException($"The inbox waits for a dependency: {e.Message}", e);
        }
    }

    private async Task LockAsync(Func<CancellationToken, Task> work, CancellationToken ct)
    {
        await _lock.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            await work(ct).ConfigureAwait(false);
        }
        finally
        {
            _lock.Release();
        }
    }
}
