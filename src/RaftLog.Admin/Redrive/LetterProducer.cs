using System.Collections.Concurrent;
using RaftLog.Protocol;
using RaftLog.Records;

namespace RaftLog.Admin.Redrive;

/// <summary>Writes the records of resolved letters to their source partitions.</summary>
internal sealed class LetterProducer(IRedriveCluster cluster, LetterSources sources)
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

    private readonly ConcurrentDictionary<ResolvedLetter, long> _offsets = new(ReferenceEqualityComparer.Instance);

    /// <summary>Returns the letters, with a problem for each record that was not acknowledged.</summary>
    internal async Task<List<ResolvedLetter>> SendAsync(List<ResolvedLetter> chunk)
    {
        var failures = await Task.WhenAll(chunk.Select(result => TrySendAsync(result, result.Record, Codecs[0])));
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
            var problem = $"Writing to {source.Topic}-{source.Partition} failed: {failure.Description}";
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

    private static bool IsRefusal(CallError? e) => e?.Code is ErrorCode.InvalidRecord || IsTooLarge(e);

    private static bool IsTooLarge(CallError? e) =>
        e?.Code is ErrorCode.MessageTooLarge or ErrorCode.RecordListTooLarge;

    private async Task<CallError?> TrySendAloneAsync(ResolvedLetter result)
    {
        CallError? failure = null;
        foreach (var record in (RawRecord[])[result.Record, DeadLetter.WithoutOrigin(result.Record)])
        {
            foreach (var codec in Codecs)
            {
                failure = await TrySendAsync(result, record, codec);
                if (!IsTooLarge(failure))
                    return failure;
            }
        }

        return failure;
    }

    private async Task<CallError?> TrySendAsync(ResolvedLetter result, RawRecord record, CompressionCodec codec)
    {
        if (result is not { Problem: null, Letter.Source: { } source })
            return null;
        try
        {
            _offsets[result] = await cluster.SendAsync(source, record, codec);
            return null;
        }
        catch (Exception e) when (cluster.ErrorOf(e) is { } error)
        {
            return error;
        }
    }
}
