using System.Collections.Concurrent;
using RaftLog.Records;

namespace RaftLog.Cli.Queues.Redrive;

/// <summary>Writes the records of resolved letters to their source partitions.</summary>
internal sealed class LetterProducer(RaftLogClient client, LetterSources sources, CancellationToken ct)
    : IAsyncDisposable
{
    /// <summary>
    /// Every consumer can read gzip. A record may fit its topic only as its producer sent it: gzip enlarges random
    /// bytes, and misses the distant repetitions that zstd finds.
    /// </summary>
    private static readonly CompressionCodec[] Codecs =
    [
        CompressionCodec.Gzip,
        CompressionCodec.None,
        CompressionCodec.Zstd,
    ];

    private readonly Dictionary<CompressionCodec, Producer<byte[]?, byte[]?>> _producers = [];
    private readonly ConcurrentDictionary<ResolvedLetter, long> _offsets = new(ReferenceEqualityComparer.Instance);

    public async ValueTask DisposeAsync()
    {
        foreach (var producer in _producers.Values)
            await producer.DisposeAsync();
    }

    /// <summary>Returns the letters, with a problem for each record that was not acknowledged.</summary>
    internal async Task<List<ResolvedLetter>> SendAsync(List<ResolvedLetter> chunk)
    {
        var failures = await Task.WhenAll(chunk.Select(result => TrySendAsync(result, Codecs[0])));
        List<ResolvedLetter> results = [];
        foreach (var (i, (result, first)) in chunk.Zip(failures).Index())
        {
            if (IsRefusal(first) && IsOvertaken(i))
            {
                results.Add(CompactionCheck.LeaveOut(result));
                continue;
            }

            // A broker refuses whole batches, so each refused record gets further attempts alone.
            if ((IsRefusal(first) ? await TrySendAloneAsync(result) : first) is not { } failure)
            {
                results.Add(_offsets.TryRemove(result, out var offset) ? result with { SentAt = offset } : result);
                continue;
            }

            var source = result.Letter.Source.GetValueOrDefault();
            var problem = $"Writing to {source.Topic}-{source.Partition} failed: {failure.Problem.Description}";
            results.Add(result with { Problem = problem });
            if (!IsRefusal(failure))
                sources.MarkFailed(source, problem);
        }

        return results;

        // A further attempt would be appended after the later records of the chunk.
        bool IsOvertaken(int index) =>
            chunk[index].CompactionKey is { } key
            && chunk.Where((later, i) => i > index && later.CompactionKey == key && !IsRefusal(failures[i])).Any();
    }

    private static bool IsRefusal(RaftLogException? e) => e?.ErrorCode is ErrorCode.InvalidRecord || IsTooLarge(e);

    private static bool IsTooLarge(RaftLogException? e) =>
        e?.ErrorCode is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge;

    private async Task<RaftLogException?> TrySendAloneAsync(ResolvedLetter result)
    {
        RaftLogException? failure = null;
        foreach (var codec in Codecs)
        {
            failure = await TrySendAsync(result, codec);
            if (!IsTooLarge(failure))
                break;
        }

        return failure;
    }

    private async Task<RaftLogException?> TrySendAsync(ResolvedLetter result, CompressionCodec codec)
    {
        if (result is not { Problem: null, Letter.Source: { } source, Record: var record })
            return null;
        if (!_producers.TryGetValue(codec, out var producer))
            _producers[codec] = producer = client.CreateProducer<byte[]?, byte[]?>(new() { Compression = codec });
        try
        {
            var options = new RecordOptions { Partition = source.Partition, Headers = record.Headers };
            _offsets[result] = (await producer.SendAsync(source.Topic, record.Key, record.Value, options, ct)).Offset;
            return null;
        }
        catch (RaftLogException e)
        {
            return e;
        }
    }
}
