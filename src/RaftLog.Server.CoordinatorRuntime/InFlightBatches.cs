using System.Diagnostics.CodeAnalysis;

namespace RaftLog.Server.CoordinatorRuntime;

/// <summary>
/// Tracks a shard's batches from append to commit. Completions arrive on arbitrary threads and may be reordered. This
/// class releases batches in append order, which is also commit order.
/// </summary>
/// <remarks>
/// Each load of the shard starts a new incarnation (<c>Generation</c>). Batches of earlier incarnations are counted
/// until they complete, but no request waits for them. Not thread-safe; only the shard's drain loop calls it.
/// </remarks>
internal sealed class InFlightBatches
{
    private readonly Queue<PendingAppend> _batches = new();
    private PendingAppend? _newest;
    private int _incomplete;
    private int _generation;

    /// <summary>The current incarnation's batches, oldest first.</summary>
    internal IEnumerable<PendingAppend> All => _batches;

    /// <summary>The current incarnation's newest batch; null if none is in flight.</summary>
    internal PendingAppend? Newest => _newest;

    /// <summary>The current incarnation's bytes in flight.</summary>
    internal long Bytes { get; private set; }

    /// <summary>True if all batches have completed, including those of earlier incarnations.</summary>
    internal bool AllCompleted => _incomplete == 0;

    internal void Add(PendingAppend batch)
    {
        batch.Generation = _generation;
        _batches.Enqueue(batch);
        _newest = batch;
        Bytes += batch.Bytes;
        _incomplete++;
    }

    /// <summary>Marks a batch as completed.</summary>
    /// <returns>False if the batch belongs to an earlier incarnation.</returns>
    internal bool MarkCompleted(PendingAppend batch)
    {
        _incomplete--;
        batch.IsCompleted = true;
        return batch.Generation == _generation;
    }

    /// <summary>Removes the oldest batch if it has completed.</summary>
    internal bool TryTakeOldest([NotNullWhen(true)] out PendingAppend? batch)
    {
        if (!_batches.TryPeek(out batch) || !batch.IsCompleted)
            return false;
        _batches.Dequeue();
        if (_batches.Count == 0)
            _newest = null;
        Bytes -= batch.Bytes;
        return true;
    }

    /// <summary>Ends the current incarnation.</summary>
    internal void Reset()
    {
        _generation++;
        _batches.Clear();
        _newest = null;
        Bytes = 0;
    }
}
