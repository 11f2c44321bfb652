using System.Diagnostics.CodeAnalysis;

namespace RaftLog.Server.Coordinators;

/// <summary>
/// A shard's batches between their append and their commit. The partition answers on whichever thread it finds, so answers may overtake each other;
/// here batches leave in the order they were appended, which is the order they were committed in.
/// </summary>
/// <remarks>
/// A shard lives several lives, one for each time it is loaded. Batches of an earlier life are still answered by the partition, and counted, but no
/// request waits for them. Not thread-safe; the shard's drain is the only caller.
/// </remarks>
internal sealed class InFlightBatches
{
    private readonly Queue<PendingAppend> _batches = new();
    private PendingAppend? _newest;
    private int _unanswered;
    private int _life;

    /// <summary>The batches of this life, oldest first.</summary>
    internal IEnumerable<PendingAppend> All => _batches;

    /// <summary>The one appended last in this life; null when none is on its way.</summary>
    internal PendingAppend? Newest => _newest;

    /// <summary>Bytes of this life that are on their way.</summary>
    internal long Bytes { get; private set; }

    /// <summary>True when the partition has answered everything, also of earlier lives.</summary>
    internal bool AllAnswered => _unanswered == 0;

    /// <summary>A batch is about to be appended.</summary>
    internal void Add(PendingAppend batch)
    {
        batch.Life = _life;
        _batches.Enqueue(batch);
        _newest = batch;
        Bytes += batch.Bytes;
        _unanswered++;
    }

    /// <summary>The partition has answered a batch.</summary>
    /// <returns>False when it is one of an earlier life.</returns>
    internal bool Answered(PendingAppend batch)
    {
        _unanswered--;
        batch.IsAnswered = true;
        return batch.Life == _life;
    }

    /// <summary>Takes the oldest batch, once it has been answered.</summary>
    internal bool TryTakeOldest([NotNullWhen(true)] out PendingAppend? batch)
    {
        if (!_batches.TryPeek(out batch) || !batch.IsAnswered) return false;
        _batches.Dequeue();
        if (_batches.Count == 0) _newest = null;
        Bytes -= batch.Bytes;
        return true;
    }

    /// <summary>This life ends.</summary>
    internal void Forget()
    {
        _life++;
        _batches.Clear();
        _newest = null;
        Bytes = 0;
    }
}
