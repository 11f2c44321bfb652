using RaftLog.Primitives;
using RaftLog.Replication.Partitions;
using RaftLog.Replication.Reading;

namespace RaftLog.Server.KafkaApi.Fetch;

/// <summary>
/// The reads of one fetch from the object store. They run concurrently, and never delay the fetch's other partitions. A
/// read that outlasts the fetch still fills the cache for the client's next fetch. Not thread-safe.
/// </summary>
/// <param name="completed">Called on any thread when a read completes.</param>
internal sealed class RemoteReads(Action completed)
{
    /// <summary>
    /// The shortest wait of a fetch that has nothing but reads in progress, even if it asked for less.
    /// </summary>
    internal static readonly TimeSpan WaitMin = TimeSpan.FromSeconds(2);

    private const int PendingMax = 8;

    private readonly Dictionary<FetchTarget, Task<PartitionRead>> _pending = [];

    internal bool ArePending => _pending.Count > 0;

    /// <summary>
    /// Returns a partition's batches if they have arrived. Otherwise starts to read them, and returns null.
    /// </summary>
    internal PartitionRead? TryRead(
        FetchTarget target,
        Partition partition,
        int bytesMax,
        bool atLeastOne,
        bool onlyStable
    )
    {
        if (_pending.TryGetValue(target, out var earlier))
        {
            if (!earlier.IsCompleted)
                return null;
            _pending.Remove(target);

            // The room in the response may have changed since the read began. The cache then serves it again.
            var result = earlier.GetAwaiter().GetResult();
            if (result.Status != ReadStatus.Ok || result.Batches?.TotalBytes <= bytesMax)
                return result;
            result.Batches?.Dispose();
        }

        // A downloaded block is always served, because the pending reads may be waiting for its room in the cache.
        var from = new Offset(target.Query.FetchOffset);
        if (_pending.Count >= PendingMax && !partition.Tiering.AdvanceTo(from))
            return null;
        var read = partition.Tiering.ReadAsync(from, bytesMax, atLeastOne, onlyStable);
        if (read.IsCompleted)
            return read.GetAwaiter().GetResult();
        _pending.Add(target, read);
        _ = read.ContinueWith(_ => completed(), TaskScheduler.Default);
        return null;
    }

    /// <summary>Releases the batches of the reads that the fetch has not used, when they arrive.</summary>
    internal void Abandon()
    {
        foreach (var read in _pending.Values)
            _ = read.ContinueWith(static done => done.Result.Batches?.Dispose(), TaskScheduler.Default);
        _pending.Clear();
    }
}
