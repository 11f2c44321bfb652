using System.Collections.Concurrent;
using RaftLog.Records;

namespace RaftLog.Client.Producing;

/// <summary>A pool that reuses batch builders and their buffers after sealing. Thread-safe.</summary>
internal sealed class BuilderPool(ProducerSettings settings)
{
    private const int IdleMax = 64;
    private readonly ConcurrentQueue<RecordBatchBuilder> _idle = new();

    internal RecordBatchBuilder Rent() =>
        _idle.TryDequeue(out var builder) ? builder : new RecordBatchBuilder(settings.Batches);

    /// <summary>Returns a builder to the pool, unless a large record has oversized its buffer.</summary>
    internal void Return(RecordBatchBuilder builder)
    {
        if (_idle.Count >= IdleMax || builder.UncompressedBytes > 2 * settings.BatchBytes)
            return;
        builder.Reset();
        _idle.Enqueue(builder);
    }
}
