using System.Runtime.CompilerServices;
using RaftLog.Client.Connections;
using RaftLog.Client.Reading;
using RaftLog.Records;

namespace RaftLog.Cli.Records.Copying;

/// <summary>The batches that a copy writes under one checkpoint.</summary>
/// <param name="Batches">The batches, in offset order within each partition.</param>
/// <param name="Ends">The offset that each partition has reached with them.</param>
internal sealed record SourceRound(List<FetchedBatch> Batches, Dictionary<int, long> Ends);

/// <summary>Reads the stored batches of a topic's offset ranges.</summary>
internal sealed class CopySource(RaftLogClient client, string topic, ReaderOptions<byte[], byte[]> options)
    : IDisposable
{
    private readonly ConnectionSet _connections = new(client.Core.Services);

    internal RaftLogClient Client => client;

    internal string Topic => topic;

    /// <summary>
    /// Reads from the starts to the ends, in rounds of about that many bytes after decompression. A failure is thrown
    /// after the round of the batches before it.
    /// </summary>
    /// <exception cref="RaftLogException">The source cannot be read, or lacks an offset.</exception>
    internal async IAsyncEnumerable<SourceRound> ReadAsync(
        Dictionary<int, long> starts,
        Dictionary<int, long> ends,
        long roundBytes,
        [EnumeratorCancellation] CancellationToken ct
    )
    {
        var limits = new FetchLimits(
            options.FetchWaitMax,
            options.FetchBytesMax,
            options.PartitionBytesMax,
            options.Isolation
        );
        var wanted = ends.Where(end => end.Value > starts[end.Key]).ToDictionary();
        if (wanted.Count == 0)
            yield break;
        var (round, bytes) = (new SourceRound([], []), 0L);
        await using var batches = new TopicFetcher(client.Core, _connections, topic, limits)
            .ReadAsync(
                Position.AtOffsets(wanted.ToDictionary(static end => end.Key, end => starts[end.Key])),
                Position.AtOffsets(wanted),
                ct
            )
            .GetAsyncEnumerator(ct);
        while (true)
        {
            var next = batches.MoveNextAsync().AsTask();
            await ((Task)next).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!next.IsCompletedSuccessfully && !ct.IsCancellationRequested && round.Batches.Count > 0)
                yield return round;
            if (!await next)
                break;
            var batch = batches.Current;
            round.Batches.Add(batch with { Bytes = batch.Bytes.ToArray() });
            round.Ends[batch.Partition] = Math.Min(
                batch.End,
                new RecordBatchHeader(batch.Bytes.Span).LastOffset.Value + 1
            );
            if (
                (bytes += RecordBatch.MeasureRecords(batch.Bytes.Span) ?? RecordBatch.DecompressedBytesMax) < roundBytes
            )
                continue;
            yield return round;
            (round, bytes) = (new SourceRound([], []), 0);
        }

        // The last offsets may be markers, aborted or compacted.
        yield return round with
        {
            Ends = wanted,
        };
    }

    /// <summary>Returns null if the offset is in no committed batch, or compaction has changed that batch.</summary>
    internal async Task<SourceBatch?> ReadBatchAsync(int partition, long offset, CancellationToken ct) =>
        (
            await ReadAsync(new() { [partition] = offset }, new() { [partition] = offset + 1 }, long.MaxValue, ct)
                .FirstAsync(ct)
        ).Batches
            is [var batch, ..]
            ? SourceBatch.Of(batch.Bytes.Span)
            : null;

    public void Dispose() => _connections.Dispose();
}
